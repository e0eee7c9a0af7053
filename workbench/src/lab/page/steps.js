// The steps of an experiment, in words. See step.rs.

/** Both directions of every link of a node. */
const linksOf = (node, names) =>
  names.filter((other) => other !== node).flatMap((other) => [[node, other], [other, node]]);

/** The node whose links these are, if they are all of one node's. */
const ownerOf = (links, names) =>
  names.length > 2 && links.length === 2 * (names.length - 1)
    ? names.find((node) => links.every((link) => link.includes(node)))
    : undefined;

const linksInWords = (links) => {
  const named = nameLinks(links);
  return named.length > 4 ? counted(named.length, "link") : listed(named);
};

/** An operation of a history or a scenario, in the words that its request has in the picture. */
const requestInWords = (op, value) => {
  if (!Array.isArray(value)) return `${op} ${JSON.stringify(value)}`;
  const [first, second] = value;
  const hasParts = value.every(Array.isArray);
  if (op === "txn" && hasParts) return requestText(op, { txn: value.map(([f, key, part = null]) => [f, key, part]) });
  if (op === "send" && hasParts && first) return requestText(op, { key: first[1], msg: first[2] });
  if (op === "cas" && Array.isArray(second)) return requestText(op, { key: first, from: second[0], to: second[1] });
  if (op === "write") return requestText(op, { key: first, value: second });
  return op === "read" ? requestText(op, { key: first }) : `${op} ${JSON.stringify(value)}`;
};

/** Nothing if the text is cut short, or isn't JSON. */
const parsed = (text) => {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
};

/** The operation and the value of a request in the table of replies. */
const requestOf = ({ asked }) => {
  const [, message, key] = /^send (\S+) to key (\S+)$/.exec(asked) ?? [];
  const [op] = asked.split(" ");
  return { op, value: key ? [[op, key, message]] : parsed(asked.slice(op.length)) };
};

/** A request and its reply. A reply that repeats its request is reduced to what was read. */
const replyInWords = (reply) => {
  const { op, value } = requestOf(reply);
  const told = reply.has_failed ? withErrorNames(reply.told) : reply.told;
  if (!Array.isArray(value)) return [reply.asked, told];
  const result = parsed(told);
  const parts = !Array.isArray(result) ? [] : op === "read" ? [["r", ...result]] : result;
  const reads = parts.filter((part) => part?.[0] === "r").map(([, , read]) => JSON.stringify(read));
  return [requestInWords(op, value), reads.join(", ") || told];
};

const withErrorNames = (text) => text.replace(/\berror (\d+)\b/g, (_, code) => errorName(Number(code)));

/** In a sentence, an error's name needs quotation marks. It also replaces the name that may follow the code. */
const withQuotedErrorNames = (text) => text.replace(/\berror (\d+)\b(?: \([a-z-]+\))?/g,
  (whole, code) => (ERROR_NAMES.has(Number(code)) ? `error "${errorName(Number(code))}"` : whole));

/** A sentence of the workbench in the notation of the picture. What it quotes stays exact. */
const inLabNotation = (sentence, trace) => {
  const named = (text, cut) => (cut.sides.includes(" | ") ? text
    : text.replaceAll(`the partition ${cut.sides}`, `the cut ${linksInWords(trace.linksCutBy(cut))}`));
  const rewrite = (text) => (trace?.partitions ?? []).reduce(named, withQuotedErrorNames(text))
    .replaceAll(" -> ", " → ").replace(/\bcas (\S+) to /g, "cas from $1 to ");
  return sentence.split(/("(?:[^"\\]|\\.)*")/).map((part, at) => (at % 2 ? part : rewrite(part))).join("");
};

const operationInWords = (step, run) => {
  const { op, value } = step;
  if (op !== "poll" && value !== undefined && value !== null) return requestInWords(op, value);
  // Clients hand over 0, 1, 2, … in the order of the steps.
  const number = run.steps.filter((other) => other.op === op).indexOf(step);
  return run.trace.values.length && op !== "read" && number >= 0 ? `${op} ${number}` : op;
};

/** The message that a step names, as its menu calls it. Its number is only given if nothing else identifies it. */
const messageInWords = (step, run) => {
  const { trace } = run;
  const message = run.messageOf(step);
  if (message === undefined) return step.was ?? `message ${step.nth}`;
  const summary = summarise(trace, message);
  const isTwin = (other) => run.nth[other] !== step.nth && trace.src[other] === trace.src[message]
    && trace.dest[other] === trace.dest[message] && summarise(trace, other) === summary;
  return run.messages.some(isTwin) ? `${summary} (message ${step.nth})` : summary;
};

/** `drop n0 → n1` */
const messageFaultInWords = ({ from, to, lost, duplicated, latency }) => {
  const link = `${from} → ${to}`;
  if (lost) return `drop ${link}`;
  if (latency === HELD) return `hold ${link}${duplicated ? ", then deliver it twice" : ""}`;
  return `deliver ${link}${duplicated ? " twice" : ""}${Number.isFinite(latency) ? ` after ${latency} ms` : ""}`;
};

/** `set n1's clock 0.250 s behind, 1% fast` */
const clockInWords = ({ node, offset, drift }) => {
  const errors = [
    offset && `${seconds(Math.abs(offset))} ${offset < 0 ? "behind" : "ahead"}`,
    drift && `${Number((100 * Math.abs(drift)).toFixed(4))}% ${drift < 0 ? "slow" : "fast"}`,
  ].filter(Boolean);
  return errors.length ? `set ${node}'s clock ${errors.join(", ")}` : `correct ${node}'s clock`;
};

/** `cut off n3` */
const describeStep = (step, run) => {
  const owner = step.links && ownerOf(step.links, run.names);
  switch (step.do) {
    case "ask":
      // A busy worker leaves its turn to the next one, which asks another node.
      return `${operationInWords(step, run)} ${Number.isInteger(step.worker) ? `by worker ${step.worker}` : `at ${step.node}`}`;
    case "cut":
      return owner ? `cut off ${owner}` : `cut ${linksInWords(step.links)}`;
    case "heal":
      return owner ? `reconnect ${owner}` : `heal ${step.links?.length ? linksInWords(step.links) : "the network"}`;
    case "partition":
      return owner ? `cut off only ${owner}` : `cut ${step.links.length ? `only ${linksInWords(step.links)}` : "nothing"}`;
    case "message":
      return `${messageFaultInWords(step)}: ${messageInWords(step, run)}`;
    case "clock":
      return clockInWords(step);
    case "hold": {
      const which = step.sent_before ? `, if sent before ${seconds(step.sent_before)}` : "";
      return `hold ${step.from} → ${step.to} until ${seconds(step.until)}${which}`;
    }
    case "reconfigure":
      return `change the members to ${listed(step.members)}`;
    default:
      return `${step.do === "start" ? "restart" : step.do} ${listed(step.nodes)}`;
  }
};

/** A step with its time. The time of a message's step is when the message was sent, whenever it was clicked. */
const describeTimedStep = (step, run) =>
  step.do === "message"
    ? `${describeStep(step, run)}, sent at ${seconds(step.at)}`
    : `At ${seconds(step.at)}: ${describeStep(step, run)}`;
