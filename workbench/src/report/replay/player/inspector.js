// @ts-check
// The inspector: everything that the trace has about one message and one node. A card shows only what fits.
//
// After a step, it shows the message that has just ended and, unless the reader has chosen a node, its receiver.

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/** The width of a character of the inspector's monospaced font, in pixels. */
const MONO_WIDTH = 7.3;

/** How many lines of a node's log are listed. */
const MOST_LOG_LINES = 200;

/** The titles of the kinds of state, in order of preference. */
const STATE_TITLES = {
  shown: "State",
  held: "What a read would return",
  service: "Contents",
  seen: "What a client last saw",
};

/** @type {(text: string) => HTMLElement} */
const inspectorNote = (text) => make("p", { class: "replay-inspector-note" }, text);

/**
 * A table of names and values. A row that has changed says what it `was`.
 * @type {(rows: { name: string, value: Node | string, was?: string }[]) => HTMLElement}
 */
const fieldTable = (rows) =>
  make(
    "dl",
    { class: "replay-fields" },
    ...rows.map(({ name, value, was }) =>
      make(
        "div",
        was ? { class: "replay-changed" } : {},
        make("dt", {}, name),
        make("dd", {}, value, was ? make("small", {}, was) : ""),
      ),
    ),
  );

/**
 * The fields of a state and the entries of its log, compared with the state `before`.
 * `recovered` are fields that a shortened state omits, but whose values are known.
 * @type {(state: Json, before: Json | undefined, width: number, recovered: [string, Json][]) => HTMLElement[]}
 */
const stateTables = (state, before, width, recovered) => {
  if (!isObject(state) || "" in state) return [fieldTable([fieldRow("value", state, before, width)])];
  const [log, oldLog] = [logOf(state), logOf(before)];
  const old = isObject(before) ? before : {};
  // A key that a shortened state omits may still exist.
  const [now, then] = [entriesOf(state, ""), entriesOf(old, "")];
  const names = [...new Set([...now.entries.keys(), ...(now.omitted ? [] : then.entries.keys())])];
  const fields = names.filter((name) => !log || !["log", "log_start"].includes(name));
  const rows = fields.map((name) => {
    const isUnknown = then.omitted && !then.entries.has(name);
    return fieldRow(keyText(name), state[name], isUnknown ? state[name] : old[name], width);
  });
  if (!fields.length) return [inspectorNote("No keys.")];
  rows.unshift(...recovered.map(([name, value]) => fieldRow(keyText(name), value, value, width)));
  const tables = [fieldTable(rows)];
  const hidden = now.omitted - recovered.length;
  if (hidden > 0) tables.push(inspectorNote(`${counted(hidden, "other key")} not shown.`));
  if (!log) return tables;
  const entryText = (/** @type {LogEntry} */ { term, label }) => `term ${term}${label && `: ${commandText(label)}`}`;
  const entries = log.entries.map((entry) => {
    const replaced = oldLog?.entries.find(({ index }) => index === entry.index);
    const isSame = replaced ? entryText(replaced) === entryText(entry) : entry.index <= (oldLog?.start ?? 0);
    const was = isSame ? undefined : replaced ? `was ${entryText(replaced)}` : "new";
    return { name: `entry ${entry.index}`, value: entryText(entry), was };
  });
  const removed = (oldLog?.entries ?? []).filter(({ index }) => index > log.end);
  entries.push(
    ...removed.map((entry) => ({ name: `entry ${entry.index}`, value: "removed", was: `was ${entryText(entry)}` })),
  );
  if (log.start) tables.push(inspectorNote(`The entries up to index ${log.start} are not shown.`));
  return [...tables, entries.length || log.start ? fieldTable(entries) : inspectorNote("The log is empty.")];
};

/** @type {(name: string, value: Json | undefined, old: Json | undefined, width: number) => Parameters<typeof fieldTable>[0][0]} */
const fieldRow = (name, value, old, width) => {
  const text = (/** @type {Json} */ json) =>
    typeof json !== "object" || isBallot(json) ? valueText(json) : jsonLine(parseJsonTree(JSON.stringify(json)));
  const was = isEqual(value, old) ? undefined : old === undefined ? "new" : `was ${text(old)}`;
  if (value === undefined) return { name, value: "removed", was };
  return {
    name,
    value: typeof value === "object" && !isBallot(value) ? jsonBlock(JSON.stringify(value), width) : text(value),
    was,
  };
};

/** A part of the inspector that can be folded, and stays so while its contents change. */
class InspectorSection {
  /** @param {string} name */
  constructor(name) {
    this.summary = make("summary");
    this.body = make("div");
    this.root = make("details", { open: "", class: `replay-inspected-${name}` }, this.summary, this.body);
  }

  /**
   * Without a title, the section is hidden.
   * @type {(contents: SectionContents) => void}
   */
  show([title, ...children]) {
    this.root.hidden = !title;
    this.summary.textContent = title ?? "";
    this.body.replaceChildren(...children);
  }
}

class Inspector {
  constructor() {
    this.choices = make("div", { class: "replay-inspector-choices" });
    this.sections = Object.fromEntries(
      ["message", "state", "disk", "lines"].map((name) => [name, new InspectorSection(name)]),
    );
    const sections = Object.values(this.sections).map(({ root }) => root);
    this.body = make(
      "div",
      { class: "replay-inspector-body", tabindex: 0, role: "group", "aria-label": "Details", hidden: "" },
      ...sections,
    );
    this.close = make(
      "button",
      { type: "button", class: "replay-inspector-close", "aria-label": "Close the inspector", hidden: "" },
      "×",
    );
    this.close.addEventListener("click", () => this.dismiss());
    this.root = make("section", { class: "replay-inspector", "aria-label": "Inspector" }, this.choices, this.body);
    this.root.addEventListener("keydown", ({ key }) => key === "Escape" && this.dismiss());
    /** @type {HTMLElement[]} */
    this.buttons = [];
    /** @type {{ node?: number, message?: number }} */
    this.chosen = {};
    /** @type {number | undefined} */
    this.delivery = undefined;
    /** What the sections were last made of. */
    this.source = "";
  }

  /** @type {(trace: PlayerTrace, tracks: Tracks) => void} */
  show(trace, tracks) {
    this.run = { trace, tracks };
    const count = trace.nodes + trace.services.length;
    const { node } = this.chosen;
    this.buttons = Array.from({ length: count }, (_, end) => {
      const choice = make(
        "button",
        { type: "button", "aria-label": `Inspect ${trace.nameOf(end)}` },
        trace.nameOf(end),
      );
      choice.addEventListener("click", () => (end === this.chosen.node ? this.dismiss() : this.select({ node: end })));
      return choice;
    });
    this.choices.replaceChildren(make("b", {}, "Inspect"), ...this.buttons, this.close);
    this.state = undefined;
    this.source = "";
    this.chosen = { node: node !== undefined && node < count ? node : undefined };
  }

  /**
   * Shows a node, a message, or nothing. The message of a step stays next to a node.
   * @type {(chosen?: { node?: number, message?: number }) => void}
   */
  select(chosen) {
    this.chosen = chosen ? { message: this.state?.delivery, ...chosen } : {};
    this.body.scrollTop = 0;
    if (this.state) this.draw(this.state);
  }

  /** Closes the inspector, without losing the focus. */
  dismiss() {
    if (this.root.contains(document.activeElement)) this.buttons[this.chosen.node ?? 0]?.focus({ preventScroll: true });
    this.select(undefined);
  }

  /** @type {(state: PlayerState) => void} */
  draw(state) {
    if (!this.run) return;
    const { trace, tracks } = this.run;
    if (state.delivery !== this.delivery) this.chosen.message = state.delivery;
    this.state = state;
    this.delivery = state.delivery;
    const { message } = this.chosen;
    const isReceived = message !== undefined && message === state.delivery && trace.arrives(message);
    const node =
      this.chosen.node ?? (isReceived && this.buttons[trace.dest[message]] ? trace.dest[message] : undefined);
    this.body.hidden = this.close.hidden = node === undefined && message === undefined;
    const width = this.body.hidden ? 0 : Math.floor((this.body.clientWidth - 16) / MONO_WIDTH);
    const kinds = [...Object.keys(STATE_TITLES), "disk", "logged"];
    const versions =
      node === undefined ? [] : [state.outages[node]?.kind, ...kinds.map((kind) => tracks.count(node, kind, state))];
    const source = String([
      this.chosen.node,
      node,
      message,
      width,
      state.isStep && [state.time, state.ended],
      node !== undefined && trace.violation?.keys.length && tracks.lastExchange(node, state.ended),
      versions,
    ]);
    if (source === this.source) return;
    this.source = source;
    this.buttons.forEach((choice, end) => {
      choice.ariaPressed = String(end === this.chosen.node);
    });
    const { sections } = this;
    sections.message.show(message === undefined ? [] : messageSection(trace, message, width));
    sections.state.show(node === undefined ? [] : stateSection(tracks, node, state, width));
    sections.disk.show(node === undefined ? [] : diskSection(tracks, node, state, width));
    sections.lines.show(node === undefined ? [] : linesSection(tracks, node, state));
  }
}

/** @typedef {[] | [title: string, ...children: HTMLElement[]]} SectionContents */

/** @type {(trace: PlayerTrace, message: number, width: number) => SectionContents} */
const messageSection = (trace, message, width) => {
  const instant = trace.endedBetween(trace.ended[message], trace.ended[message]);
  const position = instant.length > 1 ? ` ${instant.indexOf(message) + 1} of ${instant.length} in this instant` : "";
  return [
    `Message${position}`,
    make("p", {}, `${describeMessage(trace, message)}.`),
    jsonBlock(trace.body(message), width),
  ];
};

/** @type {(tracks: Tracks, end: number, state: PlayerState, width: number) => SectionContents} */
const stateSection = (tracks, end, state, width) => {
  const { trace } = tracks;
  const name = trace.nameOf(end);
  const isDown = state.outages[end]?.kind === "killed";
  for (const [kind, title] of Object.entries(STATE_TITLES)) {
    const reading = kind === "shown" ? tracks.shown(end, state) : tracks.read(end, kind, state);
    if (!reading) continue;
    const { value, previous, since, after, isRecent } = reading;
    const cause = after < 0 ? "" : `, after ${trace.type(after)} from ${trace.nameOf(trace.src[after])}`;
    const note = isDown
      ? `${name} is down. This was its state when it was killed.`
      : (stepCaveat(tracks, end, kind, state) ??
        (previous === undefined ? "" : `Last changed at ${seconds(since)}${cause}.`));
    if (kind === "held" && tracks.infersSets) {
      const values = JSON.stringify(trace.values.filter((_, place) => state.knows(end, place)));
      return [`${name}: values received`, jsonBlock(values, width), inspectorNote(note)];
    }
    const before = previous === undefined || previous === null || (state.isStep && !isRecent) ? value : previous;
    const recovered = kind === "seen" ? omittedKeysOfViolation(tracks, end, state, value) : [];
    const tables = stateTables(value, before, width, recovered);
    return [`${name}: ${title.toLowerCase()}`, ...tables, inspectorNote(note)];
  }
  const isRecorded = Object.keys(STATE_TITLES).some((kind) => tracks.values(end, kind).length);
  const why = isRecorded
    ? "Its state is unknown at this moment."
    : "Its state is not recorded. A simulated server can show it with Handler::show.";
  return [`${name}: state`, inspectorNote(isDown ? `${name} is down.` : why)];
};

/**
 * What a client last saw of the keys that the violation is about, if the shortened state `seen` omits them.
 * @type {(tracks: Tracks, node: number, state: PlayerState, seen: Json) => [string, Json][]}
 */
const omittedKeysOfViolation = (tracks, node, state, seen) => {
  const { entries, omitted } = entriesOf(seen, "");
  const keys = omitted ? (tracks.trace.violation?.keys ?? []) : [];
  return keys.flatMap((key) => {
    const value = entries.has(key) ? undefined : tracks.lastSeen(node, key, state);
    return value === undefined ? [] : [[key, value]];
  });
};

/**
 * Why the state after a step may not yet include the effect of its message.
 * @type {(tracks: Tracks, end: number, kind: string, state: PlayerState) => string | undefined}
 */
const stepCaveat = (tracks, end, kind, { delivery, time, ended }) => {
  const { trace } = tracks;
  const deliveries = trace.deliveriesAt(end, time);
  if (delivery === undefined || !deliveries.slice(0, -1).includes(delivery)) return undefined;
  const [before, now, last] = [delivery, ended, Infinity].map((count) =>
    tracks.count(end, kind, { time, ended: count }),
  );
  if (now === last) return undefined;
  const name = trace.nameOf(end);
  if (!tracks.isPerMessage(end, kind)) {
    return `This state is recorded once per instant. It changes with the last of the ${deliveries.length} messages that ${name} receives now.`;
  }
  const isUnusedReply = before === now && trace.request[delivery] >= 0;
  return isUnusedReply
    ? `No change yet. ${name} may read further messages of this instant before it acts on this reply.`
    : undefined;
};

/** @type {(tracks: Tracks, node: number, state: PlayerState, width: number) => SectionContents} */
const diskSection = (tracks, node, state, width) => {
  if (!tracks.values(node, "disk").length) return [];
  const reading = tracks.read(node, "disk", state);
  if (!isObject(reading?.value)) return ["Disk", inspectorNote("Empty, or no longer recorded.")];
  const { text, synced, torn } = reading.value;
  const when = `at ${seconds(reading.since)}`;
  const status = synced ? `synced ${when}` : `written ${when}, not synced`;
  // A log keeps a torn write while it grows, so the time of the last change isn't the time of the tear.
  return [`Disk: ${status}${torn ? ", with a torn write" : ""}`, jsonBlock(String(text), width)];
};

/**
 * A line of a node's log. A claim is shown as its key and its value.
 * @type {(line: string) => string}
 */
const lineText = (line) => line.replace(/^claim: \{"key":"([^"]*)","value":(.*)\}$/, "claim: $1 = $2");

/** @type {(tracks: Tracks, node: number, state: PlayerState) => SectionContents} */
const linesSection = (tracks, node, state) => {
  const lines = tracks.changesUntil(node, "logged", state);
  if (!lines.length) return [];
  const rows = lines
    .slice(-MOST_LOG_LINES)
    .reverse()
    .map(([time, line]) =>
      make(
        "li",
        {},
        make("small", {}, seconds(time)),
        " ",
        line === null ? "Later lines are not recorded." : lineText(String(line)),
      ),
    );
  const omitted = lines.length - rows.length;
  const note = inspectorNote(omitted ? `${counted(omitted, "earlier line")} not shown.` : "");
  return ["Log lines, latest first", make("ol", { class: "replay-lines" }, ...rows), note];
};
