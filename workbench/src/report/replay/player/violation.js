// @ts-check
// A run's first violation, as marks on the nodes at which it shows. See trace/violation.rs.

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/**
 * A mark as a trace stores it, with times in seconds.
 * @typedef {{ node: number, at: number, invoked?: number, request?: number, claim?: [string, string] }} StoredMark
 *
 * What a violation is about: a lost value, or keys of transactions.
 * @typedef {{ missing?: number, keys?: string[] }} ViolationSubject
 *
 * `after` is the message of its instant that completes a mark, and `request` is the client's request that it is about.
 * @typedef {{ node: number, at: number, after: number, request?: number, text: string }} ViolationMark
 *
 * A violation is complete with its last mark. `index` is the log entry that it is about, and `value` the lost value.
 * @typedef {object} Violation
 * @property {number} at
 * @property {number} after
 * @property {number[]} nodes
 * @property {ViolationMark[]} marks
 * @property {string[]} keys
 * @property {number} [index]
 * @property {number} [value]
 */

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
 * The request of a mark that names none, as in the traces of earlier releases. Undefined if several could be meant.
 * @type {(trace: PlayerTrace, node: number, invoked: number) => number | undefined}
 */
const onlyRequest = (trace, node, invoked) => {
  const requests = trace
    .endedBetween(invoked, invoked)
    .filter((message) => trace.src[message] < 0 && trace.dest[message] === node && !trace.isSetup(message));
  return requests.length === 1 ? requests[0] : undefined;
};

/**
 * The reply that a client has received by the time `at`, if any.
 * @type {(trace: PlayerTrace, request: number, at: number) => number | undefined}
 */
const findReply = (trace, request, at) =>
  trace.endedBetween(trace.sent[request], at).find((reply) => trace.request[reply] === request && trace.arrives(reply));

/**
 * A request and its outcome. Of a transaction that is too long for a card, only the operations on `keys` are shown.
 * @type {(trace: PlayerTrace, request: number, reply: number | undefined, keys: string[]) => string}
 */
const exchangeText = (trace, request, reply, keys) => {
  const { txn } = trace.payload(request);
  const operations = Array.isArray(txn) ? txn : [];
  const isDeciding = (/** @type {Json} */ operation) =>
    Array.isArray(operation) && keys.includes(valueText(operation[1]));
  const deciding = operations.filter(isDeciding);
  const isAbridged = deciding.length > 0 && payloadText({ txn: operations }).length > LONGEST_LABEL;

  const outcome =
    reply === undefined ? "no reply" : summariseOutcome(trace, reply, isAbridged ? isDeciding : undefined);
  if (!isAbridged) return `${summariseRequest(trace, request)} →\u00a0${outcome}`;
  const omitted = operations.length - deciding.length;
  const shown = truncated(payloadText({ txn: deciding }), LONGEST_LABEL);
  return `${shown}${omitted ? ` and ${omitted} more` : ""} →\u00a0${outcome}`;
};

/**
 * How often a reply's list has each of the `written` values, if the list is too long to be shown.
 * @type {(trace: PlayerTrace, reply: number, written: Json[]) => string}
 */
const occurrencesText = (trace, reply, written) => {
  const [list, ...others] = Object.values(trace.payload(reply));
  if (others.length || trace.payload(reply).txn || !Array.isArray(list) || list.length <= LONGEST_LIST) return "";
  const texts = written.map((value) => {
    const count = list.filter((element) => isEqual(element, value)).length;
    return count ? `, with ${valueText(value)}\u00a0×${count}` : `, without ${valueText(value)}`;
  });
  return [...new Set(texts)].join("");
};

/**
 * `written` are the values in the requests of all marks.
 * @type {(trace: PlayerTrace, mark: StoredMark, subject: ViolationSubject, written: Json[]) => ViolationMark}
 */
const readMark = (trace, { node, at, invoked, request, claim }, { missing, keys }, written) => {
  if (invoked !== undefined) {
    request ??= onlyRequest(trace, node, invoked);
    const reply = request === undefined ? undefined : findReply(trace, request, at);
    const mark = { node, at, request, after: reply !== undefined && trace.ended[reply] === at ? reply : -1 };
    if (missing !== undefined) return { ...mark, text: `read is missing value ${missing}` };
    if (request === undefined) return { ...mark, text: `request at ${seconds(invoked)}` };
    const occurrences = reply === undefined ? "" : occurrencesText(trace, reply, written);
    return { ...mark, text: exchangeText(trace, request, reply, keys ?? []) + occurrences };
  }
  const lastDelivery = trace.deliveriesAt(node, at).at(-1) ?? -1;
  if (!claim) return { node, at, after: lastDelivery, text: "crashed" };
  // A claim is also a line of the node's log, which says after which message it was made.
  const log = trace.states.find(({ of, kind }) => of === node && kind === "logged");
  const key = JSON.stringify(claim[0]);
  const line = log?.changes.findLastIndex(([time, text]) => time === at && String(text).includes(key)) ?? -1;
  return { node, at, after: log?.after?.[line] ?? lastDelivery, text: claimText(trace.nameOf(node), claim) };
};

/** @type {(trace: PlayerTrace, stored: StoredMark[], subject: ViolationSubject) => Violation} */
const readViolation = (trace, stored, subject) => {
  const written = stored.flatMap(({ request }) => (request === undefined ? [] : (trace.payload(request).value ?? [])));
  const marks = stored.map((mark) => readMark(trace, mark, subject, written));
  const { at } = marks[marks.length - 1];
  const index = ENTRY_CLAIM.exec(stored.find(({ claim }) => claim)?.claim?.[0] ?? "")?.[1];
  return {
    at,
    after: Math.max(...marks.map((mark) => (mark.at === at ? mark.after : -1))),
    nodes: [...new Set(marks.map(({ node }) => node))],
    marks,
    keys: subject.keys ?? [],
    index: index === undefined ? undefined : Number(index),
    value: subject.missing,
  };
};

/**
 * Nodes with the same mark share a sentence, because every node of a large cluster may have one.
 * @type {(trace: PlayerTrace, violation: Violation) => string}
 */
const describeViolation = (trace, { marks }) => {
  /** @type {Map<string, Set<string>>} */
  const names = new Map();
  for (const { node, at, text } of marks) {
    const words = `at ${seconds(at)}: ${text}.`;
    names.set(words, (names.get(words) ?? new Set()).add(trace.nameOf(node)));
  }
  return `Violation. ${[...names].map(([words, nodes]) => `${listed([...nodes])} ${words}`).join(" ")}`;
};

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
