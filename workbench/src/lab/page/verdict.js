// The promise, whether the run keeps it, and why not.

const VERDICTS = {
  valid: { sign: "✓", words: "Guarantee holds" },
  invalid: { sign: "✗", words: "Guarantee broken" },
  unknown: { sign: "?", words: "Undecided" },
  none: { sign: "!", words: "No verdict" },
};

const isBroken = (verdict) => verdict?.kind === "invalid" || verdict?.kind === "none";

const verdictBadge = ({ kind }) => make("b", { class: `lab-is-${kind}` }, `${VERDICTS[kind].sign} ${VERDICTS[kind].words}`);

class VerdictView {
  /** `look` is given a moment to go to, and perhaps a value to follow. */
  constructor(look) {
    this.look = look;
    this.banner = make("div", { class: "lab-banner" });
    this.why = make("div", { class: "lab-why", tabindex: -1, hidden: "" });
  }

  /** `notes` are sentences that go below the explanation. */
  show({ promise, verdict, why = [], caveats = [] }, notes = []) {
    const { kind, points: [headline, ...points], details } = verdict;
    const small = (words) => make("p", { class: "lab-small" }, words);
    this.banner.dataset.verdict = kind;
    this.banner.replaceChildren(
      promise ? make("p", {}, make("b", {}, "Guarantee: "), promise) : "",
      make("p", { class: "lab-verdict" }, verdictBadge(verdict), kind === "valid" ? " Can you break it? " : " ",
        make("span", {}, asSentence(headline))),
    );
    this.why.replaceChildren(
      ...why.flatMap((reason) => this.explain(reason)),
      ...(details ? [make("pre", {}, details)] : []),
      ...[...(why.length ? [] : points), ...caveats].map((words) => make("p", {}, asSentence(words))),
      ...notes.map(small),
    );
    this.why.hidden = !this.why.firstChild;
  }

  clear() {
    this.banner.replaceChildren();
    delete this.banner.dataset.verdict;
    this.why.hidden = true;
  }

  /** Each moment that a line names leads there. */
  explain({ heading, lines, grid, value }) {
    const moment = (words) => labButton(words, () => this.look(parseFloat(words), value), { class: "lab-moment" });
    const line = (words) => make("li", {}, ...words.replaceAll(" -> ", " → ")
      .split(/(\d+\.\d{3} s)\b/).map((part, at) => (at % 2 ? moment(part) : part)));
    return [labTitle(heading), make("ul", {}, ...lines.map(line)), ...(grid ? [make("pre", {}, grid)] : [])];
  }
}
