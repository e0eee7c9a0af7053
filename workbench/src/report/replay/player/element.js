// The element <run-replay>: puts the parts together, and handles input.
//
// Attributes: `label`; `at`, the moment shown at first, in seconds; `clock`, a name: players with the
// same one play together; `controls`, for a player in a text, which has the simple layout: its other
// controls are `folded` or `open`, and the first Play starts at the beginning.
//
// A link to #t=4.06 points the first player of a page at that moment, and a link to #ID:t=4.06 the one
// with that id. Property `time`, in seconds; method `follow(value)`; event `timechange`.

class RunReplay extends HTMLElement {
  connectedCallback() {
    if (this.controls) return;
    try {
      this.build();
    } catch (problem) {
      this.append(make("p", {}, `This replay cannot be shown: ${problem.message}`));
    }
  }

  build() {
    const trace = new Trace(JSON.parse(this.querySelector("script").textContent));
    this.trace = trace;
    this.state = new State(trace);
    const cards = new Cards(trace);
    this.clock = Clock.get(this.getAttribute("clock"));
    this.stepper = new Stepper(this.clock);
    this.stepper.show(trace, cards.tracks);
    this.inspector = new Inspector();
    this.inspector.show(trace, cards.tracks);
    const isSimple = this.hasAttribute("controls");
    this.controls = new Controls(trace, cards, this.stepper, this.inspector, isSimple);
    if (this.getAttribute("controls") === "open") this.controls.unfold();
    this.captions = this.readCaptions();
    this.ring = new Ring(this.controls.ring, trace, cards);
    this.panel = this.controls.side.panel;
    this.strip = new Strip(this.controls.strip, trace, this.captions);
    this.setAttribute("role", "group");
    this.setAttribute("aria-label", `Replay: ${this.getAttribute("label") ?? "a run"}`);
    this.setAttribute("aria-keyshortcuts", "Space ArrowLeft ArrowRight [ ] L V F Home End");
    this.tabIndex = 0;
    this.prepend(this.controls.root);
    this.palette = readPalette(this.controls.root);
    this.clock.join(trace);
    this.listen();
    if (trace.values.length === 1) this.follow(trace.values[0]);
    if (this.hasAttribute("at")) this.time = Number(this.getAttribute("at"));
    if (isSimple) {
      this.clock.preview(this.time);
      this.clock.allowReading(this.captions.map(({ at }) => at));
    }
    this.followLink();
    this.paint();
  }

  /** The moments of the list in the element. Each becomes a button that leads there. */
  readCaptions() {
    const list = this.querySelector(":scope > ol");
    if (list) this.controls.narrate(list);
    return [...this.controls.root.querySelectorAll(".replay-story > li")].map((item) => {
      const link = make("button", { type: "button" }, ...item.childNodes);
      item.append(link);
      const at = Number(item.dataset.at);
      link.addEventListener("click", () => (this.time = at));
      // The replay of a long run covers only a part of it.
      link.disabled = at < this.trace.from - 2 * MOMENT || at > this.trace.to + 2 * MOMENT;
      if (link.disabled) link.append(" (Not in this replay.)");
      return { at };
    });
  }

  listen() {
    const { controls, clock } = this;
    clock.addEventListener("change", () => {
      this.repaint();
      this.dispatchEvent(new CustomEvent("timechange", { bubbles: true, detail: { time: clock.time } }));
    });
    controls.play.addEventListener("click", () => clock.toggle());
    controls.violation.addEventListener("click", () => this.showViolation());
    controls.lost.addEventListener("click", () => this.nextLost());
    this.stepper.root.addEventListener("click", () => this.revealStep());
    controls.scrubber.addEventListener("input", () => (this.time = controls.scrubber.valueAsNumber));
    controls.speed.addEventListener("change", () => clock.setSpeed(Number(controls.speed.value)));
    controls.follow.addEventListener("change", () => {
      this.follow(controls.follow.value === "" ? undefined : Number(controls.follow.value));
    });
    controls.ring.addEventListener("pointermove", (event) => this.point(this.ring.messageAt(event)));
    controls.ring.addEventListener("pointerleave", () => this.point(undefined));
    controls.ring.parentElement.addEventListener("click", (event) => {
      const [node, message] = [this.ring.endAt(event), this.ring.messageAt(event)];
      if (node !== undefined) this.inspector.select({ node });
      else if (message !== undefined) {
        this.stepper.goTo(message);
        this.inspector.select({ message });
      }
      if (node === undefined && message === undefined) return;
      controls.unfold();
      this.paint();
      this.inspector.root.scrollIntoView({ block: "nearest" });
    });
    controls.values.addEventListener("pointermove", (event) => {
      const at = this.panel.at(event);
      controls.values.title = at ? describeValue(this.trace, this.state, at.place) : "";
      controls.values.style.cursor = at ? "pointer" : "";
    });
    controls.values.addEventListener("click", (event) => {
      const at = this.panel.at(event);
      if (at) this.follow(at.place === this.followed ? undefined : this.trace.values[at.place]);
    });
    this.addEventListener("keydown", (event) => this.onKey(event));
    window.addEventListener("hashchange", () => this.followLink());
    controls.fold?.addEventListener("toggle", () => this.repaint());
    window.addEventListener("resize", () => this.repaint());
    new ResizeObserver(() => this.repaint()).observe(this);
    const recolour = () => {
      this.palette = readPalette(this.controls.root);
      this.repaint();
    };
    new MutationObserver(recolour).observe(document.documentElement, { attributes: true });
    window.matchMedia("(prefers-color-scheme: dark)").addEventListener("change", recolour);
  }

  /**
   * A step may open the inspector below the window, so this scrolls to the sentence about its message. Later steps don't
   * scroll, because the button should stay under the pointer. Nor does a window that is too low for picture and sentence.
   */
  revealStep() {
    const { body, sections } = this.inspector;
    if (!body.hidden) return;
    this.paint();
    const sentence = sections.message.body.firstElementChild;
    const height = sentence?.getBoundingClientRect().bottom - this.controls.ring.getBoundingClientRect().top;
    if (height <= innerHeight) sentence.scrollIntoView({ block: "nearest" });
  }

  /** Keys that a book would turn its pages by stay here. */
  onKey(event) {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const { clock, stepper } = this;
    const isChoice = event.target instanceof HTMLSelectElement;
    const isButton = event.target.matches("button, summary");
    const actions = {
      " ": () => clock.toggle(),
      ArrowLeft: () => stepper.delivery(-1),
      ArrowRight: () => stepper.delivery(1),
      ",": () => stepper.delivery(-1),
      ".": () => stepper.delivery(1),
      "[": () => stepper.change(-1),
      "]": () => stepper.change(1),
      v: () => this.showViolation(),
      V: () => this.showViolation(),
      Home: () => (this.time = clock.from),
      End: () => (this.time = clock.to),
      l: () => this.nextLost(),
      L: () => this.nextLost(),
      f: () => this.followNext(),
      F: () => this.followNext(),
    };
    const action = actions[event.key];
    if (!action) return;
    event.stopPropagation();
    // These mean something to the fields themselves.
    if (isChoice || (isButton && event.key === " ")) return;
    event.preventDefault();
    action();
  }

  /** Seconds of the run. */
  get time() {
    return this.clock.time;
  }

  set time(seconds) {
    if (!Number.isFinite(seconds)) return;
    this.clock.seek(seconds);
  }

  /** Marks the path of a value, or of none. */
  follow(value) {
    this.followed = this.state.placeOf.get(value);
    this.controls.follow.value = this.followed === undefined ? "" : String(value);
    this.controls.showLegend(this.followed);
    this.controls.lost.disabled = this.trace.nextLost(0, this.followed) < 0;
    this.repaint();
  }

  /** Marks the path of the next value or, after the last one, of none. */
  followNext() {
    this.follow(this.trace.values[this.followed === undefined ? 0 : this.followed + 1]);
  }

  /** Goes to the next lost message; after the last one, to the first. */
  nextLost() {
    const lost = this.trace.nextLost(this.stepper.next, this.followed);
    this.stepper.goTo(lost < 0 ? this.trace.nextLost(0, this.followed) : lost);
  }

  showViolation() {
    const { violation } = this.trace;
    if (!violation) return;
    this.time = violation.at;
    if (this.trace.values.length > 1 || violation.value !== undefined) this.follow(violation.value);
  }

  /** A pointer is on a message, or on none. */
  point(message) {
    this.controls.ring.style.cursor = message === undefined ? "" : "pointer";
    if (this.pointed === message) return;
    this.pointed = message;
    this.repaint();
  }

  followLink() {
    const link = /^#(?:(.+):)?t=(-?[\d.]+)$/.exec(location.hash);
    if (!link) return;
    const isMeant = link[1] ? link[1] === this.id : this === document.querySelector("run-replay");
    if (!isMeant) return;
    this.time = Number(link[2]);
    this.scrollIntoView({ block: "nearest" });
  }

  repaint() {
    this.queued ??= requestAnimationFrame(() => this.paint());
  }

  paint() {
    this.queued = undefined;
    const { clock, controls, state, trace, followed, palette } = this;
    state.follow(clock);
    const marked = this.pointed ?? state.delivery;
    controls.showClock(clock);
    controls.showNetwork(state.partition, this.ring.sides.get(state.partition));
    controls.showOutages(describeOutages(trace, state));
    this.ring.draw(state, palette, followed, marked);
    // Inside a closed fold, the panel has no width to draw in.
    if (!controls.fold || controls.fold.open) this.panel.draw(state, palette, followed);
    this.strip.draw(clock, palette);
    const step = state.delivery === undefined ? "" : `${describeMessage(trace, state.delivery)}. `;
    controls.say(step, this.words(this.pointed), clock.isPlaying);
    this.inspector.draw(state);
    controls.showCaption(this.captions.findLastIndex(({ at }) => this.hasShown(at)));
    controls.ring.setAttribute("aria-label", `${counted(trace.nodes, "node")}. ${describeFaults(trace, state)}`);
  }

  /**
   * Whether the picture has reached a caption's moment. A still picture shows a whole millisecond, but a moving one only
   * what has happened so far, and a step only some of a moment's messages.
   * @type {(at: number) => boolean}
   */
  hasShown(at) {
    const { clock, stepper: { stop }, trace } = this;
    if (stop && stop.ended < trace.endedBy(at + MOMENT)) return false;
    return at <= clock.time + (clock.still ? MOMENT : 0);
  }

  /** Describes the picture in words. */
  words(marked) {
    const { trace, state, followed } = this;
    const sentences = [];
    if (marked !== undefined) sentences.push(`${describeMessage(trace, marked)}.`);
    if (followed !== undefined) sentences.push(`${describeValue(trace, state, followed)}.`);
    if (state.violation) sentences.push(describeViolation(trace, state.violation));
    if (sentences.length) return sentences.join(" ");
    const lost = this.lostBy(state.ended);
    const words = `${counted(state.ended, "message")} so far`;
    return lost ? `${words}, ${lost} of them lost.` : `${words}.`;
  }

  /** How many of the first `ended` messages were lost. */
  lostBy(ended) {
    if (!this.losses) {
      this.losses = new Uint32Array(this.trace.count + 1);
      for (let message = 0; message < this.trace.count; message++) {
        this.losses[message + 1] = this.losses[message] + (this.trace.isLost(message) ? 1 : 0);
      }
    }
    return this.losses[ended];
  }
}

// The elements must be whole, with their traces, before they are made to live.
const define = () => customElements.define("run-replay", RunReplay);
if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", define);
else define();
