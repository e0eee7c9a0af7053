// @ts-check
// The state of nodes and services over time. A track is one kind of state of one endpoint; see trace/states.rs.

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/**
 * A track at a moment: its value, the value that it replaced, and when it did. `after` is the message that led to the
 * change, or -1.
 * @typedef {{ value: Json, previous: Json | undefined, since: number, after: number, isRecent: boolean }} Reading
 *
 * A point in a run: a time, and how many messages have ended. A step stops within an instant.
 * @typedef {{ time: number, ended: number, isStep?: boolean, delivery?: number }} RunPoint
 * @typedef {{ time: number, ended: number, message?: number }} ChangePoint
 * @typedef {{ index: number, term: string, label: string, isCommitted: boolean }} LogEntry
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
  const after = [-1];
  for (const { message, place } of trace.learned.filter((lesson) => lesson.node === node)) {
    const time = trace.handledAt(message);
    if (time >= killed) break;
    values.push(trace.values[place]);
    if (after.at(-1) === message) changes.pop();
    else after.push(message);
    changes.push([time, abridged()]);
  }
  return { of: node, kind: "held", changes: [...changes, [killed, null]], after: [...after, -1] };
};

/**
 * For each change of a track, the message of its instant after which it is shown, or -1. If the trace doesn't say, that
 * is the last message that can have caused the change.
 * @type {(trace: PlayerTrace, track: Track) => number[]}
 */
const causesOf = (trace, { of, kind, changes, after }) =>
  changes.map(([time], index) => {
    if (after) return trace.ended[after[index]] === time ? after[index] : -1;
    if (kind !== "seen") return trace.deliveriesAt(of, time).at(-1) ?? -1;
    return trace.endedBetween(time, time).findLast((reply) => trace.src[reply] === of && trace.dest[reply] < 0) ?? -1;
  });

class Tracks {
  /** @param {PlayerTrace} trace */
  constructor(trace) {
    this.trace = trace;
    this.recent = Math.min(RECENT, (trace.to - trace.from) / 4);
    /** Whether the sets of nodes are inferred from the values that they have received. */
    this.infersSets = trace.values.length > 0 && !trace.states.some(({ kind }) => kind === "held");
    const sets = Array.from({ length: this.infersSets ? trace.nodes : 0 }, (_, node) => receivedTrack(trace, node));
    this.all = [...trace.states, ...sets];
    const timed = this.all.map((track) => ({
      ...track,
      times: track.changes.map(([time]) => time),
      causes: causesOf(trace, track),
    }));
    this.byName = new Map(timed.map((track) => [`${track.of} ${track.kind}`, track]));
    const shown = this.all.flatMap(({ kind, changes }) => (kind === "shown" ? changes : []));
    /** The highest index that any replicated log ever has. */
    this.longestLog = shown.reduce((max, [, state]) => Math.max(max, logOf(state)?.end ?? 0), 0);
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
   * How many changes a track has had.
   * @type {(end: number, kind: string, point: RunPoint) => number}
   */
  count(end, kind, { time, ended }) {
    const { times = [], causes = [] } = this.byName.get(`${end} ${kind}`) ?? {};
    let count = countUpTo(times, time);
    while (times[count - 1] === time && causes[count - 1] >= ended) count--;
    return count;
  }

  /** @type {(end: number, kind: string, point: RunPoint) => Track["changes"]} */
  changesUntil(end, kind, point) {
    return this.byName.get(`${end} ${kind}`)?.changes.slice(0, this.count(end, kind, point)) ?? [];
  }

  /**
   * A disk's contents just after the kill that has torn a write, while that write remains. A log keeps it as it grows.
   * Nothing if that kill may have happened before the trace starts.
   * @type {(node: number, point: RunPoint) => { at: number, text: string } | undefined}
   */
  tear(node, point) {
    const changes = this.byName.get(`${node} disk`)?.changes ?? [];
    let tear;
    for (let index = this.count(node, "disk", point) - 1; index >= 0; index--) {
      const [at, disk] = changes[index];
      if (!isObject(disk) || !disk.torn) break;
      tear = { at, text: String(disk.text) };
    }
    return tear && tear.at >= this.trace.from ? tear : undefined;
  }

  /**
   * Nothing while the state is unknown. After a step, only what that step has changed is recent.
   * @type {(end: number, kind: string, point: RunPoint) => Reading | undefined}
   */
  read(end, kind, point) {
    const track = this.byName.get(`${end} ${kind}`);
    if (!track) return undefined;
    const count = this.count(end, kind, point);
    const [since, value] = track.changes[count - 1] ?? [0, null];
    if (value === null) return undefined;
    const [previous, after] = [track.changes[count - 2]?.[1], track.causes[count - 1]];
    const isInitial = previous === undefined && since <= this.trace.from;
    const isRecent = point.isStep
      ? since === point.time && after === (point.delivery ?? -1)
      : point.time - since <= this.recent;
    return { value, previous, since, after, isRecent: isRecent && !isInitial };
  }

  /**
   * Whether a track was recorded after each message, and not only once per instant.
   * @type {(end: number, kind: string) => boolean}
   */
  isPerMessage(end, kind) {
    return this.byName.get(`${end} ${kind}`)?.after !== undefined;
  }

  /**
   * The points at which any state changes, in order. Disks count only if there is no other state.
   * @type {() => ChangePoint[]}
   */
  changePoints() {
    const { trace } = this;
    const tracks = [...this.byName.values()];
    const states = tracks.filter(({ kind }) => kind !== "logged" && kind !== "disk");
    const points = (states.length ? states : tracks.filter(({ kind }) => kind === "disk")).flatMap(
      ({ times, causes }) =>
        times.map((time, index) => {
          const message = causes[index];
          return message < 0 ? { time, ended: trace.endedBy(time - 1e-9) } : { time, ended: message + 1, message };
        }),
    );
    const isInside = (/** @type {ChangePoint} */ { time }) => trace.from <= time && time <= trace.to;
    return points.filter(isInside).sort((one, other) => one.time - other.time || one.ended - other.ended);
  }

  /**
   * What a server shows. While it is down, that is what it showed when it was killed, with its role in the past tense:
   * whether a Raft cluster is safe depends on the logs of its crashed nodes too.
   * @type {(node: number, point: RunPoint) => Reading | undefined}
   */
  shown(node, point) {
    const { time } = point;
    const kill = this.trace.kills.find((kill) => kill.node === node && kill.from <= time && time < kill.until);
    if (!kill) return this.read(node, "shown", point);
    const last = this.byName.get(`${node} shown`)?.changes.findLast(([since]) => since < kill.from)?.[1];
    if (!isObject(last) || typeof last.role !== "string") return undefined;
    const value = { ...last, role: `was ${last.role}` };
    return { value, previous: value, since: kill.from, after: -1, isRecent: false };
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
    // The inferred set of a node that is never killed becomes unknown only at infinity.
    return times.filter(Number.isFinite).some((time) => {
      const [seen, held] = ["seen", "held"].map((kind) => this.read(node, kind, { time, ended: Infinity }));
      return seen && !held;
    });
  }

  /**
   * Whether any endpoint ever has such a value.
   * @type {(kind: string, test?: (value: Json) => unknown) => boolean}
   */
  has(kind, test = () => true) {
    return this.all.some((track) => track.kind === kind && this.values(track.of, kind).some(test));
  }

  /** @type {(node: number, point: RunPoint) => Json | undefined} */
  role(node, point) {
    const shown = this.read(node, "shown", point)?.value;
    return isObject(shown) && typeof shown.role === "string" ? shown.role.toLowerCase() : undefined;
  }

  /**
   * The value of a key in the last reply to a transaction that shows it, since the node last started.
   * @type {(node: number, key: string, point: RunPoint) => Json | undefined}
   */
  lastSeen(node, key, { time, ended }) {
    const { trace } = this;
    const since = trace.kills.findLast((kill) => kill.node === node && kill.from <= time)?.from ?? -Infinity;
    const operationsOf = (/** @type {number} */ message) => {
      const { txn } = trace.payload(message);
      return trace.src[message] === node && Array.isArray(txn) ? txn.filter(Array.isArray) : [];
    };
    const messages = this.exchanges[node].filter((message) => message < ended && trace.ended[message] >= since);
    const shows = (/** @type {Json[]} */ [f, other]) => f !== "append" && valueText(other) === key;
    const reply = messages.findLast((message) => operationsOf(message).some(shows));
    return reply === undefined ? undefined : operationsOf(reply).findLast(shows)?.[2];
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
