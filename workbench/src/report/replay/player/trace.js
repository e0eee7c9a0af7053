// The trace, unpacked: who sent what to whom, when, and what became of it. See trace/mod.rs.

/** Units of the trace's times in a second. */
const UNITS = 10_000;

/** The numbers of a list that holds their differences. */
const fromDifferences = (differences) => {
  let last = 0;
  return differences.map((difference) => (last += difference));
};

/** The first place in the rising `numbers` at which one is beyond `limit`. */
const countUpTo = (numbers, limit) => {
  let low = 0, high = numbers.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (numbers[middle] <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
};

/** In the place of a node, what any of them has acknowledged. */
const ACKNOWLEDGED = -1;

/** A log, with all its offsets, and the message in which each thing was shown. */
const readLog = ([name, shown]) => ({
  name,
  shown,
  messages: shown.map(([message]) => message),
  offsets: [...new Set(shown.map(([, , offset]) => offset))].sort((one, other) => one - other),
});

/** A partition or an outage, with times in seconds. */
const readSpan = (span) => ({
  ...span,
  from: span.from / UNITS,
  until: span.until === null ? Infinity : span.until / UNITS,
});

/** A track of state, with times in seconds. */
const readTrack = (track) => ({ ...track, changes: track.changes.map(([time, value]) => [time / UNITS, value]) });

/** A mark of a violation, with times in seconds. */
const readMarkTimes = (mark) => ({ ...mark, at: mark.at / UNITS, invoked: mark.invoked && mark.invoked / UNITS });

/** A run's messages, numbered in the order of their ends, with times in seconds. */
class Trace {
  constructor(json) {
    const count = json.route.length;
    Object.assign(this, { count, nodes: json.nodes, names: json.names });
    this.services = json.services ?? [];
    this.from = json.from / UNITS;
    this.to = json.to / UNITS;
    this.leftOut = json.left_out;
    this.partitions = json.partitions.map(readSpan);
    this.outages = (json.outages ?? []).map(readSpan);
    this.kills = this.outages.filter(({ kind }) => kind === "killed");
    this.standings = json.standings ?? [];
    this.fate = json.fate;
    this.duplicates = new Set(fromDifferences(json.duplicates));
    this.ended = Float64Array.from(fromDifferences(json.ended), (time) => time / UNITS);
    this.readMessages(json);
    /** For each message that had to wait, when it entered its receiver's queue. */
    this.queued = new Map(
      (json.queued ?? []).map(([message, wait]) => [message, Math.round(this.ended[message] * UNITS - wait) / UNITS]),
    );
    this.readValues(json);
    // JavaScript has names that are numbers in their order.
    this.logs = Object.entries(json.logs ?? {}).map(readLog);
    this.states = (json.states ?? []).map(readTrack);
    this.request = new Int32Array(count).fill(-1);
    this.findRequests();
    this.findInits();
    this.spread();
    const { violation } = json;
    this.violation = violation ? readViolation(this, violation.marks.map(readMarkTimes), violation) : undefined;
  }

  readMessages({ routes, route, shapes, fields, flight, ended }) {
    this.shapes = shapes.map((shape) => ({
      fields: shape,
      type: shape.find((field) => field[0] === "type" && field.length > 1)?.[1] ?? "message",
      open: shape.length ? shape.filter((field) => field.length === 1).map(([name]) => name) : ["text"],
    }));
    this.fields = fields;
    this.src = new Int32Array(this.count);
    this.dest = new Int32Array(this.count);
    this.shape = new Int32Array(this.count);
    this.sent = new Float64Array(this.count);
    /** Where the open fields of each body begin. */
    this.open = new Uint32Array(this.count);
    let open = 0, end = 0;
    for (let message = 0; message < this.count; message++) {
      const [src, dest, shape] = routes[route[message]];
      this.src[message] = src;
      this.dest[message] = dest;
      this.shape[message] = shape;
      end += ended[message];
      this.sent[message] = (end - flight[message]) / UNITS;
      this.open[message] = open;
      open += this.shapes[shape].open.length;
    }
  }

  readValues({ values, told, copies }) {
    this.values = fromDifferences(values);
    /** The messages that carry each value, by its place in `values`. */
    this.copies = copies.map(fromDifferences);
    this.told = Array.from({ length: this.nodes }, (_, node) => new Set(fromDifferences(told[node] ?? [])));
  }

  /** Notes for each reply the request that it answers. */
  findRequests() {
    const requests = new Map();
    for (let message = 0; message < this.count; message++) {
      const { src, dest } = this;
      const request = this.field(message, "in_reply_to");
      if (typeof request === "number") {
        const found = requests.get(`${dest[message]} ${src[message]} ${request}`);
        if (found !== undefined) this.request[message] = found;
      }
      const id = this.field(message, "msg_id");
      if (typeof id === "number" && this.arrives(message)) {
        requests.set(`${src[message]} ${dest[message]} ${id}`, message);
      }
    }
  }

  /** Notes for each kill the message with which its node gets `init` again. */
  findInits() {
    if (!this.kills.length) return;
    const inits = [...this.dest.keys()].filter((message) => this.type(message) === "init" && this.arrives(message));
    for (const kill of this.kills.filter(({ until }) => until >= this.from)) {
      kill.init = inits.find((message) => this.dest[message] === kill.node && this.ended[message] >= kill.until);
    }
  }

  /** When a node's server gets a message: after a pause, unless a kill ends that, and never before `init`. */
  handledAt(message) {
    const [node, ended] = [this.dest[message], this.ended[message]];
    const outage = this.outageAt(node, ended);
    const at = outage?.kind === "paused" ? outage.until : ended;
    const isMissed = (kill) => kill.node === node
      && ((ended < at && kill.from === at) || (kill.until <= ended && message < kill.init));
    return this.arrives(message) && !this.kills.some(isMissed) ? at : Infinity;
  }

  /**
   * Follows each value from node to node. `learned` is what made a node know a value: the number of
   * the message, of the node, and the value's place, in the order of the messages.
   * A node that was killed learns a value again.
   */
  spread() {
    const learned = [];
    this.copies.forEach((copies, place) => {
      const value = this.values[place];
      const teacher = new Map();
      for (const message of copies) {
        const dest = this.dest[message];
        if (dest >= this.nodes) continue;
        const last = this.ended[teacher.get(dest)] ?? (this.told[dest].has(value) ? this.from : undefined);
        const isNew = last === undefined || this.isKilledSince(dest, last, this.ended[message]);
        if (isNew && this.handledAt(message) < Infinity) {
          teacher.set(dest, message);
          learned.push({ message, node: dest, place });
        }
      }
    });
    this.learned = learned.sort((one, other) => one.message - other.message);
    /** The places of the values that a message brought to a node first. */
    this.taught = new Map();
    for (const { message, place } of learned) {
      if (!this.taught.has(message)) this.taught.set(message, []);
      this.taught.get(message).push(place);
    }
  }

  /** What nodes, from 0 on, the services after them, and clients, c0, c1, … from -1 down, are called. */
  nameOf(end) {
    return end < 0 ? `c${-1 - end}` : (this.services[end - this.nodes] ?? this.names?.[end] ?? `n${end}`);
  }

  arrives(message) {
    return this.fate[message] === "d";
  }

  /** Whether a partition dropped it, the network lost it, or its receiver was down. */
  isLost(message) {
    return "plm".includes(this.fate[message]);
  }

  /** Whether the reason for a message's loss holds at a moment: its link is cut, or its receiver is down. */
  isDoomedAt(message, time) {
    const [fate, dest] = [this.fate[message], this.dest[message]];
    if (fate === "p") return this.partitionAt(time)?.blocked[dest]?.includes(this.src[message]) ?? false;
    return fate === "m" ? this.outageAt(dest, time) !== undefined : fate === "l";
  }

  /** Whether it only sets a node up, which is not worth a picture. */
  isSetup(message) {
    return (this.src[message] < 0 || this.dest[message] < 0) && /^(init|topology)(_ok)?$/.test(this.type(message));
  }

  type(message) {
    return this.shapes[this.shape[message]].type;
  }

  field(message, name) {
    const place = this.shapes[this.shape[message]].open.indexOf(name);
    return place < 0 ? undefined : this.fields[this.open[message] + place];
  }

  /** The fields of a body, apart from its type and its IDs. */
  payload(message) {
    const { fields, open } = this.shapes[this.shape[message]];
    const names = fields.length ? open.filter((name) => name !== "msg_id" && name !== "in_reply_to") : [];
    return Object.fromEntries(names.map((name) => [name, this.field(message, name)]));
  }

  /** What the message says, as JSON. */
  body(message) {
    const { fields } = this.shapes[this.shape[message]];
    let open = this.open[message];
    if (!fields.length) return this.fields[open];
    const text = (value) =>
      value !== null && typeof value === "object" && "" in value ? value[""] : JSON.stringify(value);
    const parts = fields.map((field) => {
      const value = field.length > 1 ? field[1] : this.fields[open++];
      return `${JSON.stringify(field[0])}:${text(value)}`;
    });
    return `{${parts.join(",")}}`;
  }

  /** The value that a message carries to a node; undefined if it carries none or several. */
  onlyValue(message) {
    this.only ??= this.findOnlyValues();
    const place = this.only[message];
    return place < 0 ? undefined : this.values[place];
  }

  findOnlyValues() {
    const only = new Int32Array(this.count).fill(-1);
    const many = -2;
    this.copies.forEach((copies, place) => {
      for (const message of copies) only[message] = only[message] === -1 ? place : many;
    });
    return only;
  }

  /** The length of each node's queue at a moment, when `ended` messages have ended. */
  queuesAt(time, ended) {
    const lengths = Array(this.nodes).fill(0);
    for (const [message, since] of this.queued) {
      if (since <= time && (message >= ended || this.fate[message] === "u")) lengths[this.dest[message]] += 1;
    }
    return lengths;
  }

  /** The partition in force at a moment. */
  partitionAt(time) {
    return this.partitions.find((cut) => cut.from <= time && time < cut.until);
  }

  /** What a partition cuts, as the names of sender and receiver. */
  linksCutBy({ blocked }) {
    return blocked.flatMap((senders, to) => senders.map((from) => [this.nameOf(from), this.nameOf(to)]));
  }

  /** The outage of a node at a moment. If a node was destroyed while it was down, this is the destruction. */
  outageAt(node, time) {
    return this.outages.findLast((outage) => outage.node === node && outage.from <= time && time < outage.until);
  }

  /** `spare`, `joining`, `member` or `removed`. If the members never change, every node is a member. */
  standingAt(node, time) {
    const [, letters] = this.standings.findLast(([at]) => at / UNITS <= time) ?? this.standings[0] ?? [];
    return { s: "spare", j: "joining", r: "removed" }[letters?.[node]] ?? "member";
  }

  /** Whether a node that received a message at one moment has been killed by another. */
  isKilledSince(node, received, time) {
    return this.kills.some((kill) => kill.node === node && received <= kill.from && kill.from <= time);
  }

  /** How many messages have ended by a moment, or at that moment. */
  endedBy(time) {
    return countUpTo(this.ended, time);
  }

  /** The messages that end from one moment to another, including both. */
  endedBetween(from, to) {
    const first = this.endedBy(from - 1e-9);
    return Array.from({ length: this.endedBy(to) - first }, (_, offset) => first + offset);
  }

  /** The messages that a node or a service receives in an instant. */
  deliveriesAt(end, time) {
    return this.endedBetween(time, time).filter((message) => this.dest[message] === end && this.arrives(message));
  }

  /** The next message from number `start` on that was lost, among those that carry a value, if any. */
  nextLost(start, place) {
    const among = place === undefined || this.values.length === 1 ? undefined : this.copies[place];
    if (among) return among.find((message) => message >= start && this.isLost(message)) ?? -1;
    for (let message = start; message < this.count; message++) {
      if (this.isLost(message)) return message;
    }
    return -1;
  }
}
