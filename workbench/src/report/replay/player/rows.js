// @ts-check
// The rows of a card: one function for each shape of state. Every row is one line of text.

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/** How many keys a card shows. */
const MOST_KEYS = 4;

/** How many colours terms cycle through. See replay.css. */
const TERM_COLOURS = 4;

/** @type {(kind: string, ...children: (Node | string)[]) => HTMLElement} */
const cardRow = (kind, ...children) =>
  make("div", { class: `replay-row replay-row-${kind}` }, ...children.flatMap((child) => [child, " "]));

/** @type {(name: string, text: string) => HTMLElement} */
const rowPart = (name, text) => make("span", { class: `replay-${name}`, title: text }, text);

/**
 * Words that only screen readers need, because the picture says the same with a colour or a line.
 * @type {(text: string) => HTMLElement}
 */
const spoken = (text) => make("span", { class: "replay-spoken" }, text);

/**
 * Keys with their values. A key of the last change shows the value that it replaced, and a key on which `peers`
 * disagree is marked. Those keys come first if there are too many. A value that has no key is called `name`.
 * @type {(reading: Reading, name: string, peers?: Json[]) => HTMLElement[]}
 */
const keyRows = ({ value, previous, isRecent }, name, peers = []) => {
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
    .map(({ key, now, isChanged, differs }) => {
      const old = isChanged ? before.get(key) : undefined;
      const row = cardRow(
        "key",
        rowPart("name", keyText(key)),
        ...(old === undefined ? [] : [make("del", {}, spoken("was "), valueText(old)), spoken("now")]),
        rowPart("value", valueText(now)),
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
 * The entries of a log up to index `last`, as cells with their terms. Logs that share `last` line up.
 * @type {(shown: Json | undefined, last: number, cells: number) => HTMLElement[]}
 */
const logCells = (shown, last, cells) => {
  const log = logOf(shown);
  const first = Math.max(last - cells, 0) + 1;
  return Array.from({ length: cells }, (_, offset) => {
    const index = first + offset;
    const entry = log?.entries[index - log.start - 1];
    if (!entry) return make("span", { class: "replay-cell replay-vacant" }, log && index <= log.start ? "…" : "");
    const { term, label, isCommitted } = entry;
    const status = isCommitted ? "committed" : "uncommitted";
    const words = `entry ${index}, term ${term}, ${status}${label && `: ${label}`}`;
    const names = `replay-cell replay-entry replay-is-${status} replay-term-${Number(term) % TERM_COLOURS}`;
    return make("span", { class: names, role: "img", "aria-label": words, title: words }, term);
  });
};

/**
 * What a server shows of itself. `last` is the length of the longest log in the cluster.
 * @type {(reading: Reading, last: number, cells: number) => HTMLElement[]}
 */
const shownRows = (reading, last, cells) => {
  const { value, previous, isRecent } = reading;
  if (!isObject(value)) return keyRows(reading, "state");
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
  if (logOf(value)) rows.push(cardRow("cells", spoken("log"), ...logCells(value, last, cells)));
  return [...rows, ...keyRows({ ...reading, value: plainFields(value), previous: plainFields(previous) }, "")];
};

/**
 * The fields of a server's own state that are rows of a name and a value.
 * @type {(shown: Json | undefined) => Json}
 */
const plainFields = (shown) => {
  if (!isObject(shown)) return null;
  const special = ["role", "term", ...(Array.isArray(shown.log) ? ["log", "committed", "log_start"] : [])];
  return Object.fromEntries(Object.entries(shown).filter(([name]) => !special.includes(name)));
};

/** @type {(value: Json) => number} */
const keyRowCount = (value) => {
  const { entries, omitted } = entriesOf(value, "");
  return Math.min(entries.size + omitted, MOST_KEYS);
};

/** @type {(shown: Json) => number} */
const shownRowCount = (shown) => {
  if (!isObject(shown)) return keyRowCount(shown);
  return (
    Number("role" in shown || "term" in shown) + Number(Array.isArray(shown.log)) + keyRowCount(plainFields(shown))
  );
};

/** @type {(reading: Reading) => HTMLElement} */
const diskRow = ({ value, isRecent }) => {
  const { text = "", synced, torn } = isObject(value) ? value : {};
  const flag = torn ? [rowPart("torn", "torn")] : synced === false ? [rowPart("unsynced", "unsynced")] : [];
  const row = cardRow("disk", rowPart("name", "disk"), ...flag, rowPart("text", valueText(text) || "empty"));
  row.classList.toggle("replay-changed", isRecent);
  return row;
};

/** @type {(trace: PlayerTrace, overwrite: Overwrite) => HTMLElement[]} */
const overwriteRows = (trace, { message, victim, value, read }) => {
  const writer = trace.src[message];
  const whose = victim === writer ? "its own" : `${trace.nameOf(victim)}'s`;
  return [
    `${trace.nameOf(writer)} overwrote ${whose} ${valueText(value)}`,
    read === undefined ? "it had read no value" : `it had read ${valueText(read)}`,
  ].map((text) => cardRow("overwrite", rowPart("text", text)));
};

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
    rowPart("type", trace.type(request)),
    rowPart("text", payloadText(trace.payload(request))),
    isReply
      ? rowPart("outcome", `→ ${summariseOutcome(trace, message)}`)
      : make("span", { class: "replay-outcome", role: "img", "aria-label": "waiting" }, "→ ?"),
  );
};
