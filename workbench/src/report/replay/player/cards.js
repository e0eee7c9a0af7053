// @ts-check
// A card for each node and service, with its state at the current moment. Cards are HTML on top of the canvas, so
// screen readers can read them. Each has a slot that fits its largest state, so the picture never shifts.

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/** With more nodes and services, the cards are in a list instead of the picture. */
const MOST_CARDS = 7;

/** Sizes in pixels, as in replay.css. A cell includes the gap after it. A character's width is an estimate. */
const CARD_ROW = 19;
const CARD_PADDING = 8;
const CELL = 19;
const CHARACTER = 6.8;

/** How many marks of a violation a card lists. */
const MOST_MARKS = 2;

/**
 * What is on a card. `last` is the last index of its log that it shows, and `peers` is what all nodes hold.
 * @typedef {object} CardContents
 * @property {Partial<Record<string, Reading>>} readings by kind
 * @property {number} [exchange]
 * @property {Violation} [violation]
 * @property {string} tornText
 * @property {number} last
 * @property {Json[]} peers
 */

/**
 * Whether a mark of the violation already shows this request, or the request that this message answers.
 * @type {(trace: PlayerTrace, message: number, violation?: Violation) => boolean}
 */
const isQuoted = (trace, message, violation) => {
  const request = trace.dest[message] < 0 ? trace.request[message] : message;
  return violation?.marks.some((mark) => mark.request === request) ?? false;
};

class Cards {
  /** @param {PlayerTrace} trace */
  constructor(trace) {
    this.trace = trace;
    this.tracks = new Tracks(trace);
    this.cards = Array.from({ length: trace.nodes + trace.services.length }, (_, end) => {
      const name = trace.nameOf(end);
      return make("div", { class: "replay-card", role: "group", "aria-label": `State of ${name}`, "data-of": name });
    });
    this.slots = this.cards.map((card) => make("div", { class: "replay-slot" }, card));
    this.isListed = this.cards.length > MOST_CARDS;
    /** What goes on top of the canvas. */
    this.overlay = make("div", { class: "replay-cards" }, ...(this.isListed ? [] : this.slots));
    /** What goes next to the picture instead, for a large cluster. */
    this.list = this.isListed && trace.states.length ? this.makeList() : undefined;
    /** The width of the narrowest card. */
    this.width = CARD_WIDTH.least + CARD_PADDING;
    this.largest = this.isListed ? [] : this.cards.map((_, end) => this.largestContents(end));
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

  /**
   * The heights of the slots in the picture, for cards of this width.
   * @type {(width: number) => number[]}
   */
  heights(width) {
    if (this.isListed) return [];
    this.width = width;
    const samples = this.largest.map((all, end) =>
      all.map((contents) => make("div", { class: "replay-card" }, ...this.rows(end, contents))),
    );
    const holder = make("div", {}, ...samples.flat());
    holder.style.width = `${width}px`;
    this.overlay.append(holder);
    const heights = samples.map((all) => Math.max(CARD_ROW + CARD_PADDING, ...all.map((card) => card.offsetHeight)));
    holder.remove();
    return heights;
  }

  /**
   * The longest value of each kind together, before and after the violation.
   * @type {(end: number) => CardContents[]}
   */
  largestContents(end) {
    const { trace, tracks } = this;
    /** @type {<T>(all: T[], size: (one: T) => number) => T | undefined} */
    const largest = (all, size) => {
      const sizes = all.map(size);
      return all[sizes.indexOf(sizes.reduce((max, one) => Math.max(max, one), 0))];
    };
    const size = (/** @type {Json} */ value) =>
      isObject(value) && "synced" in value
        ? Number(value.torn || !value.synced)
        : JSON.stringify(plainFields(value) ?? value).length + Number(Boolean(logOf(value)));
    const hasSeen = tracks.dependsOnSeen(end);
    const readings = Object.fromEntries(
      ["shown", hasSeen ? "seen" : "held", "service", "disk"].map((kind) => {
        const value = largest(tracks.values(end, kind), size);
        return [
          kind,
          value === undefined ? undefined : { value, previous: value, since: 0, after: -1, isRecent: false },
        ];
      }),
    );
    const length = (/** @type {number} */ message) =>
      trace.dest[message] < 0
        ? (summariseRequest(trace, trace.request[message]) + summariseOutcome(trace, message)).length
        : summariseRequest(trace, message).length;
    const exchanges = tracks.exchanges[end] ?? [];
    const tornText = String(Object(readings.disk?.value).text);
    const contents = { readings, exchange: largest(exchanges, length), tornText, last: 0, peers: [] };
    const { violation } = trace;
    if (!violation?.nodes.includes(end)) return [contents];
    const first = tracks.lastExchange(end, trace.endedBy(violation.at - 1e-9)) ?? 0;
    const besideMarks = exchanges.filter((message) => message >= first && !isQuoted(trace, message, violation));
    return [contents, { ...contents, exchange: largest(besideMarks, length), violation }];
  }

  /** How many entries of a log a card shows. */
  get entries() {
    return clamp(this.tracks.longestLog, 1, Math.floor((this.width - CARD_PADDING) / CELL));
  }

  /** @type {(corners: Corner[]) => void} */
  place(corners) {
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

  /**
   * The node or service whose card is under a pointer.
   * @type {(event: MouseEvent) => number | undefined}
   */
  at({ clientX: x, clientY: y }) {
    const end = this.cards.findIndex((card) => overlaps(card.getBoundingClientRect(), boxAround({ x, y }, 1)));
    return end < 0 ? undefined : end;
  }

  /** @type {(state: PlayerState) => void} */
  draw(state) {
    this.state = state;
    if (this.isListed && !this.list?.hasAttribute("open")) return;
    const { tracks } = this;
    const all = this.cards.map((_, end) => {
      const [held, seen, service, disk] = ["held", "seen", "service", "disk"].map((kind) =>
        tracks.read(end, kind, state),
      );
      return { shown: tracks.shown(end, state), held, seen, service, disk };
    });
    const states = all.map(({ shown }) => shown?.value);
    const windowEnds = logWindows(states, this.entries, state.violation?.index);
    const peers = all.flatMap(({ held }) => (held ? [held.value] : []));
    const version = (/** @type {Reading | undefined} */ reading) => [reading?.since, reading?.after, reading?.isRecent];
    const peersChanged = all.map(({ held }) => version(held));
    this.cards.forEach((card, end) => {
      const violation = state.violation?.nodes.includes(end) ? state.violation : undefined;
      const latest = tracks.lastExchange(end, state.ended);
      const exchange = latest !== undefined && isQuoted(this.trace, latest, violation) ? undefined : latest;
      const [readings, last] = [all[end], windowEnds[end]];
      const versions = Object.values(readings).map(version);
      const source = String([versions, peersChanged, exchange, !violation, last, this.width]);
      if (source === this.sources[end]) return;
      this.sources[end] = source;
      const tornText = tracks.tear(end, state)?.text ?? "";
      card.replaceChildren(...this.rows(end, { readings, exchange, violation, tornText, last, peers }));
    });
  }

  /** @type {(end: number, contents: CardContents) => HTMLElement[]} */
  rows(end, { readings: { shown, held, seen, service, disk }, exchange, violation, tornText, last, peers }) {
    const { trace } = this;
    const [cells, width] = [CELL, CHARACTER].map((unit) => Math.floor((this.width - CARD_PADDING) / unit));
    /** @type {(reading: Reading, name: string, peers: Json[]) => HTMLElement[]} */
    const dataRows = (reading, name, peers) => {
      if (Array.isArray(reading.value)) return [setRow(reading, peers, cells)];
      const rows = keyRows(reading, name, width, peers);
      return rows.length ? rows : [cardRow("note", "no keys")];
    };
    const marks = violation?.marks.filter(({ node }) => node === end).slice(-MOST_MARKS) ?? [];
    const rows = marks.map(violationRow);
    if (exchange !== undefined) rows.push(clientRow(trace, exchange));
    if (shown) rows.push(...shownRows(shown, logCells(shown.value, last, this.entries, violation?.index), width));
    if (held) rows.push(...dataRows(held, "sum", peers));
    else if (seen) rows.push(...dataRows(seen, "sum", []), cardRow("note", `seen at ${seconds(seen.since)}`));
    if (service) rows.push(...dataRows(service, "timestamp", []));
    // A server that shows its state saves it all the time, and each save is unsynced for a moment.
    if (disk && !shown) rows.push(...diskRows(disk, tornText));
    return rows;
  }

  /** The signs that cards use in this run, for the legend: a class and its meaning. */
  meanings() {
    const { tracks } = this;
    const isScalar = (/** @type {Json} */ value) => !Array.isArray(value);
    const signs = [
      [tracks.has("shown", logOf), "sign-committed", "committed"],
      [tracks.has("shown", logOf), "sign-uncommitted", "uncommitted entry, with its term"],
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
    return this.isListed ? [] : signs.filter(([isUsed]) => isUsed).map((sign) => sign.slice(1));
  }
}
