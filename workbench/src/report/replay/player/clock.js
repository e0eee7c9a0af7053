// The clock: what time it is in the run, and whether it goes on. Players may share one by its name.

const SPEEDS = [0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10];

/** A moment that is pointed at, in seconds, is this long: people write it down to the millisecond. */
const MOMENT = 0.00095;

/** The least time in which a run is played at first, in seconds. */
const SHORTEST_PLAY = 8;

/** The most messages in a second of the reader's time at first. */
const MOST_A_SECOND = 400;

/** Where motion is to be reduced, playing shows a still picture every so many seconds. */
const STILL_EVERY = 0.7;

/** Playing to a moment takes at most so many seconds of the reader's time. */
const LONGEST_APPROACH = 4;

/** A caption that is shown alone stays for at least so many seconds of the reader's time. */
const READING_TIME = 3;

const reducedMotion = window.matchMedia("(prefers-reduced-motion: reduce)");

class Clock extends EventTarget {
  static named = new Map();

  /** The clock of that name, or a new one without a name. */
  static get(name) {
    if (!name) return new Clock();
    if (!Clock.named.has(name)) Clock.named.set(name, new Clock());
    return Clock.named.get(name);
  }

  constructor() {
    super();
    this.from = Infinity;
    this.to = -Infinity;
    this.isPlaying = false;
    this.speed = undefined;
    /** The moments at which a caption replaces the one before, in order. */
    this.captionTimes = [];
    this.stopAt(0);
  }

  /** Adds a player of this trace. */
  join({ from, to, count }) {
    const isFirst = this.from === Infinity;
    this.from = Math.min(this.from, from);
    this.to = Math.max(this.to, to);
    if (isFirst) this.stopAt(this.from);
    // As fast as the run was; but slow enough for a short window to last, and for the messages of a
    // busy one to be told apart.
    const speed = Math.min(1, (to - from) / SHORTEST_PLAY, (MOST_A_SECOND * (to - from)) / count);
    const choice = SPEEDS.findLast((choice) => choice <= speed) ?? SPEEDS[0];
    this.speed = Math.min(this.speed ?? choice, choice);
    this.changed();
  }

  /** `still` is the time that a picture without motion shows; none while the run moves. */
  stopAt(time, from = time, to = time + MOMENT) {
    this.time = time;
    this.still = { from, to };
    this.delivery = undefined;
    this.isPreview = false;
  }

  /** Shows a moment as a still picture. Unless the reader goes to another moment first, playing starts at the beginning. */
  preview(time) {
    this.seek(time);
    this.isPreview = true;
  }

  /** Plays slowly enough for captions at these moments to be read, until the reader chooses a speed. */
  allowReading(times) {
    this.captionTimes = [...this.captionTimes, ...times].sort((one, other) => one - other);
  }

  /** Stops within an instant. `delivery` has a `trace`, how many of its messages have `ended`, and the last `message`. */
  stepTo(time, delivery) {
    this.pause();
    this.stopAt(this.within(time));
    this.delivery = delivery;
    this.changed();
  }

  /** Plays up to a moment, faster if it is far. Resolves to false if the clock is stopped before it gets there. */
  playTo(moment) {
    const time = this.within(moment);
    this.pause();
    if (time <= this.time || reducedMotion.matches) {
      this.seek(time);
      return Promise.resolve(true);
    }
    const haste = Math.max(this.secondsUntil(time) / LONGEST_APPROACH, 1);
    return new Promise((resolve) => {
      this.goal = { time, haste, resolve };
      this.play();
    });
  }

  /** How long playing takes to reach a moment. */
  secondsUntil(moment) {
    const [start, frame] = [this.time, 0.05];
    let passed = 0;
    for (; this.time < moment; passed += frame) this.time = this.after(frame);
    this.time = start;
    return passed;
  }

  /** The moment itself, or the end of the run that is nearest to it. */
  within(time) {
    return Math.min(Math.max(time, this.from), this.to);
  }

  /** Where a moment is on the strip, from 0 to 1. */
  shareOf(time) {
    return (time - this.from) / (this.to - this.from || 1);
  }

  /** The moment that is reached after so many seconds of playing. */
  after(passed) {
    const current = this.captionTimes.findLast((time) => time <= this.time);
    const next = this.captionTimes.find((time) => time > this.time);
    if (next === undefined) return this.time + passed * this.speed;
    const speed = current === undefined ? this.speed : Math.min(this.speed, (next - current) / READING_TIME);
    return Math.min(this.time + passed * speed, next);
  }

  /** Goes to a moment, and stops there. */
  seek(time) {
    this.pause();
    this.stopAt(this.within(time));
    this.changed();
  }

  setSpeed(speed) {
    this.speed = speed;
    this.captionTimes = [];
    this.changed();
  }

  toggle() {
    if (this.isPlaying) this.pause();
    else this.play();
  }

  play() {
    if (this.isPlaying) return;
    if (this.time >= this.to || this.isPreview) this.stopAt(this.from);
    this.isPlaying = true;
    this.delivery = undefined;
    this.last = undefined;
    this.frame = requestAnimationFrame((now) => this.tick(now));
    this.changed();
  }

  pause() {
    if (!this.isPlaying) return;
    this.isPlaying = false;
    cancelAnimationFrame(this.frame);
    this.goal?.resolve(this.time >= this.goal.time);
    this.goal = undefined;
    this.stopAt(this.within(Math.round(this.time * 1000) / 1000));
    this.changed();
  }

  tick(now) {
    if (!this.isPlaying) return;
    this.frame = requestAnimationFrame((next) => this.tick(next));
    const passed = (now - (this.last ?? now)) / 1000;
    if (reducedMotion.matches && passed < STILL_EVERY && this.last !== undefined) return;
    this.last = now;
    // A page that was hidden does not catch up.
    const before = this.time;
    const { time: end = this.to, haste = 1 } = this.goal ?? {};
    // In parts, because a subclass may change its pace along the way.
    const parts = Math.ceil(haste);
    for (let part = 0; part < parts; part++) this.time = this.after((Math.min(passed, 1) * haste) / parts);
    const time = Math.min(this.time, end);
    if (reducedMotion.matches) this.stopAt(time, before, time);
    else Object.assign(this, { time, still: undefined });
    if (time >= end) {
      this.pause();
      this.stopAt(end);
    }
    this.changed();
  }

  changed() {
    this.dispatchEvent(new Event("change"));
  }
}
