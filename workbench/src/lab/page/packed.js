// The element <packed-lab>: a lab without a server, for the book. It knows the answer to some choices of faults.
//
// It holds a script of JSON with `steps` and their `run`; `faults`, the steps that can be added; and `answers`: for each
// choice the indexes of its faults, and the fields in which its run differs.

const PACKED_WELCOME = "Make a node miss the value forever. Click a message, a link or a node.";

/** Equal for two steps that do the same to the same message or links. */
const faultKey = ({ from, to, lost, links }) => (links ? links.map(String).sort().join(" ") : `${from} ${to} ${lost}`);

const isDrop = (step) => step.do === "message";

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
    this.weak = labButton("Show weak spots", () => this.toggleWeakSpots(), { "aria-pressed": false });
    this.board = new Board(this, [this.weak, labButton("Start over", () => this.begin())]);
    this.classList.add("lab", "replay-colours");
    this.append(this.board.verdict.banner, this.board.root);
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

  /** The same fault at the last recorded moment by which no more messages have arrived. */
  recorded(step) {
    const { trace } = this.plain;
    const isThen = ({ at }) => isDrop(step) || trace.endedBy(at) <= trace.endedBy(step.at);
    return this.faults.findLast((fault) => fault.do === step.do && faultKey(fault) === faultKey(step) && isThen(fault));
  }

  /** The answer with that fault added, if it is recorded. Otherwise the fault replaces those chosen so far. */
  answerTo(step) {
    const fault = this.recorded(step);
    const answerFor = (faults) =>
      this.answers.find(({ chosen }) => chosen.length === faults.size && chosen.every((one) => faults.has(one)));
    return fault && (answerFor(new Set([...this.chosen, fault])) ?? answerFor(new Set([fault])));
  }

  /** What to say about an answer, and what to try next. */
  reactTo({ chosen, run }) {
    if (!isBroken(run.verdict)) return "The value still reaches every node. Press Next to see how.";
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
    return [make("p", { class: "lab-small" }, "Here you can drop messages, or make one cut. For more, run make lab.")];
  }

  verdictOf(step) {
    return this.showsWeakSpots ? this.answerTo(step).run.verdict : undefined;
  }

  take(step) {
    const { board } = this;
    const answer = this.answerTo(step);
    const isReplacing = this.chosen.some((fault) => !answer.chosen.includes(fault));
    this.chosen = answer.chosen;
    board.show(answer.run);
    if (!isDrop(step)) board.clock.seek(answer.chosen[0].at);
    board.say(`${isReplacing ? "This replaces your earlier faults. " : ""}${this.reactTo(answer)}`);
  }
}

customElements.define("packed-lab", PackedLab);
