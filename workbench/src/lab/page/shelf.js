// Keeping an experiment: as a file, a test or a link. Lists those that are saved, and how they end.

class Shelf {
  /** `lab` is the element that it belongs to. */
  constructor(lab) {
    this.lab = lab;
    this.name = make("input", { required: "", placeholder: "A name, such as late-copy", "aria-label": "Name" });
    const test = make("button", { id: "lab-test" }, "Make a test");
    const form = labForm(
      "lab-save replay-buttons",
      ({ submitter }) => this.report(this.save(submitter === test)),
      this.name, make("button", { id: "lab-save" }, "Save"), test,
      labButton("Copy link", () => this.report(this.copyLink()), { id: "lab-link" }),
    );
    this.status = make("p", { class: "lab-small", role: "status", id: "lab-kept" });
    this.saved = make("div", { class: "lab-saved" });
    this.scenario = make("pre", { id: "lab-scenario" });
    const file = make("details", {}, make("summary", {}, "As a scenario file"), this.scenario);
    this.root = make("section", { class: "lab-shelf" }, labTitle("Keep it"), form, this.status, this.saved, file);
  }

  /** Shows the saved experiments. */
  show({ saved = [], news }, isNewBuild) {
    if (isNewBuild) this.say(news ?? "");
    // This is called at every step of a sweep. Replacing a button while it is pressed would lose the click.
    if (JSON.stringify(saved) === this.listed) return;
    this.listed = JSON.stringify(saved);
    refill(this.saved, saved.map(({ name, experiment, verdict }) => {
      const open = () => (experiment ? this.lab.open(experiment, `Opened ${name}`) : this.say(verdict.points[0], true));
      return labButton([name, verdictBadge(verdict)], open, { "data-key": name, title: verdict.points[0] });
    }));
  }

  say(words, isProblem = false) {
    this.status.textContent = words;
    this.status.classList.toggle("lab-problem", isProblem);
  }

  report(doing) {
    doing.then((words) => this.say(words), ({ message }) => this.say(asSentence(message), true));
  }

  async save(asTest) {
    const { lab } = this;
    const words = await lab.post("save", { name: this.name.value, experiment: lab.experiment, as_test: asTest });
    await lab.refresh();
    return words;
  }

  async copyLink() {
    const link = new URL(location.pathname + (await packLink(this.lab.experiment)), location).href;
    try {
      await navigator.clipboard.writeText(link);
      if (this.lab.puzzle) return "Copied. The link opens this puzzle with your steps.";
      return "Copied. The link contains the steps, not your code: whoever opens it needs make lab running with a stage.";
    } catch {
      return `Copy this: ${link}`;
    }
  }
}
