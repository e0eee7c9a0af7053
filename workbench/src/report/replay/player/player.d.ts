// What the type-checked scripts of the player use from the unchecked ones.

type Json = null | boolean | number | string | Json[] | { [name: string]: Json };

interface Point {
  x: number;
  y: number;
}

/** A rectangle, by its top left corner. */
interface Box extends Point {
  width: number;
  height: number;
}

/** One kind of state of one node or service. Each change is a time in seconds and the value from then on. */
interface Track {
  of: number;
  kind: string;
  changes: [number, Json][];
  /** For each change, the message that the node had just read. */
  after?: number[];
}

/** See trace.js. */
interface PlayerTrace {
  nodes: number;
  services: string[];
  count: number;
  from: number;
  to: number;
  src: Int32Array;
  dest: Int32Array;
  /** By message: the request that it replies to, or -1. */
  request: Int32Array;
  states: Track[];
  kills: { node: number; from: number; until: number }[];
  values: number[];
  told: Set<number>[];
  learned: { message: number; node: number; place: number }[];
  handledAt(message: number): number;
  sent: Float64Array;
  ended: Float64Array;
  arrives(message: number): boolean;
  nameOf(end: number): string;
  type(message: number): string;
  payload(message: number): { [name: string]: Json };
  isSetup(message: number): boolean;
  body(message: number): string;
  endedBy(time: number): number;
  endedBetween(from: number, to: number): number[];
  deliveriesAt(end: number, time: number): number[];
  violation?: Violation;
}

/** See state.js. */
interface PlayerState {
  time: number;
  /** How many messages have ended. */
  ended: number;
  outages: ({ kind: string; destroyed?: boolean } | undefined)[];
  /** Whether a step has led here, and the message that has just ended if so. */
  isStep: boolean;
  delivery?: number;
  /** The trace's violation, once it is complete. */
  violation?: Violation;
  /** Whether a node has the value at that place of the trace's `values`. */
  knows(node: number, place: number): boolean;
}

/** Where a step has stopped. */
interface StepStop {
  trace: PlayerTrace;
  ended: number;
  message?: number;
}

/** See clock.js. */
interface PlayerClock {
  time: number;
  still?: { from: number; to: number };
  delivery?: StepStop;
  stepTo(time: number, delivery: StepStop): void;
}

declare function make(tag: string, attributes?: object, ...children: (Node | string)[]): HTMLElement;
declare function button(picture: string, label: string, keys: string): HTMLElement;
declare function describeMessage(trace: PlayerTrace, message: number): string;
declare function seconds(time: number): string;
declare function listed(names: string[]): string;
declare function counted(count: number, thing: string): string;
declare function countUpTo(numbers: ArrayLike<number>, limit: number): number;
