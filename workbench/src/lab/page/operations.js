// What a client can ask a node, as forms. An operation without a form of its own takes its value as JSON.

/** `parts` are the words and fields after the button. `value` makes the operation's value of the fields. */
const requestForm = (label, op, parts = [], value = () => undefined) => ({ label, op, parts, value });

const numberField = (name, initial) => ({ name, initial, type: "number" });
const jsonField = (initial) => ({ name: "value, as JSON", initial, type: "text" });

/**
 * The forms of a workload. A new experiment begins with the first. `fresh` is a number that no step has used, and
 * `current` is the value of key 0.
 */
const formsOf = (workload, fresh, current = 0) => {
  const [key, value] = [numberField("key", 0), numberField("value", fresh)];
  const read = requestForm("Read", "read");
  const counter = [requestForm("Add", "add", [value], (delta) => delta), read];
  const transactions = (label, f) => [
    requestForm(label, "txn", [value, "to key", key], (written, to) => [[f, to, written]]),
    requestForm("Read", "txn", ["key", key], (from) => [["r", from]]),
    requestForm("Run", "txn", [jsonField(`[["r",0],["${f}",1,${fresh}]]`)], (parts) => parts),
  ];
  return {
    "echo": [requestForm("Echo", "echo", [jsonField('"hello"')], (text) => text)],
    "unique-ids": [requestForm("Generate an ID", "generate")],
    "broadcast": [requestForm("Broadcast a value", "broadcast"), read],
    "g-set": [requestForm("Add an element", "add"), read],
    "g-counter": counter,
    "pn-counter": counter,
    "kafka": [
      requestForm("Send", "send", [value, "to key", key], (message, log) => [["send", String(log), message]]),
      requestForm("Assign", "assign", ["key", key], (log) => [String(log)]),
      requestForm("Poll", "poll"),
      requestForm("Crash the client", "crash"),
    ],
    "lin-kv": [
      requestForm("Write", "write", [value, "to key", key], (written, to) => [to, written]),
      requestForm("Read", "read", ["key", key], (from) => [from]),
      requestForm("Cas", "cas", ["key", key, "from", numberField("old value", current), "to", value],
        (of, from, to) => [of, [from, to]]),
    ],
    "txn-rw-register": transactions("Write", "w"),
    "txn-list-append": transactions("Append", "append"),
  }[workload] ?? [];
};

/** The form of an operation that has no form of its own. Its field starts with the run's example, if there is one. */
const jsonForm = ({ examples = {} }, op) => examples[op] === null
  ? requestForm(op, op)
  : requestForm(op, op, [jsonField(JSON.stringify(examples[op]) ?? "")], (value) => value);

/** The step of a form with these texts in its fields. Throws if one is not what the field takes. */
const requestStep = ({ op, parts, value }, node, at, texts = []) => {
  const values = parts.filter((part) => part.type).map(({ type, initial }, place) => {
    const text = texts[place] ?? initial;
    return type === "number" ? Number(text) : text.trim() ? JSON.parse(text) : undefined;
  });
  return { at, do: "ask", node, op, value: value(...values) };
};

/** Whether transactions write the same value to a key twice. */
const writesTwice = (steps) => {
  const parts = steps.flatMap(({ op, value }) => (op === "txn" ? value : []));
  const writes = parts.filter((part) => part?.[0] !== "r").map(String);
  return new Set(writes).size < writes.length;
};

/** The value of the last write or compare-and-set of key 0 that has succeeded by that moment. */
const lastWritten = ({ replies }, at) => {
  const succeeded = replies.filter(({ told, until }) => told === "ok" && until <= at).sort((one, other) => one.until - other.until);
  const last = succeeded.map(requestOf).findLast(({ op, value }) => ["write", "cas"].includes(op) && value?.[0] === 0);
  return last?.value.flat().at(-1);
};

/** A form for each operation of a run's workload at a moment, with a value that none of these steps has used. */
const formsFor = (run, steps, at) => {
  const used = steps.map(({ value }) => value).flat(Infinity).filter(Number.isInteger);
  const own = formsOf(run.workload, Math.max(0, ...used) + 1, lastWritten(run, at));
  const others = run.operations.filter((op) => !own.some((form) => form.op === op));
  return [...own, ...others.map((op) => jsonForm(run, op))];
};

/** The part of a node's menu in which a client asks it for something. `take` is given the step. */
const requestMenu = (forms, node, at, take) => {
  const rows = forms.map((form) => {
    const field = ({ type, name, initial }) =>
      make("input", { type, value: initial, "aria-label": name, ...(initial !== "" && { required: "" }) });
    const parts = form.parts.map((part) => (part.type ? field(part) : part));
    const fields = parts.filter((part) => part.type);
    const send = () => {
      try {
        take(requestStep(form, node, at, fields.map(({ value }) => value)));
      } catch {
        fields[0].setCustomValidity(`Write JSON, such as ${fields[0].defaultValue || "[1, 2]"}`);
        fields[0].reportValidity();
        fields[0].oninput = () => fields[0].setCustomValidity("");
      }
    };
    return labForm("lab-request", send, make("button", { "data-offer": form.label }, form.label), ...parts);
  });
  return make("div", { class: "lab-requests" }, make("p", { class: "lab-small" }, `As a client of ${node}`), ...rows);
};
