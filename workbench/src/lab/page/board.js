// The board: a run that can be clicked, with its verdict. The lab of `make watch` and that of the book share it.
//
// Its host has `offers(target)`; `extras(target)`, more for a target's menu; `take(step)`; and `verdictOf(step)`,
// which gives nothing unless weak spots are to be shown.
//
// A move that breaks the guarantee is not announced at once. The board plays to the violation, and withholds the verdict
// until the clock gets there, whether by playing, by stepping or by Skip.

const TOO_LATE = "Too late: the value has already spread.";

/** The range of the picture's height, however low or high the window is. */
const MIN_PICTURE_HEIGHT = 280, MAX_PICTURE_HEIGHT = 540;

/** The space above the picture, as in lab.css. */
const BOARD_PADDING = 8;

/** The height of a book's menu bar, which stays at the top of the window. */
const MENU_BAR_HEIGHT = 56;

class Board {
  /** `tools` are the host's buttons, and `sections` its parts of the side column. */
  constructor(host, tools, ...sections) {
    this.host = host;
    this.clock = new LabClock();
    this.timeline = new Timeline(this.clock);
    this.picture = new Picture(this.clock);
    this.before = new Picture(this.clock);
    this.targets = new Targets(this.picture, (target, event) => this.choose(target, event));
    this.menu = new Menu((step) => this.take(step));
    this.picture.stage.append(this.menu.root);
    this.verdict = new VerdictView((time, value) => this.look(time, value));
    this.status = make("p", { class: "lab-status", role: "status" });
    [this.replies, this.repliesBefore] = [0, 1].map(() => new Replies((time) => this.clock.seek(time)));
    this.inspector = new Inspector();
    /** For what the host has to say about the verdict, next to the explanation. */
    this.outcome = make("div", { class: "lab-outcome" });
    this.before.root.classList.add("lab-before");
    this.side = make(
      "div",
      { class: "lab-side" },
      make("div", { class: "replay-buttons lab-tools" }, ...tools),
      this.verdict.banner,
      this.status,
      this.outcome,
      this.verdict.why,
      this.picture.facts,
      make("div", { class: "lab-inspector" }, this.inspector.root),
      ...sections,
      this.replies.root,
      make("div", { class: "lab-earlier lab-before" }, labTitle("Before the last change"), this.before.facts, this.repliesBefore.root),
    );
    const main = make("div", { class: "lab-main" }, this.picture.root, this.before.root, this.timeline.root);
    this.root = make("div", { class: "lab-board replay-player lab-empty" }, main, this.side);
    this.listen();
  }

  listen() {
    const { clock } = this;
    clock.addEventListener("change", () => {
      // A moving picture is a little late, so that every message is seen. What can be clicked must be exact.
      if (!clock.isPlaying && !clock.delivery && clock.still?.from !== clock.time) clock.stopAt(toMillisecond(clock.time));
      if (this.picture.followed !== undefined) this.picture.follow(undefined);
      this.menu.close();
      this.repaint();
      if (this.onViolation && clock.time + MOMENT >= this.run.violationAt) this.reveal();
    });
    const recolour = () => {
      this.palette = undefined;
      this.repaint();
    };
    new ResizeObserver(() => this.repaint()).observe(this.picture.stage);
    new ResizeObserver(() => this.repaint()).observe(document.body);
    window.addEventListener("resize", () => this.repaint());
    new MutationObserver(recolour).observe(document.documentElement, { attributes: true });
    window.matchMedia("(prefers-color-scheme: dark)").addEventListener("change", recolour);
  }

  /** Shows a run at the moment that is shown now, next to an `earlier` one if that is given. */
  show(run, { earlier, notes } = {}) {
    const isOther = run !== this.run;
    const wasAtViolation = this.isWithholding || Math.abs(this.clock.time - this.run?.violationAt) < MOMENT;
    if (isOther) this.onViolation = undefined;
    Object.assign(this, { run, earlier, notes });
    this.root.classList.remove("lab-empty");
    this.root.classList.toggle("lab-comparing", earlier !== undefined);
    if (earlier) {
      this.compare(this.picture, "Now", run, earlier);
      this.compare(this.before, "Before", earlier, run);
      this.repliesBefore.show(earlier);
    } else this.picture.show(run);
    this.replies.show(run);
    this.clock.fit(earlier ? [run, earlier] : [run]);
    this.timeline.show(run, this.picture.cards.tracks);
    this.inspector.show(run.trace, this.picture.cards.tracks);
    if (!this.isWithholding) this.verdict.show(run, notes);
    // After an undo, the player wants to try something else at the moment of the move.
    if (isOther && wasAtViolation && !isBroken(run.verdict)) this.clock.seek(this.movedAt ?? this.clock.time);
  }

  get isWithholding() {
    return this.onViolation !== undefined;
  }

  /** Plays to the violation, and shows the verdict there. Never resolves if another run is shown first. */
  playToViolation(movedAt = this.clock.time) {
    const { clock, run: { violationAt } } = this;
    this.movedAt = movedAt;
    if (violationAt === undefined) return Promise.resolve();
    return new Promise((resolve) => {
      this.onViolation = resolve;
      this.verdict.withhold(violationAt);
      if (clock.time < violationAt) clock.playTo(violationAt);
      else clock.seek(violationAt);
    });
  }

  reveal() {
    const { clock, onViolation, run } = this;
    this.onViolation = undefined;
    if (clock.isPlaying) clock.seek(run.violationAt);
    this.verdict.show(run, this.notes);
    onViolation();
  }

  /** Adds a button to the status that leads back to an earlier moment. */
  offerReturn(time = this.movedAt) {
    const back = labButton(`Back to ${seconds(time)}`, () => this.clock.seek(time), { id: "lab-return", class: "lab-moment" });
    if (time < this.clock.time) this.status.append(" ", back);
  }

  /** The state at the clock's time. The picture only catches up in the next frame, and a key may be pressed before that. */
  get currentState() {
    this.picture.state.follow(this.clock);
    return this.picture.state;
  }

  /** Whether the run broadcasts a single value, and every node has it by now. */
  get hasValueSpread() {
    const { run, currentState: state } = this;
    return run.trace.values.length === 1 && run.names.every((_, node) => state.knows(node, 0));
  }

  /** Shows no run and no verdict. */
  clear() {
    this.run = this.onViolation = undefined;
    this.root.classList.add("lab-empty");
    this.verdict.clear();
  }

  /** Shows why there is no run. */
  showFailure(error, kind = "none") {
    const [headline, ...details] = error.trim().split("\n");
    const verdict = { kind, points: [headline], details: details.join("\n").trim() };
    this.onViolation = undefined;
    this.root.classList.add("lab-empty");
    this.verdict.show({ promise: "", verdict });
  }

  compare(picture, title, run, other) {
    const message = run.firstDifference(other);
    const go = () => this.clock.seek(run.trace.ended[message]);
    const difference = message === undefined
      ? ["All its messages also occur in the other run."]
      : [labButton("First difference", go, { class: "lab-moment" }), ` at ${describeMessage(run.trace, message)}.`];
    picture.show(run, [make("b", {}, `${title}: `), verdictBadge(run.verdict), make("br"), ...difference], message);
  }

  /** Says what has happened, or what to try. */
  say(words, isProblem = false) {
    this.status.textContent = words;
    this.status.classList.toggle("lab-problem", isProblem);
  }

  /** The moment of a step that is added now. */
  get moment() {
    return this.run.momentAt(this.clock.time);
  }

  look(time, value) {
    this.clock.seek(time);
    this.picture.follow(this.picture.state.placeOf.get(value));
    this.picture.stage.scrollIntoView({ block: "nearest" });
  }

  /** The host's offers, with those marked that are known to break the promise. */
  offers(target) {
    return this.host.offers(target).map((offer) => ({ ...offer, isWeak: isBroken(this.host.verdictOf(offer.step)) }));
  }

  /** Inspects what is clicked, and opens its menu if anything can be done to it. A click on a moving picture stops it. */
  choose(clicked, event) {
    this.clock.pause();
    this.menu.close();
    this.paint();
    const target = this.targets.all.find(({ key }) => key === clicked?.key);
    const node = target ? target.node : this.picture.cards.at(event);
    if (node !== undefined) this.inspector.select({ node });
    if (target?.kind === "message") this.inspector.select({ message: target.message });
    const [offers, extras] = target ? [this.offers(target), this.host.extras(target)] : [[], []];
    if (offers.length || extras.length) {
      this.menu.open({ ...target, area: this.areaOf(target) }, this.targets.buttons.get(target.key), offers, extras);
    } else if (target || node !== undefined) {
      this.paint();
      this.inspector.root.scrollIntoView({ block: "nearest" });
    }
  }

  /** The part of the picture that a target's menu must not cover: the target, and the ends of a link or a message. */
  areaOf(target) {
    const { ring, run: { trace } } = this.picture;
    const ends = target.kind === "message" ? [trace.src, trace.dest].map((end) => ring.placeOf(end[target.message])) : target.line;
    const points = [target, ...(ends ?? [])];
    const [xs, ys] = [points.map(({ x }) => x), points.map(({ y }) => y)];
    const margin = ring.radius + 16;
    return { left: Math.min(...xs) - margin, right: Math.max(...xs) + margin, bottom: Math.max(...ys) + margin };
  }

  take(step) {
    // The click that opened the menu also opened the inspector, which would now push the experiment out of view.
    if (this.menu.target && this.menu.target.kind !== "link") this.inspector.select(undefined);
    this.menu.close();
    this.host.take(step);
  }

  /** Handles a key. `more` are the host's actions, by key. A book would turn its pages by some of these. */
  onKey(event, more) {
    if (isTyping(event) || event.ctrlKey || event.metaKey || event.altKey || !this.run) return;
    const { clock, timeline: { stepper } } = this;
    const key = event.key.toLowerCase();
    const target = this.menu.target ?? this.targets.of(event.target);
    const offer = target && this.host.offers(target).find((one) => one.key === key);
    const isPressed = event.target.matches("button, summary, [type=checkbox]") && !this.targets.of(event.target);
    const action = offer ? () => this.take(offer.step) : {
      " ": isPressed ? undefined : () => clock.toggle(),
      arrowleft: () => clock.step(-1),
      arrowright: () => clock.step(1),
      home: () => clock.seek(clock.from),
      end: () => clock.seek(clock.to),
      ",": () => stepper.delivery(-1),
      ".": () => stepper.delivery(1),
      "[": () => stepper.change(-1),
      "]": () => stepper.change(1),
      escape: this.isWithholding ? () => clock.seek(this.run.violationAt) : undefined,
      ...more,
    }[key];
    if (!action) return;
    event.preventDefault();
    event.stopPropagation();
    action();
  }

  repaint() {
    this.queued ??= requestAnimationFrame(() => this.paint());
  }

  /** Limits the picture's height, so that the verdict, the cluster and the timeline fit into the window together. */
  fitWindow() {
    const { root, picture, before, timeline } = this;
    const box = (element) => element.getBoundingClientRect();
    // On a phone, a solved puzzle has its verdict below the picture, which must not grow and push it out of view.
    if (box(this.verdict.banner).top > box(picture.stage).bottom && root.style.getPropertyValue("--replay-height")) return;
    // The picture may be stuck to the top of the window, far below the top of the board.
    const main = timeline.root.parentElement;
    const above = box(picture.stage).top - box(getComputedStyle(main).position === "sticky" ? main : root).top + BOARD_PADDING;
    const spaceWith = (control) => document.documentElement.clientHeight - above - 4
      - (box(control).bottom - box((this.earlier ? before : picture).stage).bottom);
    const offset = box(root).top + scrollY;
    // Best is that everything fits without scrolling, then that Play does. A lab far down its page has to be scrolled to.
    const heights = [spaceWith(timeline.scale) - offset, spaceWith(timeline.play) - offset, spaceWith(timeline.scrubber) - MENU_BAR_HEIGHT];
    const height = heights.find((space) => space >= MIN_PICTURE_HEIGHT) ?? MIN_PICTURE_HEIGHT;
    this.root.style.setProperty("--replay-height", `${Math.floor(Math.min(height, MAX_PICTURE_HEIGHT))}px`);
  }

  paint() {
    this.queued = undefined;
    if (!this.run || !this.picture.stage.clientWidth) return;
    this.palette ??= readPalette(this.root);
    this.fitWindow();
    const now = this.clock.time + MOMENT;
    this.picture.paint(this.palette);
    this.inspector.draw(this.picture.state);
    this.replies.paint(now);
    if (this.earlier) {
      this.before.paint(this.palette);
      this.repliesBefore.paint(now);
    }
    this.timeline.paint(this.palette);
    this.root.classList.toggle("lab-stepping", Boolean(this.clock.delivery));
    this.root.classList.toggle("lab-playing", this.clock.isPlaying);
    this.targets.find((link) => this.host.offers(link).length > 0);
    if (this.clock.isPlaying) return;
    this.targets.place((target) => this.offers(target).filter(({ isWeak }) => isWeak).map(({ label }) => label));
  }
}
