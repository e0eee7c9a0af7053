// @ts-check
// A message in a few words, for any protocol. Common field names are recognised at any depth of the body:
//
//   {"type": "write", "key": "sum", "value": 2}               write sum = 2
//   {"type": "replicate", "write": {"key": 0, "value": 2}}    replicate key 0 = 2
//   {"type": "vote_ok", "term": 3, "granted": true}           vote_ok term 3 ✓
//   {"type": "prepare", "key": 0, "ballot": [2, "n1"]}        prepare (2, n1)
//   {"type": "read_ok", "value": 0}                           read_ok 0

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/** Longer lists are summarised by their length. */
const LONGEST_LIST = 5;

/** How many characters a message's label has at most. */
const LONGEST_LABEL = 40;

/** The errors of the Maelstrom protocol, by code. */
const ERROR_NAMES = new Map([
  [0, "timeout"],
  [1, "node not found"],
  [10, "not supported"],
  [11, "temporarily unavailable"],
  [12, "malformed request"],
  [13, "crash"],
  [14, "abort"],
  [20, "key does not exist"],
  [21, "key already exists"],
  [22, "precondition failed"],
  [30, "txn conflict"],
]);

/** @type {(code: Json | undefined) => string} */
const errorName = (code) =>
  (typeof code === "number" && ERROR_NAMES.get(code)) || `error ${valueText(code ?? "")}`.trim();

/**
 * @param {Json | undefined} value
 * @returns {value is { [name: string]: Json }}
 */
const isObject = (value) => typeof value === "object" && value !== null && !Array.isArray(value);

/** @type {(one: Json | undefined, other: Json | undefined) => boolean} */
const isEqual = (one, other) => JSON.stringify(one) === JSON.stringify(other);

/** @type {(text: string, length: number) => string} */
const truncated = (text, length) => (text.length > length ? `${text.slice(0, length - 1)}…` : text);

/** @type {(text: string, length: number) => string} */
const ending = (text, length) => (text.length > length ? `…${text.slice(1 - length)}` : text);

/**
 * A numeric key gets a prefix, so that it can't be mistaken for a value.
 * @type {(key: Json) => string}
 */
const keyText = (key) => valueText(key).replace(/^\d+$/, "key $&");

/**
 * Whether a value is a counter and a node's name, as ballots and timestamps are. The first ballot has no name.
 * @type {(value: Json) => boolean}
 */
const isBallot = (value) => {
  const parts = Array.isArray(value) ? value : isObject(value) && "node" in value ? Object.values(value) : [];
  return (
    parts.length === 2 && typeof parts[0] === "number" && typeof parts[1] === "string" && /^(n\d+)?$/.test(parts[1])
  );
};

/**
 * Like JSON, without the quotes.
 * @type {(value: Json) => string}
 */
const valueText = (value) => {
  if (isBallot(value))
    return `(${Object.values(value ?? [])
      .filter((part) => part !== "")
      .join(", ")})`;
  if (Array.isArray(value)) {
    return value.length > LONGEST_LIST ? `[${value.length} items]` : `[${value.map(valueText).join(" ")}]`;
  }
  if (!isObject(value)) return String(value);
  // A trace wraps the numbers that JavaScript would round.
  if (typeof value[""] === "string") return value[""];
  const fields = Object.entries(value).map(([name, field]) => `${name}: ${valueText(field)}`);
  return `{${fields.join(", ")}}`;
};

/**
 * The first field with one of these names, in `value` or in the objects inside it.
 * @type {(value: Json, names: string[]) => Json | undefined}
 */
const findField = (value, names) => {
  if (!isObject(value)) return undefined;
  const own = names.map((name) => value[name]);
  const nested = Object.values(value).map((field) => findField(field, names));
  return [...own, ...nested].find((field) => field !== undefined);
};

/**
 * An operation of a transaction, such as `["w", 0, 2]`.
 * @type {(operation: Json) => string}
 */
const operationText = (operation) => {
  if (!Array.isArray(operation) || operation.length !== 3) return valueText(operation);
  const [f, key, value] = operation;
  if (f === "r" && value === null) return `read ${keyText(key)}`;
  if (f === "append") return `append ${valueText(value)} to ${keyText(key)}`;
  return `${f === "w" ? "write " : ""}${keyText(key)} = ${valueText(value)}`;
};

/**
 * The label of a log entry, such as `append 0 2, r 1`, in the same words as the request that it came from.
 * @type {(label: string) => string}
 */
const commandText = (label) =>
  label.replace(/\b(append|w) (\d+) (\d+)\b|\br (\d+)(?=,|$)/g, (_, f, key, value, read) =>
    operationText(f ? [f, key, value] : ["r", read, null]),
  );

/**
 * The values of a body that matter most.
 * @type {(payload: { [name: string]: Json }) => string}
 */
const payloadText = (payload) => {
  const { term, txn, code, entries, from, to } = payload;
  const fields = Object.entries(payload);
  if (typeof code === "number") return `(${errorName(code)})`;
  if (term !== undefined) {
    const answer = Object.values(payload).find((field) => typeof field === "boolean");
    const sign = answer === undefined ? "" : answer ? " ✓" : " ✗";
    const count = Array.isArray(entries) ? entries.length : 0;
    const added = count ? `, ${count} ${count === 1 ? "entry" : "entries"}` : "";
    return `term ${valueText(term)}${added}${sign}`;
  }
  if (Array.isArray(txn)) return txn.map(operationText).join(", ");
  const key = findField(payload, ["key"]);
  const value = findField(payload, ["value", "msg"]);
  const ballot = findField(payload, ["ballot", "timestamp"]);
  if (ballot !== undefined && isBallot(ballot)) {
    return valueText(ballot) + (value === undefined ? "" : `, value ${valueText(value)}`);
  }
  if (key !== undefined) {
    if (from !== undefined && to !== undefined) return `${keyText(key)} from ${valueText(from)} to ${valueText(to)}`;
    return value === undefined ? keyText(key) : `${keyText(key)} = ${valueText(value)}`;
  }
  if (value !== undefined) return valueText(value);
  if (fields.length === 1) return valueText(fields[0][1]);
  // What a message wraps, such as a command, says more than its ID.
  const { type, ...wrapped } =
    Object.values(payload)
      .filter(isObject)
      .find((field) => "type" in field) ?? {};
  if (typeof type === "string") return requestText(type, wrapped);
  return fields.map(([name, field]) => `${name} ${valueText(field)}`).join(", ");
};

/**
 * A request or any other message. A transaction is just its operations.
 * @type {(type: string, payload: { [name: string]: Json }) => string}
 */
const requestText = (type, payload) => `${type === "txn" ? "" : type} ${payloadText(payload)}`.trim() || type;

/**
 * A client's request, short enough for a card. The inspector has all of a long transaction.
 * @type {(trace: PlayerTrace, request: number) => string}
 */
const summariseRequest = (trace, request) => {
  const payload = trace.payload(request);
  const text = requestText(trace.type(request), payload);
  const count = Array.isArray(payload.txn) ? payload.txn.length : 0;
  return count > 1 && text.length > LONGEST_LABEL ? `txn of ${count} operations` : text;
};

/** @type {(trace: PlayerTrace, message: number) => string} */
const summarise = (trace, message) =>
  truncated(requestText(trace.type(message), trace.payload(message)), LONGEST_LABEL);

/**
 * What a transaction has read. A long list keeps the first element that it has twice.
 * @type {(value: Json) => string}
 */
const readText = (value) => {
  if (!Array.isArray(value) || value.length <= LONGEST_LIST) return valueText(value);
  const seen = new Set();
  for (const element of value.map(valueText)) {
    if (seen.has(element)) return `[${value.length} items, ${element} repeated]`;
    seen.add(element);
  }
  return valueText(value);
};

/**
 * What a reply adds to its request: `ok`, `timeout`, or the value that was read. `isShown` selects a transaction's reads.
 * @type {(trace: PlayerTrace, reply: number, isShown?: (operation: Json) => boolean) => string}
 */
const summariseOutcome = (trace, reply, isShown = () => true) => {
  const payload = trace.payload(reply);
  if (trace.type(reply) === "error") return errorName(payload.code);
  if (Array.isArray(payload.txn)) {
    const reads = payload.txn
      .filter(isShown)
      .filter(Array.isArray)
      .filter(([f]) => f === "r");
    return reads.map(([, , value = null]) => readText(value)).join(", ") || "ok";
  }
  const text = payloadText(payload);
  return text && text !== payloadText(trace.payload(trace.request[reply])) ? text : "ok";
};
