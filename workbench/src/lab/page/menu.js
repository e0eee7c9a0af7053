// The menu of a target: next to it or, on a phone, at the bottom of the screen.

class Menu {
  /** `take` is given the step that is chosen. */
  constructor(take) {
    this.take = take;
    this.root = make("div", { class: "lab-menu", role: "dialog", hidden: "" });
    this.root.addEventListener("keydown", (event) => this.onKey(event));
    document.addEventListener("pointerdown", ({ target }) => {
      if (!this.root.contains(target)) this.close();
    });
    this.root.addEventListener("focusout", ({ relatedTarget }) => {
      if (relatedTarget && !this.root.contains(relatedTarget)) this.close();
    });
  }

  /** Opens it for a target, whose button is `opener`. `more` goes below the offers. */
  open(target, opener, offers, more) {
    Object.assign(this, { target, opener });
    const { root } = this;
    const item = ({ label, key, step, isWeak }) => labButton(
      [label, isWeak ? make("b", {}, "breaks it") : "", key ? make("kbd", { "aria-hidden": "true" }, key) : ""],
      () => this.take(step),
      { class: "lab-offer", "data-offer": label, ...(key && { "aria-keyshortcuts": key }) },
    );
    const items = offers.map(item);
    const close = labButton("×", () => this.close(), { class: "lab-quiet", "aria-label": "Close" });
    root.replaceChildren(make("div", { class: "lab-row" }, make("b", {}, target.label), close), ...items, ...more);
    root.ariaLabel = target.label;
    root.hidden = false;
    opener.ariaExpanded = true;
    this.place();
    (items[0] ?? close).focus({ preventScroll: true });
  }

  /** To the right of the target, or to its left if the window ends there. Never over it. */
  place() {
    const { root, target, opener } = this;
    const { right, bottom } = opener.getBoundingClientRect();
    const gap = opener.offsetWidth / 2 + 8;
    const fits = right + 8 + root.offsetWidth < document.documentElement.clientWidth;
    root.style.setProperty("--x", `${fits ? target.x + gap : target.x - gap - root.offsetWidth}px`);
    root.style.setProperty("--y", `${target.y - Math.max(24, bottom + root.offsetHeight - innerHeight)}px`);
    const hidden = bottom + 16 - root.getBoundingClientRect().top;
    if (getComputedStyle(root).position === "fixed" && hidden > 0) window.scrollBy(0, hidden);
  }

  close() {
    if (!this.target) return;
    this.target = undefined;
    this.opener.ariaExpanded = null;
    if (this.root.contains(document.activeElement)) this.opener.focus({ preventScroll: true });
    this.root.hidden = true;
  }

  onKey(event) {
    if (event.key === "Escape") this.close();
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!by || isTyping(event)) return;
    event.preventDefault();
    const items = [...this.root.querySelectorAll("button")];
    items.at((items.indexOf(event.target) + by) % items.length).focus();
  }
}
