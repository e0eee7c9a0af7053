// @ts-check
// The state of nodes and services over time. A track is one kind of state of one endpoint; see trace/states.rs.

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/**
 * A track at a moment: its value, the value that it replaced, and when it did.
 * @typedef {{ value: Json, previous: Json | undefined, since: number, isRecent: boolean }} Reading
 */

/** For how many seconds of the run a change is highlighted, at most. */
const RECENT = 0.3;

/** How many received values are listed; a card has no space for more. */
const MOST_RECEIVED = 8;

/** The element that ends an abridged list or object. */
const ABRIDGED = /^… (\d+) more$/;

/**
 * The entries of a list or an object, and how many more the trace omits. Any other value is a single entry.
 * @type {(value: Json | undefined, name: string) => { entries: Map<string, Json>, omitted: number }}
 */
const entriesOf = (value, name) => {
  /** @type {[string, Json][]} */
  let all = [];
  if (Array.isArray(value)) all = value.map((element) => [valueText(element), element]);
  else if (isObject(value) && !("" in value)) all = Object.entries(value);
  else if (value !== undefined && value !== null) all = [[name, value]];
  const countOf = (/** @type {[string, Json]} */ [key, field]) =>
    Number((ABRIDGED.exec(key) ?? ABRIDGED.exec(typeof field === "string" ? field : ""))?.[1] ?? 0);
  return {
    entries: new Map(all.filter((entry) => !countOf(entry))),
    omitted: all.reduce((sum, entry) => sum + countOf(entry), 0),
  };
};

/**
 * The replicated log in what a server shows, if it has one. Indexes start at 1, as in the Raft paper.
 * @param {Json | undefined} shown
 */
const logOf = (shown) => {
  if (!isObject(shown) || !Array.isArray(shown.log)) return undefined;
  const start = Number(shown.log_start) || 0;
  const entries = shown.log.filter(Array.isArray).map(([term = null, label = ""], offset) => {
    const index = start + offset + 1;
    return { index, term: valueText(term), label: valueText(label), isCommitted: index <= Number(shown.committed) };
  });
  return { start, end: start + entries.length, entries };
};

/**
 * The set of a broadcast node, for a trace that doesn't record it: the values that the node has received. After a kill,
 * the set depends on the node's disk, and is unknown.
 * @type {(trace: PlayerTrace, node: number) => Track}
 */
const receivedTrack = (trace, node) => {
  const killed = trace.kills.find((kill) => kill.node === node)?.from ?? Infinity;
  const values = [...trace.told[node]];
  const abridged = () => {
    const omitted = values.length - MOST_RECEIVED;
    return [...values.slice(0, MOST_RECEIVED), ...(omitted > 0 ? [`… ${omitted} more`] : [])];
  };
  /** @type {Track["changes"]} */
  const changes = [[-Infinity, abridged()]];
  for (const { message, place } of trace.learned.filter((lesson) => lesson.node === node)) {
    const time = trace.handledAt(message);
    if (time >= killed) break;
    values.push(trace.values[place]);
    if (changes.at(-1)?.[0] === time) changes.pop();
    changes.push([time, abridged()]);
  }
  return { of: node, kind: "held", changes: [...changes, [killed, null]] };
};

class Tracks {
  /** @param {PlayerTrace} trace */
  constructor(trace) {
    this.trace = trace;
    this.recent = Math.min(RECENT, (trace.to - trace.from) / 4);
    const needsSets = trace.values.length > 0 && !trace.states.some(({ kind }) => kind === "held");
    const sets = Array.from({ length: needsSets ? trace.nodes : 0 }, (_, node) => receivedTrack(trace, node));
    this.all = [...trace.states, ...sets];
    const timed = this.all.map((track) => ({ ...track, times: track.changes.map(([time]) => time) }));
    this.byName = new Map(timed.map((track) => [`${track.of} ${track.kind}`, track]));
    /** By node: the requests of its clients and its replies to them. */
    this.exchanges = Array.from({ length: trace.nodes }, () => /** @type {number[]} */ ([]));
    for (let message = 0; message < trace.count; message++) {
      if (trace.isSetup(message)) continue;
      if (trace.src[message] < 0) this.exchanges[trace.dest[message]]?.push(message);
      else if (trace.dest[message] < 0 && trace.request[message] >= 0)
        this.exchanges[trace.src[message]]?.push(message);
    }
  }

  /**
   * Nothing while the state is unknown.
   * @type {(end: number, kind: string, time: number) => Reading | undefined}
   */
  read(end, kind, time) {
    const track = this.byName.get(`${end} ${kind}`);
    if (!track) return undefined;
    const count = countUpTo(track.times, time);
    const [since, value] = track.changes[count - 1] ?? [0, null];
    if (value === null) return undefined;
    const previous = track.changes[count - 2]?.[1];
    const isInitial = previous === undefined && since <= this.trace.from;
    return { value, previous, since, isRecent: !isInitial && time - since <= this.recent };
  }

  /**
   * What a server shows. While it is down, that is what it showed when it was killed, with its role in the past tense:
   * whether a Raft cluster is safe depends on the logs of its crashed nodes too.
   * @type {(node: number, time: number) => Reading | undefined}
   */
  shown(node, time) {
    const kill = this.trace.kills.find((kill) => kill.node === node && kill.from <= time && time < kill.until);
    if (!kill) return this.read(node, "shown", time);
    const last = this.byName.get(`${node} shown`)?.changes.findLast(([since]) => since < kill.from)?.[1];
    if (!isObject(last) || typeof last.role !== "string") return undefined;
    const value = { ...last, role: `was ${last.role}` };
    return { value, previous: value, since: kill.from, isRecent: false };
  }

  /**
   * Every value that a track ever has.
   * @type {(end: number, kind: string) => Json[]}
   */
  values(end, kind) {
    const changes = this.byName.get(`${end} ${kind}`)?.changes ?? [];
    return changes.map(([, value]) => value).filter((value) => value !== null);
  }

  /**
   * Whether what clients have seen of a node is ever all that is known of it.
   * @type {(node: number) => boolean}
   */
  dependsOnSeen(node) {
    const times = ["held", "seen"].flatMap((kind) => this.byName.get(`${node} ${kind}`)?.times ?? []);
    return times.some((time) => this.read(node, "seen", time) && !this.read(node, "held", time));
  }

  /**
   * Whether any endpoint ever has such a value.
   * @type {(kind: string, test?: (value: Json) => unknown) => boolean}
   */
  has(kind, test = () => true) {
    return this.all.some((track) => track.kind === kind && this.values(track.of, kind).some(test));
  }

  /** @type {(node: number, time: number) => Json | undefined} */
  role(node, time) {
    const shown = this.read(node, "shown", time)?.value;
    return isObject(shown) && typeof shown.role === "string" ? shown.role.toLowerCase() : undefined;
  }

  /**
   * The last message between a node and its clients, among the first `ended`.
   * @type {(node: number, ended: number) => number | undefined}
   */
  lastExchange(node, ended) {
    const messages = this.exchanges[node] ?? [];
    return messages[countUpTo(messages, ended - 1) - 1];
  }
}
