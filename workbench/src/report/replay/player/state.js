// What a player shows: a moment of the run, as it moves or standing still.

/** A message that is drawn: how far it has come, from 0 to 1, and whether all its way is drawn. */
const flight = (message, progress, isWhole) => ({ message, progress, isWhole });

/** Whether a node has a value. If it was killed after it was told, that depends on its disk, which no trace shows. */
const UNTOLD = 0, TOLD = 1, DOUBTFUL = 2;

class State {
  constructor(trace) {
    this.trace = trace;
    /** By node and value: whether it has it. */
    this.known = new Uint8Array(trace.nodes * trace.values.length);
    /** What nodes learned, as numbers in `trace.learned`, and the messages that taught it. */
    this.inOrder = trace.learned.map((_, lesson) => lesson);
    this.teachers = trace.learned.map(({ message }) => message);
    /** The messages as they really were under way. */
    this.real = new Schedule(trace, 0);
    /** Changes with what is known, so that it is drawn again then alone. */
    this.version = 0;
    this.placeOf = new Map(trace.values.map((value, place) => [value, place]));
  }

  has(node, place) {
    return this.known[node * this.trace.values.length + place];
  }

  knows(node, place) {
    return this.has(node, place) === TOLD;
  }

  /** Goes to a moment by which `ended` messages have ended, and draws none yet. */
  reset(time, ended) {
    const { trace } = this;
    const outages = Array.from({ length: trace.nodes }, (_, node) => trace.outageAt(node, time));
    Object.assign(this, { time, ended, outages, partition: trace.partitionAt(time), flights: [] });
  }

  /** The run moves: messages slide, and a value is known when its message is seen to arrive. */
  move(time, schedule) {
    const { trace } = this;
    this.reset(time, trace.endedBy(time));
    schedule.visit(time, (message) => {
      const way = schedule.finish[message] - schedule.begin[message];
      const progress = Math.min((time - schedule.begin[message]) / way, 1);
      // What has arrived is gone; what was lost leaves a cross behind.
      if (progress < 1 || !trace.arrives(message)) this.flights.push(flight(message, progress, false));
    });
    this.learn(schedule.lessons, countUpTo(schedule.lessonTimes, time));
  }

  /** The run is stopped, and shows in full what ended from one moment to another. */
  stopAt(from, to) {
    const { trace } = this;
    this.show(to, trace.endedBy(to));
    for (let message = trace.endedBy(from - 1e-9); message < this.ended; message++) {
      this.flights.push(flight(message, 1, true));
    }
  }

  /** The run is stopped just after one message has ended. */
  stopAfter(message) {
    this.show(this.trace.ended[message], message + 1);
    this.flights.push(flight(message, 1, true));
  }

  /** As it was when `ended` messages had ended, with those that were under way. */
  show(time, ended) {
    const { trace } = this;
    this.reset(time, ended);
    this.real.visit(time, (message) => {
      const way = trace.ended[message] - trace.sent[message];
      if (message < ended || way <= 0) return;
      this.flights.push(flight(message, (time - trace.sent[message]) / way, false));
    });
    this.learn(this.inOrder, countUpTo(this.teachers, ended - 1));
  }

  /** The first `count` of these lessons have been learned. */
  learn(lessons, count) {
    const { trace, known, time } = this;
    const changes = trace.outages.reduce((sum, { from, until }) => sum + (from <= time) + (until <= time), 0);
    if (this.lessons === lessons && this.count === count && this.changes === changes) return;
    Object.assign(this, { lessons, count, changes });
    const since = (node, told) => (trace.isKilledSince(node, told, time) ? DOUBTFUL : TOLD);
    const width = trace.values.length;
    known.fill(UNTOLD);
    trace.told.forEach((told, node) => {
      for (const value of told) known[node * width + this.placeOf.get(value)] = since(node, -Infinity);
    });
    for (let lesson = 0; lesson < count; lesson++) {
      const { message, node, place } = trace.learned[lessons[lesson]];
      if (this.outages[node] && trace.handledAt(message) > Math.max(time, trace.ended[message])) continue;
      known[node * width + place] = since(node, trace.ended[message]);
    }
    this.version += 1;
  }
}
