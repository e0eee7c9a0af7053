// Scrolls to an element, and gives its middle once that is the same in two frames.
async (selector) => {
  let last;
  for (let frame = 0; frame < 300; frame++) {
    await new Promise(requestAnimationFrame);
    const element = document.querySelector(selector);
    element?.scrollIntoView({ block: "center", inline: "center", behavior: "instant" });
    const box = element?.getClientRects()[0];
    const point = box && [box.x + box.width / 2, box.y + box.height / 2];
    if (point && String(point) === String(last)) return point;
    last = point;
  }
  throw new Error(`${selector} does not stand still`);
}
