// @ts-check
// Clicks each caption of a page's replays, and returns the caption and the picture's contents, one line for each thing.

(() => {
  /**
   * @typedef {object} Replay
   * @property {PlayerTrace} trace
   * @property {PlayerState & { flights: { message: number }[] }} state
   * @property {{ ring: HTMLElement }} controls
   * @property {() => void} paint
   */

  /**
   * For example: `n0: leader term 1`, `n0 → n1 append_entries, lost` and `3 nodes. No partition. Down: n0.`.
   * @type {(replay: HTMLElement & Replay) => string[]}
   */
  const picture = (replay) => {
    const { trace, state, controls } = replay;
    const cards = [...replay.querySelectorAll(".replay-card[data-of]")].map((card) => {
      const entries = [...card.querySelectorAll(".replay-entry")].map((entry) => entry.ariaLabel);
      return `${card.ariaLabel?.replace("State of ", "")}: ${[card.textContent, ...entries].join("; ")}`;
    });
    const messages = state.flights.map(({ message }) => {
      const link = `${trace.nameOf(trace.src[message])} → ${trace.nameOf(trace.dest[message])}`;
      const fate = message >= state.ended ? "under way" : trace.arrives(message) ? "arrived" : "lost";
      return `${link} ${trace.type(message)}, ${fate}`;
    });
    const faults = `${controls.ring.ariaLabel}${state.outages.some(Boolean) ? "" : " Every node runs."}`;
    const status = replay.querySelector(".replay-words")?.textContent ?? "";
    return [...cards, ...messages, faults, status].map((line) => line.replace(/\s+/g, " "));
  };

  const replays = /** @type {(HTMLElement & Replay)[]} */ ([...document.querySelectorAll("run-replay")]);
  return replays.flatMap((replay) =>
    [...replay.querySelectorAll(".replay-story button")].map((caption) => {
      /** @type {HTMLElement} */ (caption).click();
      replay.paint();
      return [caption.textContent, picture(replay)];
    }),
  );
})();
