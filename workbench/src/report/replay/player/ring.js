// The network: nodes and services on a ring with their cards, cut links, and messages under way.

/** From so many nodes on, they and their messages are drawn small. */
const MANY = 13;

/** From so many on, links are not drawn at all. */
const TOO_MANY = 60;

/** With this many nodes, circles would hide each other, so each node is a thin bar, and paths are faint. */
const CROWDED = 150;

/** A smaller node has no room for its name, or for a word below that. */
const FOR_NAME = 8, FOR_WORD = 20;

/** How far a message keeps to the right of the straight way, so that both directions can be seen. */
const ASIDE = 5;

/** A lost message comes so far: to where the cut is. */
const HALFWAY = 0.5;

/** Here a message is drawn that has made its way, so that one the other way does not hide it. */
const BEFORE_MIDDLE = 0.4;

/** A service is a box of half this size: its name has to fit. */
const SERVICE = { width: 34, height: 13 };

/** The picture's height, unless the `max-height` of its canvas is less. */
const HIGHEST = 460;

/** Below this width, nodes are a little smaller. */
const NARROW = 480;

/** With more messages in the picture, none has a label; and with more than a few, no bare acknowledgement has one. */
const TOO_BUSY = 24, FEW = 4;

/** A label that finds no room is tried again with fewer characters. */
const LABEL_LENGTHS = [LONGEST_LABEL, 15];

/** A leader's crown, as the corners of its outline. */
const CROWN = [[-7, 4], [-8, -4], [-3.5, 0], [0, -5], [3.5, 0], [8, -4], [7, 4]];

class Ring {
  /** `cards` lie on top of `canvas`. */
  constructor(canvas, trace, cards) {
    this.canvas = new Canvas(canvas);
    this.trace = trace;
    this.cards = cards;
    this.isSmall = trace.nodes >= MANY;
    this.dot = this.isSmall ? 4 : 9;
    this.sides = new Map(trace.partitions.map((cut) => [cut, sidesOf(trace, cut)]));
    this.labelLayout = new LabelLayout();
    this.drawn = [];
    this.labels = [];
  }

  layout() {
    const { element } = this.canvas;
    const { nodes, services } = this.trace;
    const width = element.clientWidth;
    const height = Math.min(parseFloat(getComputedStyle(element).maxHeight) || Infinity, HIGHEST);
    if (this.space?.width !== width || this.space.height !== height) {
      const radius = this.isSmall ? 12 : width < NARROW ? FOR_WORD : 22;
      // Clients are outside the ring.
      this.client = radius + (this.isSmall ? 18 : 26);
      // Narrower cards are taller, which may change the arrangement.
      for (let cardWidth = Infinity, narrowest = CARD_WIDTH.most; narrowest < cardWidth; ) {
        cardWidth = narrowest;
        this.space = { width, height, radius, reach: this.client, cards: this.cards.heights(cardWidth) };
        this.arrangement = arrange(nodes, services.length, this.space);
        narrowest = Math.min(...this.arrangement.corners.map(({ card }) => card?.width ?? Infinity));
      }
      const { corners, ring } = this.arrangement;
      const largest = corners.length < 3 ? Infinity : (Math.PI * ring.height) / 2 / corners.length;
      this.radius = clamp(largest, 3, radius);
      [this.nodes, this.services] = [corners.slice(0, nodes), corners.slice(nodes)];
      this.cards.place(corners);
    }
    this.canvas.fit(this.arrangement.height);
  }

  /** Where a node or a service is. */
  placeOf(end) {
    return this.arrangement.corners[end];
  }

  /** Draws a state. `followed` is a value's place; `marked` the message that is pointed at. */
  draw(state, palette, followed, marked) {
    this.layout();
    this.cards.draw(state);
    Object.assign(this, { state, palette, pen: this.canvas.clear(), drawn: [] });
    this.drawTethers();
    this.drawLinks(state.partition);
    if (followed !== undefined) this.drawPath(state, followed);
    const isOfValue = new Set(followed === undefined ? [] : this.trace.copies[followed]);
    // With a single value, the other messages, such as acknowledgements, belong to its story too.
    const showsAll = followed === undefined || this.trace.values.length === 1;
    const isInFocus = (message) => showsAll || isOfValue.has(message) || message === marked;
    for (const flight of state.flights) {
      this.pen.globalAlpha = flight.opacity * (isInFocus(flight.message) ? 1 : 0.18);
      this.drawMessage(flight, isOfValue.has(flight.message));
    }
    this.pen.globalAlpha = 1;
    this.nodes.forEach((_, node) => this.drawNode(node, state, followed));
    this.nodes.forEach((at, node) => this.drawQueue(at, state.queues[node]));
    this.services.forEach((at, place) => this.drawService(at, this.trace.services[place]));
    this.drawLabels(this.drawn.filter(({ message, isDot }) => isDot && isInFocus(message)));
    const mark = this.drawn.find(({ message, isDot }) => message === marked && isDot);
    if (mark) this.circle(mark, this.dot + 4, { stroke: palette.fg, width: 2 });
  }

  /** A line from each node to its card. */
  drawTethers() {
    Object.assign(this.pen, { strokeStyle: this.palette.line, lineWidth: 3 });
    this.arrangement.corners.forEach(({ x, y, card }, end) => {
      if (card && !this.cards.isEmpty(end)) this.line({ x, y }, nearestPoint(card, { x, y }));
    });
  }

  /** Whole links in grey; cut ones dotted in the colour of partitions. */
  drawLinks(cut) {
    const { pen, palette, nodes } = this;
    if (nodes.length > TOO_MANY) return;
    Object.assign(pen, { strokeStyle: palette.line, lineWidth: 1 });
    for (const service of this.isSmall ? [] : this.services) nodes.forEach((node) => this.line(node, service));
    for (let one = 0; one < nodes.length; one++) {
      for (let other = 0; other < one; other++) {
        const isCut = cut && (cut.blocked[one].includes(other) || cut.blocked[other].includes(one));
        if (this.isSmall && !isCut) continue;
        pen.strokeStyle = isCut ? palette.partition : palette.line;
        pen.globalAlpha = isCut && this.isSmall ? 0.35 : 1;
        pen.lineWidth = isCut ? 2 : 1;
        pen.setLineDash(isCut ? [1.5, 6] : []);
        pen.lineCap = "round";
        this.line(nodes[one], nodes[other]);
      }
    }
    pen.globalAlpha = 1;
    pen.setLineDash([]);
  }

  /** The values of messages between servers. A client's request is on its node's card. */
  drawLabels(dots) {
    const { trace, pen, palette, arrangement: { corners } } = this;
    const isBare = (message) => trace.request[message] >= 0 && !Object.keys(trace.payload(message)).length;
    const needsLabel = ({ message }) => trace.src[message] >= 0 && trace.dest[message] >= 0
      && trace.onlyValue(message) === undefined && (dots.length <= FEW || !isBare(message));
    const wanted = this.isSmall || dots.length > TOO_BUSY ? [] : dots.filter(needsLabel);
    // Only one copy of a message is labelled. That is clearest on a link without oncoming traffic.
    const hasOncoming = ({ message }) =>
      dots.some((dot) => trace.src[dot.message] === trace.dest[message] && trace.dest[dot.message] === trace.src[message]);
    wanted.sort((one, other) => hasOncoming(one) - hasOncoming(other));
    pen.font = `500 11px ${palette.font}`;
    const labels = LABEL_LENGTHS.flatMap((length) => wanted.map((dot) => {
      const summary = summarise(trace, dot.message);
      const text = truncated(summary, length);
      return { ...dot, summary, text, sender: trace.src[dot.message], width: pen.measureText(text).width + 8 };
    }));
    const obstacles = [
      ...this.nodes.map((node) => boxAround(node, 2 * this.radius)),
      ...this.services.map((service) => boxAround(service, 2 * SERVICE.width, 2 * SERVICE.height)),
      ...corners.flatMap(({ card }, end) => (card && !this.cards.isEmpty(end) ? [card] : [])),
      ...dots.map((dot) => boxAround(dot, 2 * this.dot)),
    ];
    this.labels = this.labelLayout.place(labels, obstacles, this.canvas);
    for (const { box, text, colour, opacity, ...dot } of this.labels) {
      Object.assign(pen, { globalAlpha: 0.5 * opacity, strokeStyle: colour, lineWidth: 1, fillStyle: palette.surface });
      const edge = nearestPoint(box, dot);
      this.line(between(dot, edge, Math.min(8 / Math.hypot(edge.x - dot.x, edge.y - dot.y), 1)), edge);
      pen.beginPath();
      pen.roundRect(box.x, box.y, box.width, box.height, 4);
      pen.stroke();
      pen.globalAlpha = opacity;
      pen.fill();
      this.write(text, { x: box.x + box.width / 2, y: box.y + box.height / 2 }, 11, colour, "500");
    }
    pen.globalAlpha = 1;
  }

  /** How a value has spread so far, and where every copy was lost for those who lack it. */
  drawPath(state, place) {
    const { trace, pen, palette } = this;
    const tried = new Set();
    for (const message of trace.copies[place]) {
      if (message >= state.ended) break;
      const way = this.way(message);
      const taught = trace.taught.get(message)?.includes(place);
      const isLack = trace.isLost(message) && !state.knows(trace.dest[message], place);
      const link = `${trace.src[message]} ${trace.dest[message]}`;
      if (!way || (!taught && !isLack) || tried.has(link)) continue;
      tried.add(link);
      const to = taught ? way.to : between(way.from, way.to, HALFWAY);
      const colour = palette[taught ? followColour(trace) : "loss"];
      pen.strokeStyle = colour;
      if (trace.nodes >= CROWDED) {
        pen.lineWidth = 0.15;
        this.line(way.from, to);
        continue;
      }
      pen.lineWidth = 2;
      pen.setLineDash(taught ? [] : [5, 4]);
      this.line(way.from, to);
      pen.setLineDash([]);
      if (taught) this.arrowhead(way.from, to, colour);
      else this.cross(to, this.isSmall ? 3 : 6);
    }
  }

  drawNode(node, state, followed) {
    const { pen, palette, radius } = this;
    const { x, y } = this.nodes[node];
    const isCutOff = this.sides.get(state.partition)?.[node] === 0;
    const knows = followed !== undefined && state.knows(node, followed);
    const outage = state.outages[node]?.kind;
    const role = this.cards.tracks.role(node, state);
    const isLeader = role === "leader";
    const isDown = outage === "killed";
    const [fill, ink] = isDown ? ["line", "fg"] : outage ? ["paused", "on-outage"]
      : knows ? [followColour(this.trace), "on-follow"] : isLeader ? ["fg", "surface"] : ["surface", "fg"];
    if (this.trace.nodes >= CROWDED && !outage && !isCutOff && !state.violation?.nodes.includes(node)) {
      const opposite = this.nodes[(node + Math.floor(this.trace.nodes / 2)) % this.trace.nodes];
      pen.strokeStyle = palette[fill === "surface" ? "line" : fill];
      pen.lineWidth = 1.2;
      this.line({ x, y }, between({ x, y }, opposite, -0.04));
      return;
    }
    this.circle({ x, y }, radius, { fill: palette.surface });
    const standing = this.trace.standingAt(node, state.time);
    const isMember = standing === "member";
    const outline = isMember || standing === "joining" ? palette.fg : palette.line;
    this.circle({ x, y }, radius, { fill: palette[fill], stroke: !isDown && outline, width: role === "candidate" ? 4 : 1.5 });
    if (isCutOff) {
      pen.setLineDash([3, 4]);
      this.circle({ x, y }, radius + (this.isSmall ? 2.5 : 5), { stroke: palette.fg, width: 1.5 });
      pen.setLineDash([]);
    }
    if (state.violation?.nodes.includes(node)) {
      const reach = radius + (this.isSmall ? 3 : isCutOff ? 9 : 5);
      this.circle({ x, y }, reach, { stroke: palette.loss, width: 3 });
      drawViolationSign(pen, { x: x - reach * 0.8, y: y - reach * 0.8 }, palette);
    }
    const colourOfName = palette[ink];
    const word = state.outages[node]?.destroyed ? "gone" : isDown ? "down" : (outage ?? (!isMember && standing));
    const hasWord = word && radius >= FOR_WORD;
    const hasCrown = isLeader && !word && radius >= FOR_WORD;
    if (hasWord) this.write(word, { x, y: y + 8 }, 9, colourOfName, "600", 32);
    if (hasCrown) this.polygon(CROWN.map(([dx, dy]) => ({ x: x + dx, y: y + dy - 9 })), colourOfName);
    if (radius >= FOR_NAME) {
      const at = { x, y: hasWord ? y - 5 : hasCrown ? y + 6 : y };
      this.write(this.trace.nameOf(node), at, this.isSmall ? 10 : 14, colourOfName, "600", 2 * radius - 4);
    }
  }

  /** A label on a node's lower edge, with the number of messages that wait for it. */
  drawQueue({ x, y }, length) {
    const { pen, palette, radius } = this;
    if (!length || radius < FOR_NAME) return;
    const text = queueLength(this.trace, length) + (this.isSmall ? "" : " queued");
    pen.font = `600 10px ${palette.font}`;
    const box = boxAround({ x, y: y + radius }, pen.measureText(text).width + 8, 14);
    pen.fillStyle = palette.fg;
    pen.beginPath();
    pen.roundRect(box.x, box.y, box.width, box.height, 4);
    pen.fill();
    this.write(text, { x, y: y + radius }, 10, palette.surface, "600");
  }

  drawService({ x, y }, name) {
    const { pen, palette } = this;
    const { width, height } = SERVICE;
    pen.fillStyle = palette.surface;
    pen.fillRect(x - width, y - height, 2 * width, 2 * height);
    pen.strokeStyle = palette.fg;
    pen.lineWidth = 1.5;
    pen.strokeRect(x - width, y - height, 2 * width, 2 * height);
    this.write(name, { x, y }, 14, palette.fg, "600", 2 * width - 4);
  }

  /** Both ends of a message's way on the canvas; undefined if one of them does not exist. */
  way(message) {
    const src = this.trace.src[message], dest = this.trace.dest[message];
    const node = this.placeOf(src >= 0 ? src : dest), other = this.placeOf(dest >= 0 ? dest : src);
    if (!node || !other || (src < 0 && dest < 0)) return undefined;
    const gap = this.radius + 2;
    if (src >= 0 && dest >= 0) {
      const [dx, dy] = [other.x - node.x, other.y - node.y];
      const length = Math.hypot(dx, dy) || 1;
      const [ux, uy] = [dx / length, dy / length];
      const aside = this.isSmall ? 2 : ASIDE;
      const shift = (end, along) => ({ x: end.x + ux * along - uy * aside, y: end.y + uy * along + ux * aside });
      return { from: shift(node, gap), to: shift(other, -gap) };
    }
    // Requests come in on one side of the node's outside, replies leave on the other.
    const aside = (src < 0 ? 1 : -1) * (this.isSmall ? 3 : 8);
    const { dx, dy } = node;
    const outside = (along) => ({ x: node.x + dx * along - dy * aside, y: node.y + dy * along + dx * aside });
    const [near, far] = [outside(gap), outside(this.client)];
    return src < 0 ? { from: far, to: near } : { from: near, to: far };
  }

  drawMessage({ message, progress, isWhole, opacity }, isFollowed) {
    const { trace, pen, palette } = this;
    const way = this.way(message);
    if (!way) return;
    // A message that will be lost slows down, so that it ends halfway.
    const isLost = trace.isLost(message);
    const share = isLost ? Math.min(progress, ((1 + progress) / 2) * HALFWAY) : progress;
    // A dot stays clear of both nodes.
    const margin = isWhole ? 0 : Math.min(this.dot / Math.hypot(way.to.x - way.from.x, way.to.y - way.from.y), 0.5);
    const at = between(way.from, way.to, margin + share * (1 - 2 * margin));
    const isDoomed = isLost && (isWhole || trace.isDoomedAt(message, this.state.time));
    const value = trace.onlyValue(message);
    const isReply = value === undefined && !isFollowed && trace.field(message, "in_reply_to") !== undefined;
    const colour = palette[isDoomed ? "loss" : isFollowed ? followColour(trace) : isReply ? "reply" : "message"];
    if (isWhole || isFollowed) {
      pen.strokeStyle = colour;
      pen.lineWidth = isFollowed ? 2.5 : 1.5;
      pen.setLineDash(isDoomed ? [5, 4] : isReply ? [2, 4] : []);
      this.line(way.from, at);
      pen.setLineDash([]);
    }
    const angle = Math.atan2(way.to.y - way.from.y, way.to.x - way.from.x);
    const [dx, dy] = [Math.cos(angle), Math.sin(angle)];
    const note = (point, isDot) => this.drawn.push({ message, ...point, dx, dy, colour, opacity, isDot, isDoomed });
    if (isLost && isWhole) {
      note(at, true);
      return this.cross(at, this.isSmall ? 4 : 7);
    }
    const isClients = trace.src[message] < 0 || trace.dest[message] < 0;
    const radius = this.dot * (value !== undefined ? 1 : isReply || isClients ? 0.5 : 0.75);
    // Of a message that has arrived, the dot is drawn on its way, where it hides no node.
    const dot = isWhole ? between(way.from, at, BEFORE_MIDDLE) : at;
    if (isWhole) note(at, false);
    note(dot, true);
    if (isWhole) this.arrowhead(way.from, at, colour);
    else if (!this.isSmall) this.arrowhead(at, { x: at.x + (radius + 7) * dx, y: at.y + (radius + 7) * dy }, colour);
    this.drawDot(dot, radius, value, isClients, colour);
  }

  /** With its value in it, if it has one. A client's is a ring. */
  drawDot(at, radius, value, isClients, colour) {
    const { palette } = this;
    this.circle(at, radius, isClients ? { fill: palette.surface, stroke: colour, width: 1.5 } : { fill: colour });
    if (value === undefined || this.isSmall) return;
    const text = String(value);
    const size = text.length < 3 ? 10 : text.length < 4 ? 8.5 : 6.5;
    this.write(text, at, size, isClients ? palette.fg : palette["on-message"], "600");
  }

  arrowhead(from, to, colour) {
    const angle = Math.atan2(to.y - from.y, to.x - from.x);
    const barb = (turn) => ({ x: to.x + 9 * Math.cos(angle + turn), y: to.y + 9 * Math.sin(angle + turn) });
    this.polygon([to, barb(2.7), barb(-2.7)], colour);
  }

  polygon(corners, colour) {
    const { pen } = this;
    pen.fillStyle = colour;
    pen.beginPath();
    for (const { x, y } of corners) pen.lineTo(x, y);
    pen.fill();
  }

  cross({ x, y }, size) {
    const { pen, palette } = this;
    for (const [colour, width] of [[palette.surface, 6], [palette.loss, 3]]) {
      pen.strokeStyle = colour;
      pen.lineWidth = width;
      this.line({ x: x - size, y: y - size }, { x: x + size, y: y + size });
      this.line({ x: x - size, y: y + size }, { x: x + size, y: y - size });
    }
  }

  line(from, to) {
    this.pen.beginPath();
    this.pen.moveTo(from.x, from.y);
    this.pen.lineTo(to.x, to.y);
    this.pen.stroke();
  }

  circle({ x, y }, radius, { fill, stroke, width }) {
    const { pen } = this;
    pen.beginPath();
    pen.arc(x, y, radius, 0, 2 * Math.PI);
    if (fill) {
      pen.fillStyle = fill;
      pen.fill();
    }
    if (stroke) {
      pen.strokeStyle = stroke;
      pen.lineWidth = width;
      pen.stroke();
    }
  }

  /** Writes a word around a place, no wider than `most` if that is given. */
  write(text, { x, y }, size, colour, weight, most) {
    const { pen } = this;
    pen.fillStyle = colour;
    pen.font = `${weight} ${size}px ${this.palette.font}`;
    pen.textAlign = "center";
    pen.textBaseline = "middle";
    pen.fillText(text, x, y + 0.5, most);
  }

  /** The node or service under a pointer, or whose card is. */
  endAt(event) {
    const { x, y } = this.canvas.at(event);
    const end = this.arrangement.corners.findIndex((corner) => Math.hypot(corner.x - x, corner.y - y) <= this.radius + 2);
    return end < 0 ? this.cards.at(event) : end;
  }

  /** The message that is drawn nearest to a pointer, if one is near. */
  messageAt(event) {
    const { x, y } = this.canvas.at(event);
    let found, least = 14;
    for (const drawn of this.drawn) {
      const distance = Math.hypot(drawn.x - x, drawn.y - y);
      if (distance < least) [found, least] = [drawn.message, distance];
    }
    return found;
  }
}

/** A followed value has a colour of its own only if there are other values to tell it from. */
const followColour = (trace) => (trace.values.length > 1 ? "follow" : "message");

const nearestPoint = (box, { x, y }) => ({
  x: clamp(x, box.x, box.x + box.width),
  y: clamp(y, box.y, box.y + box.height),
});

const between = (from, to, share) => ({
  x: from.x + (to.x - from.x) * share,
  y: from.y + (to.y - from.y) * share,
});

/** By node, 0 or 1 if a partition has two sides; nothing if it has none, as a ring. */
const sidesOf = (trace, { sides, blocked }) => {
  const names = sides.split(" | ").map((side) => side.split(" "));
  const sideOf = (node) => names.findIndex((side) => side.includes(trace.nameOf(node)));
  return names.length === 2 ? blocked.map((_, node) => sideOf(node)) : undefined;
};
