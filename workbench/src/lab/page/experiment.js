// Experiments: changes to them, their history, and links to them. See experiment.rs.
//
// An experiment never changes. Each edit makes a new one, so undo only has to keep the old ones.

const settingOf = ({ settings }, name) => new Map(settings).get(name);

const isSameWorkload = (one, other) => settingOf(one, "workload") === settingOf(other, "workload");

/** Without a value, the setting is left out. */
const withSetting = (experiment, name, value) => {
  const settings = new Map(experiment.settings).set(name, value?.toString());
  return { ...experiment, settings: [...settings].filter(([, text]) => text !== undefined) };
};

const withSteps = (experiment, steps) => ({ ...experiment, steps: steps.toSorted((one, other) => one.at - other.at) });

/**
 * A message has one step at most, and a moment has one change of members at most. A fault replaces an equal one, which
 * a second key press adds if it comes before the new run.
 */
const withStep = (experiment, step) => {
  const isSameChange = (other) => step.do === "reconfigure"
    ? other.do === step.do && other.at === step.at
    : step.do !== "ask" && isEqual(other, step);
  return withSteps(experiment, [...experiment.steps.filter((other) => !isSameMessage(other, step) && !isSameChange(other)), step]);
};

/** What the workbench does by itself after the main phase, as steps: it ends all faults. */
const recoveryOf = ({ trace, names, end }) => [
  ...trace.partitions.map(({ until }) => ({ at: until, do: "heal" })),
  ...trace.outages.map(({ until, kind, node }) =>
    ({ at: until, do: kind === "killed" ? "start" : "resume", nodes: [names[node]] })),
].filter(({ at }) => at >= end - 1 / UNITS && at < Infinity);

/**
 * The experiment of `run`, ready for a step at that moment. A step after the main phase makes that longer, which would
 * postpone a recovery that has been seen to happen. So the recovery becomes steps.
 */
const extendedTo = (experiment, run, at) => {
  if (at < run.end) return experiment;
  const open = withSetting(experiment, "final-read");
  const recovery = recoveryOf(run).filter((step) => step.at <= at);
  return withSteps(open, [...open.steps, ...recovery.map((step) => ({ ...step, recovery: true }))]);
};

/** Whether a puzzle offers a step. A step for a message would replace the puzzle's own step for that message. */
const puzzleAllows = (puzzle, step) =>
  (puzzle.allows?.(step) ?? true) && !puzzle.start.steps.some((fixed) => isSameMessage(fixed, step));

/** A puzzle's experiment with the player's steps added. */
const inPuzzle = ({ start }, steps) => withSteps(start, [...start.steps.map((step) => ({ ...step, fixed: true })), ...steps]);

/** Marks an experiment that comes from a puzzle's solution. Edits and links keep the mark. */
const asRevealed = (experiment) => ({ ...experiment, isUnscored: true, isRevealed: true });

/**
 * The experiment of a link, in a puzzle. A link can hold anything, such as an earlier version of the puzzle. If it has
 * another start, or steps that the puzzle doesn't allow, it runs as it is, but `isUnscored`.
 */
const linkedInPuzzle = (puzzle, linked) => {
  const startOf = ({ settings, steps }) => JSON.stringify([
    // A link with a late step may omit the first two, and an older link spells out the default of the third.
    settings.filter(([name, value]) => name !== "time-limit" && name !== "final-read" && !(name === "strict" && value === "true")),
    // The order of a step's keys means nothing.
    steps.filter((step) => step.fixed).map((step) => Object.keys(step).sort().map((key) => [key, step[key]])),
  ]);
  const own = linked.steps.filter((step) => !step.fixed);
  const isByTheRules = startOf(linked) === startOf(inPuzzle(puzzle, []))
    && own.every((step) => step.recovery || puzzleAllows(puzzle, step));
  if (!isByTheRules) return { ...linked, isUnscored: true };
  return linked.isRevealed ? asRevealed(inPuzzle(puzzle, own)) : inPuzzle(puzzle, own);
};

/** An experiment with those before it and those that were undone. */
class Edits {
  constructor(all = [], place = -1) {
    Object.assign(this, { all, place, experiment: all[place] });
  }

  add(experiment) {
    return new Edits([...this.all.slice(0, this.place + 1), experiment], this.place + 1);
  }

  /** One back, or one forward; nothing if there is none. */
  move(by) {
    return this.all[this.place + by] && new Edits(this.all, this.place + by);
  }
}

const LINK = "#lab=";

/** How many bytes a link may unpack to: as many as the server takes. */
const MOST_UNPACKED = 256 << 10;

const packLink = async (experiment) => {
  const packed = new Blob([JSON.stringify(experiment)]).stream().pipeThrough(new CompressionStream("deflate"));
  const bytes = new Uint8Array(await new Response(packed).arrayBuffer());
  const text = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return LINK + text.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
};

/** A link may list the latencies of second copies in a setting. This moves each latency into its message's step. */
const upgradeLink = (experiment) => {
  const latencies = JSON.parse(settingOf(experiment, "duplicate-latencies") ?? "[]");
  const steps = experiment.steps.map((step) => {
    const entry = latencies.find(([from, to, nth]) => step.duplicated && isSameMessage(step, { from, to, nth }));
    return entry ? { ...step, duplicate_latency: entry[3] } : step;
  });
  return withSteps(withSetting(experiment, "duplicate-latencies"), steps);
};

/** Throws if the link is damaged or too large. The server checks the rest. */
const unpackLink = async (hash) => {
  const text = atob(hash.slice(LINK.length).replaceAll("-", "+").replaceAll("_", "/"));
  let room = MOST_UNPACKED;
  const limit = new TransformStream({
    transform: (bytes, out) => ((room -= bytes.length) < 0 ? out.error(new RangeError()) : out.enqueue(bytes)),
  });
  const packed = new Blob([Uint8Array.from(text, (letter) => letter.charCodeAt(0))]).stream();
  const experiment = await new Response(packed.pipeThrough(new DecompressionStream("deflate")).pipeThrough(limit)).json();
  return upgradeLink(experiment);
};
