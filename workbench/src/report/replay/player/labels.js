// @ts-check
// Where the labels of messages go. Each takes the first free spot around its message, or is omitted.

// biome-ignore-all lint/correctness/noUnusedVariables: the scripts share one scope

/**
 * A label for the dot at (x, y), which moves in the direction (dx, dy).
 * @typedef {Point & { message: number, sender: number, text: string, width: number, dx: number, dy: number }} Label
 */

const LABEL_HEIGHT = 16;

/** More labels than this can't be read at a glance. */
const MOST_LABELS = 8;

/** The spots around a dot, as angles from the right-hand side of its path. */
const LABEL_ANGLES = [0, 1, -1, 2, -2, 4, 3, -3].map((eighths) => (eighths * Math.PI) / 4);

class LabelLayout {
  constructor() {
    /**
     * The spot of each label in the last frame. A label keeps its spot while it can, so that it doesn't flicker.
     * @type {Map<number, number>}
     */
    this.angles = new Map();
  }

  /**
   * Of the copies that a node sends to several peers, only one is labelled.
   * @type {(labels: Label[], obstacles: Box[], canvas: { width: number, height: number }) => (Label & Box)[]}
   */
  place(labels, obstacles, canvas) {
    /** @type {(Label & Box)[]} */
    const placed = [];
    const isFree = (/** @type {Box} */ box) =>
      box.y >= 0 &&
      box.y + box.height <= canvas.height &&
      [obstacles, placed].every((boxes) => !boxes.some((other) => overlaps(box, other)));
    const before = this.angles;
    this.angles = new Map();
    for (const label of labels) {
      if (placed.length === MOST_LABELS) break;
      if (placed.some(({ sender, text }) => sender === label.sender && text === label.text)) continue;
      const boxAt = (/** @type {number} */ angle) => {
        const direction = Math.atan2(label.dx, -label.dy) + angle;
        const x = label.x + Math.cos(direction) * 15 + clamp(Math.cos(direction) * 1.5, -1, 1) * (label.width / 2);
        const y = label.y + clamp(Math.sin(direction) * 1.5, -1, 1) * (LABEL_HEIGHT / 2 + 13);
        const centre = { x: clamp(x, label.width / 2, canvas.width - label.width / 2), y };
        return boxAround(centre, label.width, LABEL_HEIGHT);
      };
      const angle = [before.get(label.message) ?? 0, ...LABEL_ANGLES].find((one) => isFree(boxAt(one)));
      if (angle === undefined) continue;
      this.angles.set(label.message, angle);
      placed.push({ ...label, ...boxAt(angle) });
    }
    return placed;
  }
}
