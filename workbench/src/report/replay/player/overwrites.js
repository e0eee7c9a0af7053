// @ts-check
// Finds lost updates in the messages to a service. A node reads a key and then writes it, but in between the key has
// changed: n0 and n1 both read 0, n0 writes 1, and n1 overwrites that 1 without ever having seen it.

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/**
 * `message` replaced `value`, which `victim` had written, although its sender had `read` something else.
 * `until` is the next message that writes the key.
 * @typedef {{ message: number, until: number, victim: number, value: Json, read: Json | undefined }} Overwrite
 */

/** The error code of a read of a key that doesn't exist. */
const KEY_DOES_NOT_EXIST = 20;

/** @type {(trace: PlayerTrace, service: number) => Overwrite[]} */
const findOverwrites = (trace, service) => {
  /** @type {Overwrite[]} */
  const found = [];
  /** @type {Map<string, { value: Json, writer: number, overwrite?: Overwrite }>} */
  const stored = new Map();
  /**
   * By node and key: the replies with the value that it read last. Each write uses one up.
   * @type {Map<string, number[]>}
   */
  const reads = new Map();
  const valueIn = (/** @type {number} */ message) => trace.payload(message).value;
  const keyIn = (/** @type {number} */ message) => JSON.stringify(trace.payload(message).key);

  const noteRead = (/** @type {number} */ reply) => {
    const { value, code } = trace.payload(reply);
    if (value === undefined && code !== KEY_DOES_NOT_EXIST) return;
    const name = `${trace.dest[reply]} ${keyIn(trace.request[reply])}`;
    const earlier = reads.get(name) ?? [];
    if (earlier.length && isEqual(valueIn(earlier[0]), value)) earlier.push(reply);
    else reads.set(name, [reply]);
  };

  /** @type {(message: number, value: Json, isBlind: boolean) => void} */
  const noteWrite = (message, value, isBlind) => {
    const [key, writer] = [keyIn(message), trace.src[message]];
    const before = stored.get(key);
    if (before?.overwrite) before.overwrite.until = message;
    const reply = reads.get(`${writer} ${key}`)?.shift();
    const hasRead = reply !== undefined && trace.ended[reply] <= trace.sent[message];
    const overwrite =
      isBlind && before && hasRead && !isEqual(valueIn(reply), before.value)
        ? { message, until: Infinity, victim: before.writer, value: before.value, read: valueIn(reply) }
        : undefined;
    if (overwrite) found.push(overwrite);
    stored.set(key, { value, writer, overwrite });
  };

  for (let message = 0; message < trace.count; message++) {
    if (!trace.arrives(message)) continue;
    const request = trace.request[message];
    if (trace.src[message] === service && request >= 0 && trace.type(request) === "read") noteRead(message);
    if (trace.dest[message] !== service) continue;
    const { value, from, to } = trace.payload(message);
    const before = stored.get(keyIn(message));
    if (trace.type(message) === "write") noteWrite(message, value, true);
    else if (trace.type(message) === "cas" && (!before || isEqual(from, before.value))) noteWrite(message, to, false);
  }
  return found;
};
