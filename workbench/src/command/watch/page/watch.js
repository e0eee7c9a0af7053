// Polls the state of the current round, and shows it.

"use strict";

const PAUSE_MS = 250;
const SIGNS = { valid: "✓", invalid: "✗", broken: "✗" };

const element = (id) => document.getElementById(id);
let seen;
let shownKind;
let shownReport;
let token;
let latest;
let isInLab;

function show(state) {
  latest = state;
  isInLab ??= state.begins_in_lab || location.hash.startsWith("#lab");
  isInLab &&= state.has_lab;
  // A valid result is provisional until the sweep ends, but an invalid result is final.
  const isOpen = state.is_stale || (state.doing && state.kind === "valid");
  document.title = `${isOpen ? "…" : (SIGNS[state.kind] ?? "…")} ${state.title}`;
  document.body.className = [state.kind, state.is_stale && "stale", isInLab && "in-lab"].filter(Boolean).join(" ");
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
  if (isInLab) element("lab").refresh(token, state.instance);
  showFailure(state);
  element("text").textContent = state.text ?? "";
  element("text").hidden = state.text === null;
  element("run").hidden = state.report_version === null;
  if (state.report_version !== null && state.report_version !== shownReport) {
    showReport(state);
  }
}

// Shows what a failing run's report doesn't have, such as a broken rule or the compiler's warnings.
function showFailure({ clues, command, hints, smallest }) {
  element("failure").hidden = !clues && !command;
  for (const [id, text] of Object.entries({ clues, command, hints, scenario: smallest })) {
    // Replacing equal text would end the reader's selection.
    if (element(id).textContent !== text) element(id).textContent = text;
    (element(`${id}-row`) ?? element(id)).hidden = !text;
  }
}

// Shows a new report. Keeps the scroll position, unless the verdict has changed.
function showReport(state) {
  const run = element("run");
  const top = state.kind === shownKind ? run.contentWindow.scrollY : 0;
  // Don't scroll to position 0, because the reader may start to scroll before the report has loaded.
  run.onload = top > 0 ? () => run.contentWindow.scrollTo({ top, behavior: "instant" }) : null;
  // Setting `src` would add every round to the browser's history.
  run.contentWindow.location.replace(`report?${state.report_version}`);
  shownKind = state.kind;
  shownReport = state.report_version;
}

function showLab(isShown) {
  isInLab = isShown;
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
      element("doing").textContent = "This page has no valid token: open the address that your terminal shows";
      seen = undefined;
    }
  } catch {
    element("doing").textContent = "The workbench has stopped";
    seen = undefined;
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
