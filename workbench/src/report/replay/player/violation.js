// @ts-check
// A run's first violation, as marks on the nodes at which it shows. See trace/violation.rs.

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/**
 * A mark as a trace stores it, with times in seconds.
 * @typedef {{ node: number, at: number, invoked?: number, rank?: number, claim?: [string, string] }} StoredMark
 *
 * `after` is the message of its instant that completes a mark.
 * @typedef {{ node: number, at: number, after: number, text: string }} ViolationMark
 *
 * A violation is complete with its last mark. `index` is the log entry that it is about, and `value` the lost value.
 * @typedef {object} Violation
 * @property {number} at
 * @property {number} after
 * @property {number[]} nodes
 * @property {ViolationMark[]} marks
 * @property {number} [index]
 * @property {number} [value]
 */

/** In a real run, the history and the journal can disagree about a time by this many seconds. */
const TIME_TOLERANCE = 0.002;

/** The keys of the claims that Raft servers make. */
const ENTRY_CLAIM = /^term of entry (\d+)$/;
const LEADER_CLAIM = /^leader of term (\d+)$/;

/** @type {(name: string, claim: [string, string]) => string} */
const claimText = (name, [key, value]) => {
  const [index, term] = [ENTRY_CLAIM, LEADER_CLAIM].map((pattern) => pattern.exec(key)?.[1]);
  if (index) return `committed a term-${value} entry at index ${index}`;
  return term && value === JSON.stringify(name) ? `elected in term ${term}` : `claimed ${key} = ${value}`;
};

/**
 * The reply that ends a marked operation or, if it has none, its request.
 * @type {(trace: PlayerTrace, node: number, invoked: number, at: number, rank: number) => number | undefined}
 */
const findExchange = (trace, node, invoked, at, rank) => {
  const error = (/** @type {number} */ request) => Math.abs(trace.sent[request] - invoked);
  const isMarked = (/** @type {number} */ request) =>
    trace.src[request] < 0 &&
    trace.dest[request] === node &&
    !trace.isSetup(request) &&
    error(request) <= TIME_TOLERANCE;
  const messages = trace.endedBetween(invoked - TIME_TOLERANCE, at + TIME_TOLERANCE);
  const request = messages.filter(isMarked).sort((one, other) => error(one) - error(other))[rank];
  if (request === undefined) return undefined;
  return messages.find((reply) => trace.request[reply] === request && trace.arrives(reply)) ?? request;
};

/** @type {(trace: PlayerTrace, mark: StoredMark, missing?: number) => ViolationMark} */
const readMark = (trace, { node, at, invoked, rank = 0, claim }, missing) => {
  if (invoked !== undefined) {
    const exchange = findExchange(trace, node, invoked, at, rank);
    const isReply = exchange !== undefined && trace.dest[exchange] < 0;
    const mark = { node, at, after: isReply && trace.ended[exchange] === at ? exchange : -1 };
    if (missing !== undefined) return { ...mark, text: `read is missing value ${missing}` };
    if (exchange === undefined) return { ...mark, text: `request at ${seconds(invoked)}` };
    const request = isReply ? trace.request[exchange] : exchange;
    const outcome = isReply ? summariseOutcome(trace, exchange) : "no reply";
    return { ...mark, text: `${summariseRequest(trace, request)} →\u00a0${outcome}` };
  }
  const lastDelivery = trace.deliveriesAt(node, at).at(-1) ?? -1;
  if (!claim) return { node, at, after: lastDelivery, text: "crashed" };
  // A claim is also a line of the node's log, which says after which message it was made.
  const log = trace.states.find(({ of, kind }) => of === node && kind === "logged");
  const key = JSON.stringify(claim[0]);
  const line = log?.changes.findLastIndex(([time, text]) => time === at && String(text).includes(key)) ?? -1;
  return { node, at, after: log?.after?.[line] ?? lastDelivery, text: claimText(trace.nameOf(node), claim) };
};

/** @type {(trace: PlayerTrace, stored: StoredMark[], missing?: number) => Violation} */
const readViolation = (trace, stored, missing) => {
  const marks = stored.map((mark) => readMark(trace, mark, missing));
  const { at } = marks[marks.length - 1];
  const index = ENTRY_CLAIM.exec(stored.find(({ claim }) => claim)?.claim?.[0] ?? "")?.[1];
  return {
    at,
    after: Math.max(...marks.map((mark) => (mark.at === at ? mark.after : -1))),
    nodes: [...new Set(marks.map(({ node }) => node))],
    marks,
    index: index === undefined ? undefined : Number(index),
    value: missing,
  };
};

/** @type {(trace: PlayerTrace, violation: Violation) => string} */
const describeViolation = (trace, { marks }) =>
  `Violation. ${marks.map(({ node, at, text }) => `${trace.nameOf(node)} at ${seconds(at)}: ${text}.`).join(" ")}`;

/**
 * Draws the sign of a violation: a triangle with an exclamation mark.
 * @type {(pen: CanvasRenderingContext2D, centre: Point, palette: Record<string, string>) => void}
 */
const drawViolationSign = (pen, { x, y }, palette) => {
  pen.save();
  Object.assign(pen, { fillStyle: palette.loss, strokeStyle: palette.surface, lineWidth: 3, lineJoin: "round" });
  pen.beginPath();
  pen.moveTo(x, y - 10);
  pen.lineTo(x + 10, y + 8);
  pen.lineTo(x - 10, y + 8);
  pen.closePath();
  pen.stroke();
  pen.fill();
  pen.fillStyle = palette.surface;
  pen.fillRect(x - 1, y - 4, 2, 6);
  pen.fillRect(x - 1, y + 4, 2, 2);
  pen.restore();
};
