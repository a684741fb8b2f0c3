// Values as text. A text area turns every line ending into LF and hides a byte order mark; saving must not change either.

import { toBytes, toText } from "../../../lib/bytes.js";
import { diffLines } from "./diff.js";

const BOM = "\ufeff";
const LINE_END = /\r\n|\r|\n/g;

/**
 * @param {Uint8Array} bytes
 * @returns {string|null} null for a binary value: one that is not UTF-8, or has control characters other than tabs and line endings
 */
export function asText(bytes) {
  const text = toText(bytes);
  return text === null || /[\0-\x08\x0b\x0c\x0e-\x1f\x7f]/.test(text) ? null : text;
}

/** @returns {string} the text as a text area has it */
export const toEditable = (text) => (text.startsWith(BOM) ? text.slice(1) : text).replace(LINE_END, "\n");

/**
 * A line keeps its ending, also when it was edited. A new line ends like the one before it.
 * @param {string} edited from the text area
 * @param {string} original the text that `toEditable` was given
 * @returns {Uint8Array}
 */
export function fromEditable(edited, original) {
  const mark = original.startsWith(BOM) ? BOM : "";
  if (!original.includes("\r")) return toBytes(mark + edited);
  const endings = original.match(LINE_END);
  const lines = edited.split("\n");
  let [text, ending, replaced, taken] = [mark, endings[0], [], 0];
  for (const { kind, before, after } of diffLines(toEditable(original).split("\n"), lines)) {
    if (kind === "removed") {
      replaced.push(before);
      continue;
    }
    ending = endings[kind === "same" ? before : replaced[taken++]] ?? ending;
    if (kind === "same") [replaced, taken] = [[], 0];
    text += lines[after] + (after < lines.length - 1 ? ending : "");
  }
  return toBytes(text);
}
