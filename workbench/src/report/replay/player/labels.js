// @ts-check
// Where the labels of messages go. Each takes the first free spot around its message, is abridged, or is omitted.

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/**
 * A label for the dot at (x, y), which moves in the direction (dx, dy). Its `text` is the `summary`, or its start.
 * @typedef {Point & { message: number, sender: number, dx: number, dy: number }} MessageDot
 * @typedef {MessageDot & { summary: string, text: string, width: number }} Label
 * @typedef {Label & { box: Box }} PlacedLabel
 * @typedef {{ angle: number, gap: number }} Spot
 */

const LABEL_HEIGHT = 16;

/** More labels than this can't be read at a glance. */
const MOST_LABELS = 8;

/** The spots around a dot, best first: an angle from the right-hand side of its path, and a distance. */
const LABEL_SPOTS = [14, 32].flatMap((gap) =>
  [0, 1, -1, 2, -2, 4, 3, -3].map((eighths) => ({ angle: (eighths * Math.PI) / 4, gap })),
);

class LabelLayout {
  constructor() {
    /**
     * The spot of each label in the last frame. A label keeps its spot while it can, so that it doesn't flicker.
     * @type {Map<number, Spot>}
     */
    this.spots = new Map();
  }

  /**
   * Of the copies that a node sends to several peers, only one is labelled. A message may have several labels, in
   * order of preference, and gets the first one that fits.
   * @type {(labels: Label[], obstacles: Box[], canvas: { width: number, height: number }) => PlacedLabel[]}
   */
  place(labels, obstacles, canvas) {
    /** @type {PlacedLabel[]} */
    const placed = [];
    const isFree = (/** @type {Box} */ box) =>
      box.y >= 0 &&
      box.y + box.height <= canvas.height &&
      !obstacles.some((obstacle) => overlaps(box, obstacle)) &&
      !placed.some((label) => overlaps(box, label.box));
    const before = this.spots;
    this.spots = new Map();
    for (const label of labels) {
      if (placed.length === MOST_LABELS) break;
      if (placed.some(({ sender, summary }) => sender === label.sender && summary === label.summary)) continue;
      const boxAt = (/** @type {Spot} */ { angle, gap }) => {
        const direction = Math.atan2(label.dx, -label.dy) + angle;
        const x = label.x + Math.cos(direction) * gap + clamp(Math.cos(direction) * 1.5, -1, 1) * (label.width / 2);
        const y = label.y + clamp(Math.sin(direction) * 1.5, -1, 1) * (LABEL_HEIGHT / 2 + gap);
        const centre = { x: clamp(x, label.width / 2, canvas.width - label.width / 2), y };
        return boxAround(centre, label.width, LABEL_HEIGHT);
      };
      const spot = [before.get(label.message) ?? LABEL_SPOTS[0], ...LABEL_SPOTS].find((one) => isFree(boxAt(one)));
      if (!spot) continue;
      this.spots.set(label.message, spot);
      placed.push({ ...label, box: boxAt(spot) });
    }
    return placed;
  }
}
