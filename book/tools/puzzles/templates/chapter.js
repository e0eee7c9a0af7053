// @ts-check
// Starts a puzzle inside its chapter, in a frame. Nothing of the puzzle is loaded before that.

/**
 * What the frame reports: the `fragment` of its address, which holds the player's steps, or the `best` score.
 * @typedef {{ fragment?: string, best?: number }} PuzzleNews
 */

/**
 * Keeps the player's steps in the link to the puzzle, also after a reload, and shows whether the puzzle is solved.
 * @param {HTMLElement} box
 * @param {HTMLAnchorElement} link
 * @param {HTMLIFrameElement} frame
 */
function keepProgress(box, link, frame) {
  const name = box.id.replace("puzzle-", "");
  /** @param {PuzzleNews} news */
  const show = ({ fragment, best }) => {
    if (fragment !== undefined) link.hash = fragment;
    if (best) box.querySelector(".puzzle-score")?.replaceChildren(`✓ Solved in ${best} step${best === 1 ? "" : "s"}`);
  };
  window.addEventListener("message", ({ source, data }) => {
    if (source === frame.contentWindow) show(data);
  });
  try {
    const [steps, scores] = [sessionStorage, localStorage];
    show({ fragment: steps.getItem(`steps ${name}`) ?? "", best: Number(scores.getItem(`puzzle ${name}`)) });
    window.addEventListener("pagehide", () => steps.setItem(`steps ${name}`, link.hash));
  } catch {
    // If the browser blocks storage, the progress lasts until the page is closed.
  }
}

for (const box of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll(".puzzle"))) {
  const button = /** @type {HTMLButtonElement} */ (box.querySelector("button"));
  const link = /** @type {HTMLAnchorElement} */ (box.querySelector("a"));
  const frame = Object.assign(document.createElement("iframe"), { title: box.ariaLabel, hidden: true });
  keepProgress(box, link, frame);
  if (link.hash) button.textContent = "Continue the puzzle";
  button.addEventListener("click", () => {
    // A frame that is only hidden keeps the player's steps.
    frame.hidden = !frame.hidden;
    button.ariaExpanded = String(!frame.hidden);
    button.textContent = frame.hidden ? "Show the puzzle" : "Hide the puzzle";
    if (frame.hidden) return;
    if (!frame.isConnected) box.append(Object.assign(frame, { src: link.href }));
    frame.scrollIntoView({ block: "end" });
    // Otherwise the arrow keys would turn the book's pages.
    frame.focus({ preventScroll: true });
  });
}
