// The picture of a run at a moment: the ring, and what the nodes have.

/** So many broadcast values fit on the cards. A panel would only repeat them. */
const VALUES_ON_CARDS = 4;

/** A ring that is read while it stands still: messages stay where they were when clicked. */
class LabRing extends Ring {
  constructor(canvas, run, cards) {
    super(canvas, run.trace, cards);
    this.run = run;
  }

  drawMessage({ message, progress, isWhole, opacity }, isFollowed) {
    const isHeld = this.run.stepOf(message)?.latency === HELD;
    let shown = progress;
    if (isHeld) shown = STOP_SHARE;
    // A second copy follows the first, which would hide it.
    else if (this.trace.duplicates.has(message) && !isWhole) shown = Math.max(progress - 0.08, 0);
    super.drawMessage(flight(message, shown, isWhole && !isHeld, opacity), isFollowed);
  }
}

class Picture {
  constructor(clock) {
    this.clock = clock;
    this.caption = make("p", { class: "lab-caption" });
    this.canvas = make("canvas", { class: "replay-ring", role: "img" });
    this.overlay = make("div");
    this.stage = make("div", { class: "lab-stage" }, this.canvas, this.overlay);
    this.legend = make("div");
    this.facts = make("div", { class: "lab-facts" });
    this.root = make("div", { class: "lab-picture" }, this.caption, this.stage, this.legend);
  }

  /** Shows a run. `marked` is a message that stands out. */
  show(run, caption = [], marked = undefined) {
    const { trace } = run;
    const cards = new Cards(trace);
    Object.assign(this, { run, marked, cards, state: new State(trace), ring: new LabRing(this.canvas, run, cards) });
    this.caption.replaceChildren(...caption);
    this.overlay.replaceChildren(cards.overlay);
    this.follow(undefined);
    const isOnCards = trace.values.length > 0 && trace.values.length <= VALUES_ON_CARDS && !cards.isListed;
    const side = isOnCards ? undefined : sidePanel(trace, cards.tracks);
    this.panel = side?.panel;
    const panel = side && make("div", {}, labTitle(side.title), side.element, legend(...side.meanings));
    this.facts.replaceChildren(...[panel, cards.list].filter(Boolean));
  }

  /** Marks the path of the value at this index, or of none, and updates the legend. */
  follow(index) {
    const { cards, run: { trace } } = this;
    this.followed = index;
    const handles = trace.nodes > 1 ? [["handle", "link to click"]] : [];
    this.legend.replaceChildren(legend(...ringMeanings(trace), ...handles, ...cards.meanings(), ...followMeanings(trace, cards, index)));
  }

  paint(palette) {
    const { clock, state, run: { trace } } = this;
    state.follow(clock);
    this.ring.draw(state, palette, this.followed, this.marked);
    this.panel?.draw(state, palette, this.followed);
    this.canvas.setAttribute("aria-label", `${counted(trace.nodes, "node")}. ${describeFaults(trace, state)}`);
  }
}
