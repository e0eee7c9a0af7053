// What can be done to a node, a link or a message at a moment.
//
// An offer has a `label`, perhaps a `key`, and the `step` that it adds. One that `isFault` may break the promise.

const faultOffer = (label, key, step) => ({ label, key, step, isFault: true });

/** Those of the links that are cut at a moment. */
const cutAmong = (links, { trace }, at) => {
  const partition = trace.partitionAt(at);
  const cut = new Set(partition ? trace.linksCutBy(partition).map(String) : []);
  return links.filter((link) => cut.has(String(link)));
};

/** Adds a node to the members that were last asked for, or removes it. Steps at the same moment add up to one change. */
const membershipOffer = (node, { trace, names, steps }, at) => {
  if (!trace.standings.length || trace.standingAt(node, at) === "removed") return undefined;
  const standing = (name) => trace.standingAt(names.indexOf(name), at);
  const asked = steps.findLast((step) => step.do === "reconfigure" && step.at <= at)?.members;
  const isWanted = (name) => standing(name) !== "removed" && (asked?.includes(name) ?? standing(name) === "member");
  const members = names.filter((name) => isWanted(name) !== (name === names[node]));
  const step = { at, do: "reconfigure", members, node: names[0], grace_period: 0 };
  return members.length > 0 && faultOffer(isWanted(names[node]) ? "Remove from members" : "Add to members", "m", step);
};

const nodeOffers = ({ node }, run, at) => {
  const nodes = [run.names[node]];
  const links = linksOf(nodes[0], run.names);
  const cut = cutAmong(links, run, at).length;
  const { kind: outage, destroyed } = run.trace.outageAt(node, at) ?? {};
  if (destroyed) return [];
  return [
    cut < links.length && faultOffer("Cut off", "x", { at, do: "cut", links }),
    cut > 0 && { label: "Reconnect", key: "r", step: { at, do: "heal", links } },
    outage !== "killed" && faultOffer("Kill", "k", { at, do: "kill", nodes }),
    outage === "killed" && { label: "Restart", key: "s", step: { at, do: "start", nodes } },
    !outage && faultOffer("Pause", "p", { at, do: "pause", nodes }),
    outage === "paused" && { label: "Resume", key: "p", step: { at, do: "resume", nodes } },
    membershipOffer(node, run, at),
  ];
};

const linkOffers = ({ links }, run, at) => {
  const cut = cutAmong(links, run, at).length;
  const oneWay = (link) => faultOffer(`Cut only ${link.join(" → ")}`, undefined, { at, do: "cut", links: [link] });
  return [
    cut < 2 && faultOffer("Cut", "x", { at, do: "cut", links }),
    cut > 0 && { label: "Heal", key: "r", step: { at, do: "heal", links } },
    ...(cut === 0 ? links.map(oneWay) : []),
  ];
};

/** The step remembers what the message `was`: an earlier change may put another one in its place. */
const messageOffers = ({ message }, run, at) => {
  const sent = Math.max(run.trace.sent[message], 0);
  const step = { at: sent, do: "message", ...run.placeOf(message), was: kindOf(run.trace, message) };
  const old = run.stepOf(message);
  const latency = Math.max(Math.round((at - run.trace.sent[message]) * 1000), 0);
  const isHeld = old?.latency === HELD;
  // A latency and a second copy combine, but a drop replaces both.
  const kept = { ...old, ...step, lost: undefined };
  const canArrive = at < run.to;
  return [
    isHeld && canArrive && { label: "Release now", key: "g", step: { ...kept, latency } },
    !old?.lost && faultOffer("Drop", "d", { ...step, lost: true }),
    !old?.duplicated && faultOffer("Deliver twice", "2", { ...kept, duplicated: true }),
    !isHeld && faultOffer("Hold", "h", { ...kept, latency: HELD }),
    !isHeld && canArrive && { label: "Deliver now", key: "g", step: { ...kept, latency } },
  ];
};

const offersFor = (target, run, at) =>
  ({ node: nodeOffers, link: linkOffers, message: messageOffers })[target.kind](target, run, at).filter(Boolean);
