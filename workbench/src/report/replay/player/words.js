// Sentences that say what happens, for readers and for screen readers.

const NO_PARTITION = "No partition";

const seconds = (time) => `${(Math.abs(time) < 0.0005 ? 0 : time).toFixed(3)} s`;

const duration = (time) => {
  if (time >= 1) return seconds(time);
  const millis = time * 1000;
  return `${millis < 10 ? millis.toFixed(1) : Math.round(millis)} ms`;
};

/** `1 message`, `2 messages` */
const counted = (count, thing) => `${count} ${thing}${count === 1 ? "" : "s"}`;

/** A list has at most this many names. */
const MOST_NAMES = 25;

/** `n0, n1 and n2`, or in a large cluster, `n0, n1, n2 and 97 more` */
const listed = (names) => {
  if (names.length > MOST_NAMES) return listed([...names.slice(0, 3), `${names.length - 3} more`]);
  return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
};

/** What a message is, as in `broadcast of 17`. */
const kindOf = (trace, message) => {
  const value = trace.onlyValue(message);
  return trace.type(message) + (value === undefined ? "" : ` of ${value}`);
};

/** What became of a message, in a sentence. */
const describeMessage = (trace, message) => {
  const [src, dest] = [trace.nameOf(trace.src[message]), trace.nameOf(trace.dest[message])];
  const kind = kindOf(trace, message) + (trace.duplicates.has(message) ? " (second copy)" : "");
  const sent = `${kind} from ${src} to ${dest}`;
  const when = seconds(trace.ended[message]);
  const took = trace.ended[message] - trace.sent[message];
  const queued = trace.queued.get(message);
  const wait = queued === undefined ? "" : `; it waited in the queue for ${duration(trace.ended[message] - queued)}`;
  const after = took > 0 ? `, ${duration(took)} after it was sent${wait}` : "";
  switch (trace.fate[message]) {
    case "p":
      return `${when}: ${sent} is dropped, because the link is cut`;
    case "l":
      return `${when}: ${sent} is lost in the network`;
    case "m":
      return `${when}: ${sent} is lost, because ${dest} is down`;
    case "u":
      if (wait) return `${seconds(queued)}: ${sent} enters the queue, and waits there until the run ends`;
      return `${seconds(trace.sent[message])}: ${sent} never arrives: the run ends`;
    default:
      if (trace.outageAt(trace.dest[message], trace.ended[message])?.kind === "paused") {
        return `${when}: ${sent} arrives, and waits while ${dest} is paused`;
      }
      return `${when}: ${dest} receives ${kind} from ${src}${after}`;
  }
};

/** Directions of links, given as the names of sender and receiver: `n0 – n2` for both, `n0 → n1` for one. */
const nameLinks = (links) =>
  links.flatMap(([from, to]) => {
    const isBoth = links.some(([one, other]) => one === to && other === from);
    return !isBoth ? [`${from} → ${to}`] : from < to ? [`${from} – ${to}`] : [];
  });

/** A partition by its sides or, if it has none, by the links that it cuts. */
const describePartition = (trace, cut) => {
  if (!cut) return NO_PARTITION;
  if (cut.sides.includes(" | ")) return `Partition: ${cut.sides}`;
  const links = nameLinks(trace.linksCutBy(cut));
  if (links.length === 0) return NO_PARTITION;
  return `Cut: ${links.length > 4 ? counted(links.length, "link") : listed(links)}`;
};

/** `Down: n1 and n2. Paused: n0.` Empty while all nodes run. */
const describeOutages = (trace, { outages }) =>
  [["killed", "Down"], ["paused", "Paused"], ["destroyed", "Destroyed"]].flatMap(([kind, word]) => {
    const names = outages.flatMap((outage, node) => ((outage?.destroyed ? "destroyed" : outage?.kind) === kind ? [trace.nameOf(node)] : []));
    return names.length ? [`${word}: ${listed(names)}.`] : [];
  }).join(" ");

/** A trace that was cut short may be missing some of the waiting messages. */
const queueLength = (trace, length) => `${trace.leftOut ? "≥" : ""}${length}`;

/** `Queued: 12 at n0 and 3 at n2.` Empty if no message waits. */
const describeQueues = (trace, { queues }) => {
  const waiting = queues.flatMap((length, node) => (length ? [`${queueLength(trace, length)} at ${trace.nameOf(node)}`] : []));
  return waiting.length ? `Queued: ${listed(waiting)}.` : "";
};

/** All faults and queues at a moment. */
const describeFaults = (trace, state) =>
  [`${describePartition(trace, state.partition)}.`, describeOutages(trace, state), describeQueues(trace, state)]
    .filter(Boolean).join(" ");

/** Which nodes lack a value, and what became of its copies. */
const describeValue = (trace, state, place) => {
  const nodes = [...Array(trace.nodes).keys()];
  const those = (has) => nodes.filter((node) => state.has(node, place) === has).map((node) => trace.nameOf(node));
  const [without, killed] = [those(UNTOLD), those(DOUBTFUL)];
  const copies = trace.copies[place].filter((message) => message < state.ended);
  const lost = copies.filter((message) => trace.isLost(message)).length;
  const who = [
    without.length && `missing from ${listed(without)}`,
    killed.length && `${listed(killed)} had it before being killed`,
  ].filter(Boolean).join("; ") || "known to all nodes";
  const sent = `${counted(copies.length, "message")} carried it${lost ? `, ${lost} of them lost` : ""}`;
  return `Value ${trace.values[place]}: ${who}; ${sent}`;
};
