// The promise, whether the run keeps it, and why not.

const VERDICTS = {
  valid: { sign: "✓", words: "Guarantee holds" },
  invalid: { sign: "✗", words: "Guarantee broken" },
  unknown: { sign: "?", words: "Undecided" },
  none: { sign: "!", words: "No verdict" },
};

const isBroken = (verdict) => verdict?.kind === "invalid";

const verdictBadge = ({ kind }) => make("b", { class: `lab-is-${kind}` }, `${VERDICTS[kind].sign} ${VERDICTS[kind].words}`);

class VerdictView {
  /** `look` is given a moment to go to, and perhaps a value to follow. */
  constructor(look) {
    this.look = look;
    this.banner = make("div", { class: "lab-banner", tabindex: -1 });
    this.why = make("div", { class: "lab-why", tabindex: -1, hidden: "" });
  }

  /** `notes` are sentences that go below the explanation. */
  show({ promise, verdict, trace, violationAt, why = [], panics = [], caveats = [], protocol_violations = [] }, notes = []) {
    const { kind, points: [headline, ...points], details } = verdict;
    const sentence = (words) => asSentence(inLabNotation(words, trace));
    const guarantee = make("p", { class: "lab-guarantee" }, make("b", {}, "Guarantee: "), promise);
    const when = violationAt === undefined ? "" : unbroken("at ", this.moment(violationAt));
    this.banner.dataset.verdict = kind;
    refill(this.banner, [
      make("p", { class: "lab-verdict" }, verdictBadge(verdict), " ", when,
        kind === "valid" ? unbroken("Can you break it?") : make("span", { class: "lab-headline" }, sentence(headline))),
      promise ? guarantee : "",
    ]);
    const [first = [], ...others] = why.map((reason) => this.explain(reason, trace));
    const summary = make("summary", {}, counted(others.length, "more finding"));
    this.why.replaceChildren(
      ...(why.length ? panics : []).map((words) => make("p", {}, words)),
      ...first,
      ...(others.length ? [make("details", {}, summary, ...others.flat())] : []),
      ...(details ? [make("pre", {}, details)] : []),
      ...[...(why.length ? [] : points), ...caveats].map((words) => make("p", {}, sentence(words))),
      ...protocol_violations.map((words) => make("p", {}, words)),
      ...notes.map((words) => make("p", { class: "lab-small" }, words)),
    );
    this.why.hidden = !this.why.firstChild;
  }

  /** Shows no verdict yet, but a button that goes to the moment `at`. */
  withhold(at) {
    const skip = labButton("Skip", () => this.look(at), { id: "lab-skip", title: "Escape", "data-key": "skip" });
    this.banner.dataset.verdict = "pending";
    refill(this.banner, [make("div", { class: "lab-row" }, make("b", {}, "Watch what happens …"), skip)]);
    this.why.hidden = true;
  }

  clear() {
    this.banner.replaceChildren();
    delete this.banner.dataset.verdict;
    this.why.hidden = true;
  }

  moment(at, value) {
    return labButton(seconds(at), () => this.look(at, value), { class: "lab-moment", title: "Go there" });
  }

  /** Each moment that a line names leads there. */
  explain({ heading, lines, grid, value }, trace) {
    const text = (words) => words.split(/(?<=partition )([^;,|]+ \| [^;,]+)/).map((part, at) => (at % 2 ? unbroken(part) : part));
    const line = (words) => make("li", {}, ...inLabNotation(words, trace)
      .split(/(\d+\.\d{3} s)\b/).flatMap((part, at) => (at % 2 ? this.moment(parseFloat(part), value) : text(part))));
    return [labTitle(heading), make("ul", {}, ...lines.map(line)), ...(grid ? [make("pre", {}, grid)] : [])];
  }
}
