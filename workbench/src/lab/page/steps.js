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

/** `[["w",1,2],["r",1,null]]` as `write 2 to key 1, read key 1`. */
const transactionInWords = (parts) =>
  parts.map(([f, key, value]) => (f === "r" ? `read key ${key}` : `${f === "w" ? "write" : f} ${value} to key ${key}`))
    .join(", ");

/** A request and its reply. Those of a transaction are put in words, unless they are cut short or an error. */
const replyInWords = ({ asked, told }) => {
  const inWords = (text, describe) => {
    try {
      return describe(JSON.parse(text));
    } catch {
      return text;
    }
  };
  const reads = (parts) => parts.filter(([f]) => f === "r").map(([, , value]) => JSON.stringify(value)).join(", ") || told;
  return asked.startsWith("txn ") ? [inWords(asked.slice(4), transactionInWords), inWords(told, reads)] : [asked, told];
};

const operationInWords = (step, run) => {
  const { op, value } = step;
  const hasParts = Array.isArray(value) && value.every(Array.isArray);
  if (op === "txn" && hasParts) return transactionInWords(value);
  if (op === "send" && hasParts) return `send ${value[0]?.[2]} to key ${value[0]?.[1]}`;
  if (op !== "poll" && value !== undefined && value !== null) return `${op} ${JSON.stringify(value)}`;
  // Clients hand over 0, 1, 2, … in the order of the steps.
  const number = run.steps.filter((other) => other.op === op).indexOf(step);
  return run.trace.values.length && op !== "read" && number >= 0 ? `${op} ${number}` : op;
};

const messageFaultInWords = ({ from, to, nth, lost, duplicated, latency }) => {
  const message = `message ${nth} of ${from} → ${to}`;
  if (lost) return `drop ${message}`;
  if (latency === HELD) return `hold ${message}`;
  return `deliver ${message}${duplicated ? " twice" : ""}${Number.isFinite(latency) ? ` after ${latency} ms` : ""}`;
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
      return messageFaultInWords(step);
    default:
      return `${step.do === "start" ? "restart" : step.do} ${listed(step.nodes)}`;
  }
};
