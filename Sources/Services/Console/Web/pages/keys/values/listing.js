// Shows a value, or the differences between two, as numbered lines. A long listing comes in parts, so that no value freezes the page.

import { equal, toText } from "../../../lib/bytes.js";
import { h } from "../../../lib/dom.js";
import { count, plural } from "../../../lib/format.js";
import { visible } from "../../../lib/visible.js";
import { diffLines, withContext } from "./diff.js";
import { hexRow, ROW_BYTES, toHex } from "./hex.js";
import { plainPieces } from "./highlight.js";

/** @typedef {import("./readings.js").Reading} Reading */
/** @typedef {(line: string) => import("./highlight.js").Piece[]} Pieces */
/** @typedef {{text: Uint8Array, matchesCase: boolean}} Query */
/** @typedef {{draw: () => HTMLElement, isMatch?: boolean}} Row Only the rows that are shown are drawn. */

const ROWS_BEFORE_MATCH = 10;
const PART = { rows: 500, characters: 40_000 };
/** A longer line continues in the next row. */
const ROW_TEXT = /[^]{1,2000}/gu;
const SIGNS = { same: " ", removed: "−", added: "+" };

/** @param {Reading} reading @param {import("./readings.js").View} view @param {Query | null} [query] to show a match @returns {HTMLElement} */
export function valueListing({ value }, view, query) {
  if (value.length === 0) return h("p.listing-note", "The value is empty.");
  const content = view.text?.() ?? value;
  const match = query && findMatch(content, query);
  return inParts(view.text ? textRows(content, view.pieces, match) : hexRows(value, match), "Value", Boolean(match));
}

/** @param {Reading} reading @param {import("./readings.js").View} view @param {Query} query @returns {boolean} */
export function hasMatch({ value }, view, query) {
  return findMatch(view.text?.() ?? value, query) !== null;
}

/** Like the server, it knows the cases of ASCII only. @param {string | Uint8Array} content @param {Query} query @returns {[number, number] | null} */
function findMatch(content, { text, matchesCase }) {
  const oneForEachByte = (bytes) => Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
  const [whole, sought] = typeof content === "string" ? [content, toText(text)] : [oneForEachByte(content), oneForEachByte(text)];
  const fold = (text) => (matchesCase ? text : text.replace(/[A-Z]+/g, (capitals) => capitals.toLowerCase()));
  const start = sought === null ? -1 : fold(whole).indexOf(fold(sought));
  return start < 0 ? null : [start, start + sought.length];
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

/** @param {Iterator<Row>} rows @param {string} label @param {boolean} [beginsAtMatch] @returns {HTMLElement} */
function inParts(rows, label, beginsAtMatch) {
  const body = h("div.listing-rows");
  const button = (text, onclick) => h("button.small", { type: "button", onclick }, text);
  const [before, more] = [button("Show earlier lines", () => addEarlier(PART.rows)), button("Show more", addPart)];
  const element = h("div.listing", { role: "group", "aria-label": label, tabindex: 0 }, before, body, more);
  const earlier = [];
  let next = rows.next();
  for (; beginsAtMatch && !next.done && !next.value.isMatch; next = rows.next()) earlier.push(next.value);
  const retire = (button) => {
    if (document.activeElement === button) element.focus({ preventScroll: true });
    button.remove();
  };
  function addEarlier(rowsMax) {
    for (let [added, characters] = [0, 0]; earlier.length > 0 && added < rowsMax && characters < PART.characters; added++) {
      body.prepend(earlier.pop().draw());
      characters += body.firstChild.textContent.length;
    }
    if (earlier.length === 0) retire(before);
  }
  function addPart() {
    for (let [added, characters] = [0, 0]; !next.done && added < PART.rows && characters < PART.characters; added++) {
      characters += body.appendChild(next.value.draw()).textContent.length;
      next = rows.next();
    }
    if (next.done) retire(more);
  }
  addEarlier(earlier.length <= 10 * ROWS_BEFORE_MATCH ? earlier.length : ROWS_BEFORE_MATCH);
  addPart();
  if (beginsAtMatch) scrollToMatch(element);
  return element;
}

/** As soon as the listing is laid out, unless it has been scrolled. @param {HTMLElement} element */
function scrollToMatch(element) {
  const observer = new ResizeObserver(() => {
    observer.disconnect();
    const below = (element.querySelector("mark") ?? element).getBoundingClientRect().top - element.getBoundingClientRect().top;
    element.scrollTop ||= below - element.clientHeight / 3;
  });
  observer.observe(element);
}

/** @param {string} text @param {Pieces} pieces @param {[number, number] | null} [match] */
function* textRows(text, pieces, match) {
  let offset = 0;
  for (const [index, line] of text.split("\n").entries()) {
    yield* lineRows(line, pieces, () => count(index + 1), undefined, match?.map((position) => position - offset));
    offset += line.length + 1;
  }
}

/** @param {Uint8Array} bytes @param {[number, number] | null} [match] */
function* hexRows(bytes, match) {
  for (let index = 0; index * ROW_BYTES < bytes.length; index++) {
    const isMatch = Boolean(match) && match[0] < (index + 1) * ROW_BYTES && match[1] > index * ROW_BYTES;
    const draw = () => {
      const { offset, digits, letters } = hexRow(bytes, index);
      return h("div.line.hex", { "data-number": offset }, h("span", digits), h(isMatch ? "mark" : "span.muted", letters));
    };
    yield { draw, isMatch };
  }
}

/** @param {(import("./diff.js").Line | number)[]} lines @param {Pieces} pieces */
function* diffRows(lines, pieces) {
  for (const line of lines) {
    const number = () => `${count((line.kind === "removed" ? line.before : line.after) + 1)} ${SIGNS[line.kind]}`;
    if (typeof line === "number") yield { draw: () => h("div.line.skipped", plural(line, "unchanged line")) };
    else yield* lineRows(line.text, pieces, number, line.kind);
  }
}

/**
 * The number is drawn by the style sheet, so that it is not copied with the text.
 * @param {string} line
 * @param {Pieces} pieces
 * @param {() => string} number
 * @param {string} [kind]
 * @param {[number, number]} [match] counted from the start of the line
 */
function* lineRows(line, pieces, number, kind, [start, end] = [0, 0]) {
  const parts = line.match(ROW_TEXT) ?? [""];
  for (const [index, part] of parts.entries()) {
    const [from, to, isLast] = [start, end, index === parts.length - 1];
    const draw = () => {
      const coloured = cutAt((parts.length > 1 ? plainPieces : pieces)(part), from, to);
      const content = coloured.map(([style, text], position) => {
        const shown = showText(text, isLast && position === coloured.length - 1);
        return style === "match" ? h("mark", shown) : style ? h("span", { class: `syntax-${style}` }, shown) : shown;
      });
      return h("div.line", { class: kind, "data-number": index === 0 ? number() : "" }, h({ added: "ins", removed: "del" }[kind] ?? "span", content));
    };
    yield { draw, isMatch: to > 0 && from < part.length + (isLast ? 1 : 0) };
    [start, end] = [start - part.length, end - part.length];
  }
}

/** Gives the text between two positions the style "match". @param {[string, string][]} pieces @param {number} from @param {number} to */
function cutAt(pieces, from, to) {
  let offset = 0;
  return pieces.flatMap(([style, text]) => {
    const [start, end] = [Math.max(0, from - offset), Math.max(0, to - offset)];
    offset += text.length;
    return [[style, text.slice(0, start)], ["match", text.slice(start, end)], [style, text.slice(end)]].filter(([, text]) => text);
  });
}

/** Indentation and the spaces between pieces are not marked; a space at the end of a line is. @param {string} text @param {boolean} endsLine */
function showText(text, endsLine) {
  if (/^[ -~\t]*$/.test(text) && !(endsLine && text.endsWith(" "))) return text;
  const [, before, core, after] = (endsLine ? /^( *?)( $|[^ ].*)()$/s : /^( *)(.*?)( *)$/s).exec(text);
  return [before, visible(core, { multiline: true }), after];
}
