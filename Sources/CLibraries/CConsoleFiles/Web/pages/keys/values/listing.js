// Shows a value, or the differences between two, as numbered lines. A long listing comes in parts, so that no value freezes the page.

import { equal } from "../../../lib/bytes.js";
import { h } from "../../../lib/dom.js";
import { count, plural } from "../../../lib/format.js";
import { visible } from "../../../lib/visible.js";
import { diffLines, withContext } from "./diff.js";
import { hexRow, ROW_BYTES, toHex } from "./hex.js";
import { plainPieces } from "./highlight.js";

/** @typedef {import("./readings.js").Reading} Reading */
/** @typedef {(line: string) => import("./highlight.js").Piece[]} Pieces */

const PART = { rows: 500, characters: 40_000 };
/** A longer line continues in the next row. */
const ROW_TEXT = /[^]{1,2000}/gu;
const SIGNS = { same: " ", removed: "−", added: "+" };

/** @param {Reading} reading @param {import("./readings.js").View} view @returns {HTMLElement} */
export function valueListing({ value }, view) {
  if (value.length === 0) return h("p.listing-note", "The value is empty.");
  return view.text ? inParts(textRows(view.text(), view.pieces), "Value") : inParts(hexRows(value), "Value");
}

/**
 * Compares in the best view that both have and in which they differ.
 * @param {Reading} before
 * @param {Reading} after
 * @param {number} [context] unchanged lines around a change
 * @returns {HTMLElement}
 */
export function diffListing(before, after, context = 3) {
  if (equal(before.value, after.value)) return h("p.listing-note", "The values are the same.");
  for (const view of before.views) {
    const other = after.views.find(({ name }) => name === view.name);
    if (!other) continue;
    const texts = view.text ? [view.text(), other.text()] : [toHex(before.value), toHex(after.value)];
    if (texts[0] === texts[1]) continue;
    const lines = diffLines(...texts.map((text) => text.split("\n")));
    return inParts(diffRows(withContext(lines, context), view.pieces ?? plainPieces), "Differences");
  }
  return h("p.listing-note", "The differences are in data that is masked.");
}

/** @param {Iterator<HTMLElement>} rows @param {string} label @returns {HTMLElement} */
function inParts(rows, label) {
  const body = h("div.listing-rows");
  const more = h("button.small", { type: "button", onclick: addPart }, "Show more");
  const element = h("div.listing", { role: "group", "aria-label": label, tabindex: 0 }, body, more);
  let next = rows.next();
  function addPart() {
    for (let [added, characters] = [0, 0]; !next.done && added < PART.rows && characters < PART.characters; added++) {
      characters += next.value.textContent.length;
      body.append(next.value);
      next = rows.next();
    }
    if (next.done && document.activeElement === more) element.focus({ preventScroll: true });
    if (next.done) more.remove();
  }
  addPart();
  return element;
}

/** @param {string} text @param {Pieces} pieces */
function* textRows(text, pieces) {
  for (const [index, line] of text.split("\n").entries()) yield* lineRows(line, pieces, count(index + 1));
}

/** @param {Uint8Array} bytes */
function* hexRows(bytes) {
  for (let index = 0; index * ROW_BYTES < bytes.length; index++) {
    const { offset, digits, letters } = hexRow(bytes, index);
    yield h("div.line.hex", { "data-number": offset }, h("span", digits), h("span.muted", letters));
  }
}

/** @param {(import("./diff.js").Line | number)[]} lines @param {Pieces} pieces */
function* diffRows(lines, pieces) {
  for (const line of lines) {
    if (typeof line === "number") yield h("div.line.skipped", plural(line, "unchanged line"));
    else yield* lineRows(line.text, pieces, `${count((line.kind === "removed" ? line.before : line.after) + 1)} ${SIGNS[line.kind]}`, line.kind);
  }
}

/**
 * The number is drawn by the style sheet, so that it is not copied with the text.
 * @param {string} line
 * @param {Pieces} pieces
 * @param {string} number
 * @param {string} [kind]
 */
function* lineRows(line, pieces, number, kind) {
  const parts = line.match(ROW_TEXT) ?? [""];
  for (const [index, part] of parts.entries()) {
    const coloured = (parts.length > 1 ? plainPieces : pieces)(part);
    const content = coloured.map(([style, text], position) => {
      const shown = showText(text, index === parts.length - 1 && position === coloured.length - 1);
      return style ? h("span", { class: `syntax-${style}` }, shown) : shown;
    });
    yield h("div.line", { class: kind, "data-number": index === 0 ? number : "" }, h({ added: "ins", removed: "del" }[kind] ?? "span", content));
  }
}

/** Indentation and the spaces between pieces are not marked; a space at the end of a line is. @param {string} text @param {boolean} endsLine */
function showText(text, endsLine) {
  if (/^[ -~\t]*$/.test(text) && !(endsLine && text.endsWith(" "))) return text;
  const [, before, core, after] = (endsLine ? /^( *?)( $|[^ ].*)()$/s : /^( *)(.*?)( *)$/s).exec(text);
  return [before, visible(core, { multiline: true }), after];
}
