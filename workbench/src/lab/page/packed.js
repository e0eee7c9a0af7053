// The element <packed-lab>: a lab without a server, for the book. It knows the answer to some choices of faults.
//
// It holds a script of JSON with `steps` and their `run`; `faults`, the steps that can be added; and `answers`: for each
// choice the indexes of its faults, and the fields in which its run differs. A fault drops one message or cuts one link.
// Cutting off a node cuts each of its links.

const PACKED_WELCOME = "Make a node miss the value forever. Click a message, a link or a node.";

const isDrop = (step) => step.do === "message";

/** Whether a step drops the message of a recorded fault, or cuts its link in both directions. */
const includesFault = (step, fault) => step.do === fault.do && (isDrop(fault)
  ? step.lost && isSameMessage(step, fault)
  : fault.links.every((link) => step.links.map(String).includes(String(link))));

class PackedLab extends HTMLElement {
  connectedCallback() {
    if (this.board) return;
    const { steps, run, faults, answers } = JSON.parse(this.querySelector("script").textContent);
    this.plain = new LabRun(run, steps);
    this.faults = faults;
    this.answers = answers.map(([indexes, changes]) => {
      const chosen = indexes.map((index) => faults[index]);
      return { chosen, run: new LabRun({ ...run, ...changes, trace: { ...run.trace, ...changes.trace } }, [...steps, ...chosen]) };
    });
    const breaking = this.answers.filter(({ chosen, run }) => chosen.every(isDrop) && isBroken(run.verdict));
    this.par = Math.min(...breaking.map(({ chosen }) => chosen.length));
    this.weak = labButton("Weak spots", () => this.toggleWeakSpots(), { "aria-pressed": false });
    this.board = new Board(this, [this.weak, labButton("Start over", () => this.begin())]);
    this.classList.add("lab", "replay-colours");
    this.append(this.board.root);
    this.addEventListener("keydown", (event) => this.board.onKey(event, { w: () => this.toggleWeakSpots() }));
    this.begin();
  }

  begin() {
    this.chosen = [];
    this.board.show(this.plain);
    this.board.clock.seek(this.plain.stopFor(0));
    this.board.say(PACKED_WELCOME);
  }

  toggleWeakSpots() {
    this.weak.ariaPressed = this.showsWeakSpots = !this.showsWeakSpots;
    this.board.repaint();
  }

  /** The faults that a step adds, each at the last recorded moment by which no more messages have arrived. */
  recorded(step) {
    const { trace } = this.plain;
    const isThen = ({ at }) => isDrop(step) || trace.endedBy(at) <= trace.endedBy(step.at);
    const faults = this.faults.filter((fault) => includesFault(step, fault) && isThen(fault));
    return faults.filter(({ at }) => at === faults.at(-1).at);
  }

  /** The answer with that step added, if it is recorded. Otherwise the step replaces the faults chosen so far. */
  answerTo(step) {
    const faults = this.recorded(step);
    // Of two cuts of one link, the earlier one counts.
    const all = [...this.chosen, ...faults].sort((one, other) => one.at - other.at);
    const merged = all.filter((fault) => all.find((first) => includesFault(first, fault)) === fault);
    const answerFor = (some) => this.answers.find(({ chosen }) => chosen.length === new Set(some).size && chosen.every((one) => some.includes(one)));
    return faults.length ? answerFor(merged) ?? answerFor(faults) : undefined;
  }

  /** Whether no cut can matter any more: all nodes have the value, or no copy is left to stop. */
  get isTooLate() {
    const { run, currentState: state } = this.board;
    return this.board.hasValueSpread || run.messages.every((message) => run.nth[message] === 0 || message < state.ended);
  }

  /** What to say about an answer, and what to try next. */
  reactTo({ chosen, run }) {
    if (!isBroken(run.verdict)) return "The value still reaches every node. Press Next to see how, or add another fault.";
    if (!chosen.every(isDrop)) return "You broke it! Now start over, and do it by only dropping messages.";
    const broke = `You broke it with ${chosen.length} dropped messages`;
    return chosen.length > this.par ? `${broke}. Par is ${this.par}: start over?` : `${broke}, which is par!`;
  }

  // What the board asks of its host.

  offers(target) {
    const { run, moment } = this.board;
    return offersFor(target, run, moment).filter(({ step }) => this.answerTo(step));
  }

  extras() {
    return [];
  }

  verdictOf(step) {
    return this.showsWeakSpots && (isDrop(step) || !this.isTooLate) ? this.answerTo(step).run.verdict : undefined;
  }

  async take(step) {
    const { board } = this;
    if (!isDrop(step) && this.isTooLate) {
      board.say(TOO_LATE);
      return board.offerReturn(this.plain.stopFor(0));
    }
    const answer = this.answerTo(step);
    const isKept = (fault) => answer.chosen.some((other) => includesFault(other, fault));
    const replaced = this.chosen.every(isKept) ? "" : "This replaces your earlier faults. ";
    this.chosen = answer.chosen;
    board.show(answer.run);
    if (isBroken(answer.run.verdict)) {
      board.say(replaced);
      await board.playToViolation();
    }
    board.say(replaced + this.reactTo(answer));
  }
}

customElements.define("packed-lab", PackedLab);
