// @ts-check
// The rows of a card: one function for each shape of state. A row wraps rather than hiding a value.

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/** How many keys a card shows. */
const MOST_KEYS = 4;

/** A longer text is truncated on a card. The inspector has all of it. */
const LONGEST_TEXT = 72;

/** How many colours terms cycle through. See replay.css. */
const TERM_COLOURS = 4;

/** @type {(kind: string, ...children: (Node | string)[]) => HTMLElement} */
const cardRow = (kind, ...children) =>
  make("div", { class: `replay-row replay-row-${kind}` }, ...children.flatMap((child) => [child, " "]));

/** @type {(name: string, text: string) => HTMLElement} */
const rowPart = (name, text) => make("span", { class: `replay-${name}` }, truncated(text, LONGEST_TEXT));

/**
 * A value. A map, such as Raft's `next_index`, wraps only between its entries.
 * @type {(value: Json) => HTMLElement}
 */
const valuePart = (value) => {
  const entries = isObject(value) && !("" in value) && !isBallot(value) ? Object.entries(value) : [];
  const texts = entries.map(([key, field]) => `${key}:${valueText(field)}`);
  if (!texts.length || texts.join(" ").length > LONGEST_TEXT) return rowPart("value", valueText(value));
  return make("span", { class: "replay-value replay-map" }, ...texts.flatMap((text) => [make("span", {}, text), " "]));
};

/**
 * Words that only screen readers need, because the picture says the same with a colour or a line.
 * @type {(text: string) => HTMLElement}
 */
const spoken = (text) => make("span", { class: "replay-spoken" }, text);

/**
 * Keys with their values. A key of the last change shows the value that it replaced, and a key on which `peers`
 * disagree is marked. Those keys come first if there are too many. A value that has no key is called `name`.
 * The replaced value is omitted if the row would be longer than `width` characters.
 * @type {(reading: Reading, name: string, width: number, peers?: Json[]) => HTMLElement[]}
 */
const keyRows = ({ value, previous, isRecent }, name, width, peers = []) => {
  const { entries, omitted } = entriesOf(value, name);
  const before = entriesOf(previous, name).entries;
  const others = peers.map((peer) => entriesOf(peer, name));
  const keys = [...entries].map(([key, now]) => ({
    key,
    now,
    isChanged: !isEqual(now, before.get(key)),
    differs: others.some((other) => (other.entries.has(key) ? !isEqual(now, other.entries.get(key)) : !other.omitted)),
  }));
  const total = keys.length + omitted;
  const ranked = keys.toSorted((one, other) => +other.isChanged - +one.isChanged || +other.differs - +one.differs);
  const chosen = ranked.slice(0, total > MOST_KEYS ? MOST_KEYS - 1 : MOST_KEYS);
  const rows = keys
    .filter((key) => chosen.includes(key))
    .map(({ key, now, isChanged, differs }, index, shown) => {
      // Below `key 0`, a field `promised 0` needs no number.
      const suffix = /^key( \S+)$/.exec(shown[index - 1]?.key ?? "")?.[1];
      const label = suffix && key.endsWith(suffix) ? key.slice(0, -suffix.length) : keyText(key);
      const replaced = isChanged ? before.get(key) : undefined;
      const fits = `${label} ${valueText(replaced ?? null)} → ${valueText(now)}${differs ? " ≠" : ""}`.length <= width;
      const old = fits ? replaced : undefined;
      const row = cardRow(
        "key",
        rowPart("name", label),
        ...(old === undefined ? [] : [make("del", {}, spoken("was "), valueText(old)), spoken("now")]),
        valuePart(now),
        ...(differs ? [rowPart("differs", "≠")] : []),
      );
      row.classList.toggle("replay-changed", isChanged && isRecent);
      return row;
    });
  if (total > rows.length) rows.push(cardRow("note", counted(total - rows.length, "more key")));
  return rows;
};

/**
 * A set, with a gap for each element that only `peers` have. If they don't fit in `cells`, only their numbers.
 * @type {(reading: Reading, peers: Json[], cells: number) => HTMLElement}
 */
const setRow = ({ value, previous, isRecent }, peers, cells) => {
  const [own, before, ...others] = [value, previous, ...peers].map((set) => entriesOf(set, ""));
  const all = [...new Set([own, ...others].flatMap(({ entries }) => [...entries.keys()]))];
  const size = own.entries.size + own.omitted;
  const isAbridged = [own, ...others].some(({ omitted }) => omitted);
  if (!all.length) return cardRow("note", "empty set");
  if (isAbridged || all.length > cells || all.some((element) => element.length > 2)) {
    // Of abridged sets, only the sizes can be compared.
    const differs = isAbridged && others.some(({ entries, omitted }) => entries.size + omitted !== size);
    const missing = !isAbridged && all.length > size ? [rowPart("differs", `−${all.length - size}`)] : [];
    const row = cardRow(
      "key",
      rowPart("value", counted(size, "value")),
      ...(differs ? [rowPart("differs", "≠")] : missing),
    );
    row.classList.toggle("replay-changed", isRecent);
    return row;
  }
  const cell = (/** @type {string} */ element) => {
    if (!own.entries.has(element)) return make("span", { class: "replay-cell replay-absent" }, spoken("no "), element);
    const isNew = isRecent && !before.entries.has(element);
    return make("span", { class: `replay-cell replay-present${isNew ? " replay-changed" : ""}` }, element);
  };
  return cardRow("cells", ...all.sort((one, other) => Number(one) - Number(other)).map(cell));
};

/**
 * For each state, the last index of the window of `cells` entries in which its log is shown. Logs of similar lengths
 * share a window, so that they line up. A much shorter log gets its own, because it would look empty in theirs.
 * No window starts after the entry at index `conflict`.
 * @type {(states: (Json | undefined)[], cells: number, conflict?: number) => number[]}
 */
const logWindows = (states, cells, conflict = Infinity) => {
  const half = Math.floor(cells / 2);
  const ends = states.map((state) => Math.min(logOf(state)?.end ?? 0, conflict + Math.max(half - 1, 0)));
  const fits = (/** @type {number} */ end, /** @type {number} */ last) =>
    end === 0 || (end <= last && (last === cells || last - end < Math.max(half, 1)));
  /** @type {number[]} */
  const windows = [];
  for (const end of ends.toSorted((one, other) => other - one)) {
    if (!windows.some((last) => fits(end, last))) windows.push(Math.max(end, cells));
  }
  return ends.map((end) => windows.find((last) => fits(end, last)) ?? cells);
};

/** @type {(words: string) => HTMLElement} */
const hiddenEntries = (words) =>
  make("span", { class: "replay-cell replay-vacant", role: "img", "aria-label": words, title: words }, "…");

/**
 * The entries of a log up to index `last`, as cells with their terms. If the log continues beyond either end, the cell
 * at that end says so instead. The entry at index `conflict` is marked.
 * @type {(shown: Json | undefined, last: number, cells: number, conflict?: number) => HTMLElement[]}
 */
const logCells = (shown, last, cells, conflict) => {
  const log = logOf(shown);
  const first = Math.max(last - cells, 0) + 1;
  return Array.from({ length: cells }, (_, offset) => {
    const index = first + offset;
    const entry = log?.entries[index - log.start - 1];
    if (entry && index !== conflict) {
      if (index === first && first > 1) return hiddenEntries(`entries 1 to ${index} are not shown`);
      if (index === last && log.end > last) return hiddenEntries(`entries ${index} to ${log.end} are not shown`);
    }
    if (!entry) return make("span", { class: "replay-cell replay-vacant" }, log && index <= log.start ? "…" : "");
    const { term, label, isCommitted } = entry;
    const status = isCommitted ? "committed" : "uncommitted";
    const mark = index === conflict ? "conflicting" : "";
    const words = `entry ${index}, term ${term}, ${status}${mark && `, ${mark}`}${label && `: ${commandText(label)}`}`;
    const names = `replay-cell replay-entry replay-is-${status} replay-term-${Number(term) % TERM_COLOURS}`;
    return make(
      "span",
      { class: names + (mark && ` replay-${mark}`), role: "img", "aria-label": words, title: words },
      term,
    );
  });
};

/**
 * What a server shows of itself, in rows of `width` characters. `log` is the cells of its log.
 * @type {(reading: Reading, log: HTMLElement[], width: number) => HTMLElement[]}
 */
const shownRows = (reading, log, width) => {
  const { value, previous, isRecent } = reading;
  if (!isObject(value)) return keyRows(reading, "state", width);
  const { role, term } = value;
  const rows = [];
  if (role !== undefined || term !== undefined) {
    const name = valueText(role ?? "");
    const row = cardRow("role", rowPart("role", name), term === undefined ? "" : `term ${valueText(term)}`);
    row.dataset.role = name.toLowerCase();
    const isNew = isObject(previous) && !isEqual([role, term], [previous.role, previous.term]);
    row.classList.toggle("replay-changed", isRecent && isNew);
    rows.push(row);
  }
  if (logOf(value)) rows.push(cardRow("cells", spoken("log"), ...log));
  return [...rows, ...keyRows({ ...reading, value: plainFields(value), previous: plainFields(previous) }, "", width)];
};

/**
 * The fields of a server's own state that are rows of a name and a value. An empty map gets no row.
 * @type {(shown: Json | undefined) => Json}
 */
const plainFields = (shown) => {
  if (!isObject(shown)) return null;
  const special = ["role", "term", ...(Array.isArray(shown.log) ? ["log", "committed", "log_start"] : [])];
  return Object.fromEntries(
    Object.entries(shown).filter(([name, value]) => !special.includes(name) && !isEqual(value, {})),
  );
};

/**
 * A disk, while a kill could damage it or has done so. Otherwise, the inspector shows it.
 * @type {(reading: Reading) => HTMLElement[]}
 */
const diskRows = ({ value }) => {
  const { text = "", synced, torn } = isObject(value) ? value : {};
  const flag = synced === false ? "unsynced" : torn ? "torn" : undefined;
  return flag
    ? [cardRow("disk", rowPart("name", "disk"), rowPart(flag, flag), rowPart("text", truncated(valueText(text), 10)))]
    : [];
};

/** @type {(mark: ViolationMark) => HTMLElement} */
const violationRow = ({ text }) =>
  cardRow(
    "violation",
    make("i", { class: "replay-sign-violation", role: "img", "aria-label": "violation:" }),
    rowPart("text", text),
  );

/**
 * A client's request and, if `message` is the reply, its outcome.
 * @type {(trace: PlayerTrace, message: number) => HTMLElement}
 */
const clientRow = (trace, message) => {
  const isReply = trace.dest[message] < 0;
  const request = isReply ? trace.request[message] : message;
  return cardRow(
    "client",
    spoken("client:"),
    rowPart("text", summariseRequest(trace, request)),
    isReply
      ? rowPart("outcome", `→ ${summariseOutcome(trace, message)}`)
      : make("span", { class: "replay-outcome", role: "img", "aria-label": "waiting" }, "→ ?"),
  );
};
