// Scrolls to an element, and gives its middle once that is the same in four frames. Two are too few: a player
// notices a new layout only at the end of a frame, and repaints in the next one, after this script has measured.
async (selector) => {
  let last;
  let stillFrames = 0;
  for (let frame = 0; frame < 300; frame++) {
    await new Promise(requestAnimationFrame);
    const element = document.querySelector(selector);
    element?.scrollIntoView({ block: "center", inline: "center", behavior: "instant" });
    const box = element?.getClientRects()[0];
    const point = box && [box.x + box.width / 2, box.y + box.height / 2];
    stillFrames = point && String(point) === String(last) ? stillFrames + 1 : 1;
    if (stillFrames === 4) return point;
    last = point;
  }
  throw new Error(`${selector} does not stand still`);
}
