// @ts-check
// Samples the page of `make watch` after each change to it, and in each animation frame.

/** Each combination of verdicts that the page has shown at once, in order, such as `invalid valid`. @type {string[]} */
const sampledVerdicts = [];

/** The verdicts in the tab, the headline, the clues, the compiler's output and the report. */
function visibleVerdicts() {
  /** @param {string} id */
  const visible = (id) => {
    const part = document.getElementById(id);
    return part?.checkVisibility({ visibilityProperty: true }) ? part : undefined;
  };
  const headline = visible("headline")?.textContent ?? "";
  const report = /** @type {HTMLIFrameElement | undefined} */ (visible("run"))?.contentDocument?.title ?? "";
  const signs = {
    // While a stage is building, any other verdict is about the old source.
    building: visible("doing")?.textContent?.startsWith("building"),
    broken: headline.includes("does not compile") || visible("text")?.textContent?.includes("error:"),
    invalid: /\binvalid\b/i.test(headline) || report.startsWith("Invalid") || visible("failure"),
    valid: /(is|are) valid/.test(headline) || report.startsWith("Valid") || document.title.startsWith("✓"),
  };
  return Object.entries(signs).flatMap(([verdict, isShown]) => (isShown ? [verdict] : []));
}

function sampleVerdicts() {
  const verdicts = visibleVerdicts().join(" ");
  if (verdicts && verdicts !== sampledVerdicts.at(-1)) sampledVerdicts.push(verdicts);
}

new MutationObserver(sampleVerdicts).observe(document, { subtree: true, childList: true, attributes: true });
(function sampleEachFrame() {
  sampleVerdicts();
  requestAnimationFrame(sampleEachFrame);
})();
