// The layout of a treemap: Bruls, Huizing and van Wijk, "Squarified Treemaps", §3.2.

/** @typedef {{x: number, y: number, width: number, height: number}} Box */

/**
 * @param {number[]} weights positive, the largest first
 * @param {Box} box
 * @returns {Box[]} one for each weight, with an area in proportion to it, and as square as the method finds
 */
export function squarify(weights, box) {
  const scale = (box.width * box.height) / weights.reduce((sum, weight) => sum + weight, 0);
  const areas = weights.map((weight) => weight * scale);
  const boxes = [];
  let { x, y, width, height } = box;
  while (boxes.length < areas.length) {
    const isColumn = width >= height;
    const side = isColumn ? height : width;
    const row = nextRow(areas.slice(boxes.length), side);
    const thickness = row.reduce((sum, area) => sum + area, 0) / side;
    let offset = 0;
    for (const area of row) {
      const length = area / thickness;
      boxes.push(isColumn ? { x, y: y + offset, width: thickness, height: length } : { x: x + offset, y, width: length, height: thickness });
      offset += length;
    }
    if (isColumn) [x, width] = [x + thickness, width - thickness];
    else [y, height] = [y + thickness, height - thickness];
  }
  return boxes;
}

/** Takes areas as long as that improves the row's worst aspect ratio. @param {number[]} areas @param {number} side */
function nextRow(areas, side) {
  let [sum, best] = [0, Infinity];
  for (const [index, area] of areas.entries()) {
    sum += area;
    const squared = (sum / side) ** 2;
    const worst = Math.max(Math.max(...areas.slice(0, index + 1)) / squared, squared / Math.min(...areas.slice(0, index + 1)));
    if (worst > best) return areas.slice(0, index);
    best = worst;
  }
  return areas;
}
