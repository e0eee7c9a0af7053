// @ts-check
// The replicated logs of all nodes, one above the other, so that they can be compared index by index.

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/** The width of the column of names, and how many entries a row has at most. */
const RAFT_NAME = 40;
const MOST_ENTRIES = 16;

class RaftPanel {
  /**
   * @param {HTMLElement} element
   * @param {PlayerTrace} trace
   * @param {Tracks} tracks
   */
  constructor(element, trace, tracks) {
    this.element = element;
    this.trace = trace;
    this.tracks = tracks;
    /** What the rows were last made of. */
    this.source = "";
  }

  /** @type {(state: PlayerState) => void} */
  draw({ time, outages }) {
    const { trace, tracks } = this;
    const cells = clamp(Math.floor((this.element.clientWidth - RAFT_NAME) / CELL), 1, MOST_ENTRIES);
    const readings = Array.from({ length: trace.nodes }, (_, node) => tracks.shown(node, time));
    const source = String([cells, readings.map((reading) => reading?.since), outages.map(Boolean)]);
    if (source === this.source) return;
    this.source = source;
    const last = Math.max(...readings.map((reading) => logOf(reading?.value)?.end ?? 0));
    const indexes = Array.from({ length: cells }, (_, offset) => Math.max(last - cells, 0) + offset + 1);
    const heads = indexes.map((index) => make("span", { class: "replay-cell" }, String(index)));
    const rows = readings.map((reading, node) => {
      const log = reading
        ? logCells(reading.value, last, cells)
        : [rowPart("name", outages[node] ? "down" : "unknown")];
      const name = trace.nameOf(node);
      const isLastLog = reading && outages[node]?.kind === "killed";
      const head = isLastLog ? make("s", {}, name, spoken(" when it was killed")) : rowPart("role", name);
      const row = cardRow("cells", head, ...log);
      row.dataset.role = String(tracks.role(node, time) ?? "");
      return row;
    });
    this.element.replaceChildren(cardRow("cells", rowPart("name", "index"), ...heads), ...rows);
  }

  at() {
    return undefined;
  }
}
