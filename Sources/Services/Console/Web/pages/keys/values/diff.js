// The differences between two lists of lines: Myers, "An O(ND) Difference Algorithm and Its Variations", §3.

/** @typedef {{kind: "same"|"removed"|"added", text: string, before: number, after: number}} Line The numbers count from 0; -1: not on that side. */

/** Beyond so many edits the search would freeze the page. All between the common start and end then counts as replaced. */
const EDITS_MAX = 1000;

/**
 * @param {string[]} before
 * @param {string[]} after
 * @returns {Line[]}
 */
export function diffLines(before, after) {
  const shorter = Math.min(before.length, after.length);
  let start = 0;
  while (start < shorter && before[start] === after[start]) start++;
  let end = 0;
  while (end < shorter - start && before.at(-1 - end) === after.at(-1 - end)) end++;
  const middle = commonLines(before.slice(start, before.length - end), after.slice(start, after.length - end));

  const lines = [];
  let [x, y] = [0, 0];
  const advanceTo = (untilX, untilY) => {
    while (x < untilX) lines.push({ kind: "removed", text: before[x], before: x++, after: -1 });
    while (y < untilY) lines.push({ kind: "added", text: after[y], before: -1, after: y++ });
  };
  const keep = () => lines.push({ kind: "same", text: before[x], before: x++, after: y++ });
  while (x < start) keep();
  for (const [commonX, commonY] of middle) {
    advanceTo(start + commonX, start + commonY);
    keep();
  }
  advanceTo(before.length - end, after.length - end);
  while (x < before.length) keep();
  return lines;
}

/** @param {string[]} before @param {string[]} after @returns {[number, number][]} the positions of a longest common subsequence */
function commonLines(before, after) {
  // rounds[d][d + k] is how far into `before` a path with d edits gets on the diagonal k = x - y.
  const rounds = [];
  const comesFromAbove = (d, k) => k === -d || (k !== d && rounds[d - 1][d + k - 2] < rounds[d - 1][d + k]);
  const afterEdit = (d, k) => (d === 0 ? 0 : comesFromAbove(d, k) ? rounds[d - 1][d + k] : rounds[d - 1][d + k - 2] + 1);
  const walkBack = (d, k) => {
    const common = [];
    for (; d >= 0; d--) {
      for (let x = rounds[d][d + k] - 1; x >= afterEdit(d, k); x--) common.push([x, x - k]);
      if (d > 0) k += comesFromAbove(d, k) ? 1 : -1;
    }
    return common.reverse();
  };
  for (let d = 0; d <= EDITS_MAX; d++) {
    rounds.push(new Int32Array(2 * d + 1));
    for (let k = -d; k <= d; k += 2) {
      let x = afterEdit(d, k);
      while (x < before.length && x - k < after.length && before[x] === after[x - k]) x++;
      rounds[d][d + k] = x;
      if (x >= before.length && x - k >= after.length) return walkBack(d, k);
    }
  }
  return [];
}

/**
 * Replaces each run of unchanged lines that are further than `context` from a change by its length.
 * @param {Line[]} lines
 * @param {number} context
 * @returns {(Line|number)[]}
 */
export function withContext(lines, context) {
  const isNear = new Uint8Array(lines.length);
  lines.forEach((line, index) => line.kind !== "same" && isNear.fill(1, Math.max(0, index - context), index + context + 1));
  const shown = [];
  lines.forEach((line, index) => {
    if (isNear[index]) shown.push(line);
    else if (typeof shown.at(-1) === "number") shown[shown.length - 1]++;
    else shown.push(1);
  });
  return shown;
}
