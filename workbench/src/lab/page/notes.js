// What to keep in mind about a broken promise: the lab can do more to a stage than its challenge does.

/**
 * The fault of a step in words, unless it is among the challenge's `faults`. Partitions drop messages between nodes.
 * @type {(step: object, names: string[], faults: string[]) => string | undefined}
 */
const faultBeyond = (step, names, faults) => {
  const unless = (fault, words) => (faults.includes(fault) ? undefined : words);
  if (step.off || faults.includes("any")) return undefined;
  if (step.do === "cut" || step.do === "partition") return unless("partition", "partitions");
  if (step.do === "kill" || step.do === "pause") return unless(step.do, `${step.do}s`);
  if (step.do === "hold") return unless("partition", "held links");
  if (step.do === "clock") return unless("clock", "clock faults");
  if (step.duplicated && !faults.includes("duplicate")) return "duplicated messages";
  if ((!step.lost && step.latency !== HELD) || faults.includes("loss")) return undefined;
  const isBetweenNodes = names.includes(step.from) && names.includes(step.to);
  return isBetweenNodes ? unless("partition", "lost messages") : "lost messages to or from services";
};

/**
 * The faults beyond the challenge, in words, if the run fails only because of them. To find out, it runs again without them.
 * @type {(lab: ClusterLab, experiment: object, run: LabRun) => Promise<string[]>}
 */
const neededFaultsBeyond = async (lab, experiment, run) => {
  if (lab.puzzle || run.verdict.kind !== "invalid") return [];
  const beyond = (step) => faultBeyond(step, run.names, lab.state.faults);
  const words = [...new Set(experiment.steps.map(beyond).filter(Boolean))];
  // Without its last step, the run might be shorter, and so would the other faults.
  const whole = withSetting(experiment, "time-limit", run.end);
  const passesWithout = async (faults) => {
    const steps = experiment.steps.filter((step) => !faults.includes(beyond(step)));
    const verdict = await lab.post("ask", { judge: withSteps(whole, steps) }).catch(() => undefined);
    return verdict?.kind === "valid";
  };
  if (!words.length || await passesWithout(words)) return words;
  if (words.length === 1) return [];
  // One fault can hide another failure, which appears when they are all removed.
  const needed = [];
  for (const fault of words) {
    if (await passesWithout([fault])) needed.push(fault);
  }
  return needed;
};

/**
 * A Kafka client polls only the keys that were assigned to it, and a step doesn't choose its client.
 * @type {(run: LabRun) => string[]}
 */
const notesOnEmptyPolls = ({ trace, messages, steps }) => {
  const isStep = (message) => steps.some(({ op, at }) => op === "poll" && Math.abs(at - trace.sent[message]) < MOMENT);
  const isEmptyPoll = (message) => trace.src[message] < 0 && trace.type(message) === "poll"
    && isEqual(trace.field(message, "offsets"), {});
  const poll = messages.find((message) => isEmptyPoll(message) && isStep(message));
  if (poll === undefined) return [];
  return [`The poll at ${seconds(trace.sent[poll])} asked for no key, because none was assigned to its client. `
    + "If a client is still waiting or has timed out, another one takes its place. Assign a key just before the poll."];
};

/**
 * Sentences for a run with that latency.
 * @type {(run: LabRun, latency: number) => string[]}
 */
const notesOn = (run, latency) => [...notesOnVerdict(run, latency), ...notesOnEmptyPolls(run)];

/** @type {(run: LabRun, latency: number) => string[]} */
const notesOnVerdict = (run, latency) => {
  const isDown = ({ node, at }) => run.trace.outageAt(run.names.indexOf(node), at);
  if (run.verdict.kind !== "valid" && run.replies.length && run.replies.every(isDown)) {
    return ["Every request went to a node that was down, so there is nothing to check. Send one to a running node."];
  }
  if (run.verdict.kind !== "invalid") return [];
  const beyond = run.faultsBeyond;
  if (beyond.length) return [`This goes beyond the stage's challenge, which has no ${beyond.join(" or ")}.`];
  const isSlow = latency > 0 && !run.panics?.length && run.replies.some((reply) => reply.has_failed);
  return isSlow ? [`A round trip takes ${2 * latency} ms here. If your timeouts are shorter, choose a lower latency.`] : [];
};
