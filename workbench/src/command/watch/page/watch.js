// Polls the state of the current round, and shows it.

"use strict";

const PAUSE_MS = 250;
const SIGNS = { valid: "✓", invalid: "✗", unknown: "?", none: "!", broken: "!", stopped: "Stopped:" };

const element = (id) => document.getElementById(id);
let seen;
let shownReport;
/** The verdict of the last report that was visible, and how far the reader had scrolled it. */
let lastView = {};
let token;
let latest;
let isInLab;

function show(state) {
  latest = state;
  isInLab ??= history.state?.isInLab ?? (state.begins_in_lab || location.hash.startsWith("#lab"));
  isInLab &&= state.has_lab;
  // A valid result is provisional until the sweep ends, but an invalid result is final.
  const isOpen = state.doing && state.kind === "valid";
  document.title = `${isOpen ? "…" : (SIGNS[state.kind] ?? "…")} ${state.title}`;
  document.body.className = [state.kind, isInLab && "in-lab"].filter(Boolean).join(" ");
  element("stage").textContent = state.title;
  element("headline").textContent = state.headline;
  element("doing").textContent = state.doing ? `${state.doing} …` : "";
  element("next").textContent = `Continue to ${state.next}`;
  element("next").hidden = state.next === null;
  element("play").hidden = state.smallest === null || !state.has_lab;
  element("views").hidden = !state.has_lab;
  element("no-lab").hidden = state.has_lab;
  element("to-sweep").ariaPressed = !isInLab;
  element("to-lab").ariaPressed = isInLab;
  element("lab").hidden = !isInLab;
  token = state.token;
  if (isInLab && state.kind !== "stopped") element("lab").refresh(token, state.instance);
  if (state.report_version !== shownReport) showReport(state);
  showFailure(state);
  element("text").textContent = state.text ?? "";
  element("text").hidden = state.text === null;
}

// Shows what a failing run's report doesn't have, such as a broken rule or the compiler's warnings.
function showFailure({ clues, command, hints, smallest, warnings }) {
  element("failure").hidden = !clues && !command && !warnings;
  for (const [id, text] of Object.entries({ clues, command, hints, scenario: smallest, warnings })) {
    // Replacing equal text would end the reader's selection.
    if (element(id).textContent !== text) element(id).textContent = text;
    (element(`${id}-row`) ?? element(id)).hidden = !text;
  }
}

/**
 * Hides the report at once, and shows the new one when it has loaded. Keeps the scroll position if the verdict is the same.
 * @param {{ kind: string | null, report_version: number | null }} state
 */
function showReport({ kind, report_version: version }) {
  const run = element("run");
  // The frame has no readable document while it shows the browser's error page.
  if (run.contentDocument && run.checkVisibility({ visibilityProperty: true })) lastView.top = run.contentWindow.scrollY;
  shownReport = version;
  run.hidden = version === null;
  run.classList.add("loading");
  if (run.hidden) return;
  run.onload = async () => {
    // The server has only its latest report, which may belong to a verdict that this page hasn't polled yet.
    const current = await fetch("state").then((answer) => answer.json()).catch(() => ({}));
    if (current.report_version !== version || shownReport !== version) return;
    if (run.contentDocument?.location.search !== `?${version}`) return;
    if (kind === lastView.kind) run.contentWindow.scrollTo({ top: lastView.top, behavior: "instant" });
    lastView = { kind, top: 0 };
    run.classList.remove("loading");
  };
  // Setting `src` would add every round to the browser's history.
  run.contentWindow.location.replace(`report?${version}`);
}

/**
 * Replaces the verdict and its buttons with the reason why the page gets no more updates.
 * @param {string} headline
 */
function showStopped(headline) {
  seen = undefined;
  if (!latest) element("headline").textContent = headline;
  else if (latest.headline !== headline) show({ ...latest, kind: "stopped", headline, doing: null, next: null, smallest: null });
}

function showLab(isShown) {
  isInLab = isShown;
  // The address keeps the lab's experiment, so it can't say which view a reload should show.
  history.replaceState({ isInLab }, "");
  if (latest) show(latest);
}

async function look() {
  try {
    const answer = await fetch("state");
    if (answer.ok) {
      const state = await answer.json();
      // After a restart of `make watch`, its version numbers start again.
      if (state.instance !== latest?.instance) seen = shownReport = undefined;
      if (state.version !== seen) show(state);
      seen = state.version;
    } else {
      showStopped("This page has no valid token: open the address that your terminal shows.");
    }
  } catch {
    showStopped("The workbench has stopped, so this page is out of date.");
  }
  setTimeout(look, PAUSE_MS);
}

async function goOn() {
  const answer = await fetch("next", { method: "POST", headers: { "X-Token": token } });
  if (!answer.ok) element("doing").textContent = await answer.text();
}

// The cookie now has the token. Remove it from the address, which the reader may share.
if (new URLSearchParams(location.search).has("token")) history.replaceState(null, "", location.pathname + location.hash);
element("next").onclick = goOn;
element("to-sweep").onclick = () => showLab(false);
element("to-lab").onclick = () => showLab(true);
element("play").onclick = () => {
  showLab(true);
  element("lab").openScenario(latest.smallest, latest.run_smallest);
};
window.addEventListener("hashchange", () => {
  if (location.hash.startsWith("#lab")) showLab(true);
});
look();
