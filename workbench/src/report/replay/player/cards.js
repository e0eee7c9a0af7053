// @ts-check
// A card for each node and service, with its state at the current moment. Cards are HTML on top of the canvas, so
// screen readers can read them. Each has a slot that fits its largest state, so the picture never shifts.

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/** With more nodes and services, the cards are in a list instead of the picture. */
const MOST_CARDS = 7;

/** Sizes in pixels, as in replay.css. A cell includes the gap after it. */
const CARD_ROW = 19;
const CARD_PADDING = 8;
const CELL = 19;

class Cards {
  /** @param {PlayerTrace} trace */
  constructor(trace) {
    this.trace = trace;
    this.tracks = new Tracks(trace);
    this.cards = Array.from({ length: trace.nodes + trace.services.length }, (_, end) => {
      const name = trace.nameOf(end);
      return make("div", { class: "replay-card", role: "group", "aria-label": `State of ${name}`, "data-of": name });
    });
    this.overwrites = this.cards.map((_, end) => (end < trace.nodes ? [] : findOverwrites(trace, end)));
    this.slots = this.cards.map((card) => make("div", { class: "replay-slot" }, card));
    const isListed = this.cards.length > MOST_CARDS;
    /** The heights of the slots in the picture. */
    this.heights = isListed ? [] : this.cards.map((_, end) => this.mostRows(end) * CARD_ROW + CARD_PADDING);
    /** What goes on top of the canvas. */
    this.overlay = make("div", { class: "replay-cards" }, ...(isListed ? [] : this.slots));
    /** What goes next to the picture instead, for a large cluster. */
    this.list = isListed && trace.states.length ? this.makeList() : undefined;
    this.cells = 6;
    /** What each card was last made of. */
    this.sources = this.cards.map(() => "");
    /** @type {PlayerState | undefined} */
    this.state = undefined;
  }

  makeList() {
    const cards = make("div", {}, ...this.cards);
    const list = make("details", { class: "replay-card-list" }, make("summary", {}, "State of each node"), cards);
    list.addEventListener("toggle", () => this.state && this.draw(this.state));
    return list;
  }

  /** @type {(end: number) => number} */
  mostRows(end) {
    const { tracks } = this;
    /** @type {(kind: string, rows: (value: Json) => number) => number} */
    const most = (kind, rows) =>
      tracks.values(end, kind).reduce((/** @type {number} */ max, value) => Math.max(max, rows(value)), 0);
    const dataRows = (/** @type {Json} */ value) => (Array.isArray(value) ? 1 : Math.max(keyRowCount(value), 1));
    const seen = tracks.dependsOnSeen(end) ? most("seen", dataRows) + 1 : 0;
    const data = Math.max(most("held", dataRows), most("service", dataRows), seen);
    const shown = most("shown", shownRowCount);
    const overwrite = this.overwrites[end].length ? 2 : 0;
    return Math.max(shown + data + overwrite + most("disk", () => 1) + (tracks.exchanges[end]?.length ? 1 : 0), 1);
  }

  /** @type {(corners: Corner[]) => void} */
  place(corners) {
    const widths = corners.flatMap(({ card }) => card?.width ?? []);
    this.cells = Math.floor((Math.min(...widths, CARD_WIDTH.most) - CARD_PADDING) / CELL);
    corners.forEach(({ card, y }, end) => {
      if (!card) return;
      // A card that is smaller than its slot stays close to its node.
      const below = y - card.y - card.height / 2;
      const alignItems = Math.abs(below) < 1 ? "center" : below > 0 ? "end" : "start";
      const [left, top, width, height] = [card.x, card.y, card.width, card.height].map((size) => `${size}px`);
      Object.assign(this.slots[end].style, { left, top, width, height, alignItems });
    });
  }

  /** @type {(end: number) => boolean} */
  isEmpty(end) {
    return !this.cards[end].firstChild;
  }

  /** @type {(state: PlayerState) => void} */
  draw(state) {
    this.state = state;
    if (!this.heights.length && !this.list?.hasAttribute("open")) return;
    const shown = this.cards.map((_, end) => this.tracks.shown(end, state.time));
    const [held, seen, service, disk] = ["held", "seen", "service", "disk"].map((kind) =>
      this.cards.map((_, end) => this.tracks.read(end, kind, state.time)),
    );
    const last = Math.max(...shown.map((reading) => logOf(reading?.value)?.end ?? 0));
    const peers = held.flatMap((reading) => (reading ? [reading.value] : []));
    const peersChanged = held.map((reading) => reading?.since);
    this.cards.forEach((card, end) => {
      const exchange = this.tracks.lastExchange(end, state.ended);
      const overwrite = this.overwrites[end].findLast(
        ({ message, until }) => message < state.ended && state.ended <= until,
      );
      const readings = [shown[end], held[end], seen[end], service[end], disk[end]];
      const versions = readings.map((reading) => [reading?.since, reading?.isRecent]);
      const source = String([versions, peersChanged, exchange, overwrite?.message, last, this.cells]);
      if (source === this.sources[end]) return;
      this.sources[end] = source;
      const rows = exchange === undefined ? [] : [clientRow(this.trace, exchange)];
      if (shown[end]) rows.push(...shownRows(shown[end], last, this.cells));
      if (held[end]) rows.push(...this.dataRows(held[end], "sum", peers));
      else if (seen[end]) {
        rows.push(...this.dataRows(seen[end], "sum", []), cardRow("note", `seen at ${seconds(seen[end].since)}`));
      }
      if (service[end]) rows.push(...this.dataRows(service[end], "timestamp", []));
      if (overwrite) rows.push(...overwriteRows(this.trace, overwrite));
      if (disk[end]) rows.push(diskRow(disk[end]));
      card.replaceChildren(...rows);
    });
  }

  /** @type {(reading: Reading, name: string, peers: Json[]) => HTMLElement[]} */
  dataRows(reading, name, peers) {
    const rows = Array.isArray(reading.value) ? [setRow(reading, peers, this.cells)] : keyRows(reading, name, peers);
    return rows.length ? rows : [cardRow("note", "no keys")];
  }

  /** The signs that cards use in this run, for the legend: a class and its meaning. */
  meanings() {
    const { tracks } = this;
    const isScalar = (/** @type {Json} */ value) => !Array.isArray(value);
    const signs = [
      [tracks.has("shown", logOf), "sign-committed", "committed entry"],
      [tracks.has("shown", logOf), "sign-uncommitted", "uncommitted (number: term)"],
      [tracks.has("held", Array.isArray), "known", "has value"],
      [tracks.has("held", Array.isArray), "sign-absent", "missing value"],
      [tracks.has("service") || tracks.has("held", isScalar), "sign-replaced", "last change"],
      [
        tracks.has("held", (value) => isScalar(value) || entriesOf(value, "").omitted) && this.trace.nodes > 1,
        "sign-differs",
        "nodes disagree",
      ],
      [this.cards.some((_, end) => tracks.dependsOnSeen(end)), "sign-seen", "as a client last saw it"],
    ];
    return this.heights.length ? signs.filter(([isUsed]) => isUsed).map((sign) => sign.slice(1)) : [];
  }
}
