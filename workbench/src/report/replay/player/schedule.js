// Which messages are under way at a time, without looking at all of them.

/** Messages are looked through by so many at a time. */
const BLOCK = 64;

class Schedule {
  constructor(trace) {
    this.trace = trace;
    /** By block, when the first of its messages was sent. */
    this.first = [];
    trace.sent.forEach((sent, message) => {
      const block = Math.floor(message / BLOCK);
      this.first[block] = Math.min(this.first[block] ?? Infinity, sent);
    });
  }

  /** Calls `visit` with each message, from number `start` on, that has been sent by a moment. */
  visit(start, time, visit) {
    const { sent, count } = this.trace;
    for (let block = Math.floor(start / BLOCK); block < this.first.length; block++) {
      if (this.first[block] > time) continue;
      const end = Math.min((block + 1) * BLOCK, count);
      for (let message = Math.max(block * BLOCK, start); message < end; message++) {
        if (sent[message] <= time) visit(message);
      }
    }
  }
}
