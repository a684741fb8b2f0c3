// Shows bytes so that nothing in them is hidden: invalid UTF-8, control characters, characters that have no width or change the direction of
// the text, unusual spaces, and spaces at either end become escapes such as \xff and \u202e.

import { joined, toBytes, toText } from "./bytes.js";
import { h } from "./dom.js";

/** @typedef {{text: string, isEscape: boolean}} Piece */

const INVISIBLE = String.raw`(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]`;
// A pile of combining marks can cover the neighbouring lines.
const PILED_MARK = String.raw`\p{M}(?<=\p{M}{4})`;
const HIDDEN_IN_NAME = new RegExp(String.raw`${INVISIBLE}|${PILED_MARK}|\\|^ | $`, "gu");
const HIDDEN_IN_TEXT = new RegExp(String.raw`(?![\n\t])${INVISIBLE}|${PILED_MARK}|^ | $`, "gu");
const SHORT_ESCAPES = { "\n": "\\n", "\r": "\\r", "\t": "\\t", "\\": "\\\\" };

/**
 * A key or a name, with its escapes highlighted. Its text is that of `escapeBytes`.
 * @param {Uint8Array | string} data
 * @param {{multiline?: boolean, bytesMax?: number}} [options] `multiline` is for values: line breaks, tabs and backslashes stay as they are
 * @returns {HTMLElement}
 */
export function visible(data, { multiline = false, bytesMax = multiline ? Infinity : 1024 } = {}) {
  const bytes = toBytes(data);
  const pieces = split(bytes.subarray(0, bytesMax), multiline ? HIDDEN_IN_TEXT : HIDDEN_IN_NAME);
  const element = h("span.bytes", { dir: "ltr" }, pieces.map(({ text, isEscape }) => (isEscape ? h("span.escape", text) : text)));
  if (bytes.length > bytesMax) element.append(h("span.escape", `… ${bytes.length - bytesMax} more bytes`));
  return element;
}

/** Plain text, for labels and inputs. Different bytes give different texts. @param {Uint8Array | string} data @returns {string} */
export function escapeBytes(data) {
  return split(toBytes(data), HIDDEN_IN_NAME).map((piece) => piece.text).join("");
}

/** The inverse of `escapeBytes`. A backslash that starts no escape stands for itself. @param {string} text @returns {Uint8Array} */
export function unescapeBytes(text) {
  const parts = text.split(/(\\(?:[nrt\\]|x[\da-fA-F]{2}|u[\da-fA-F]{4}|U00(?:0[\da-fA-F]|10)[\da-fA-F]{4}))/);
  return joined(parts.map((part, index) => {
    if (index % 2 === 0) return part;
    const number = parseInt(part.slice(2), 16);
    if (part[1] === "x") return Uint8Array.of(number);
    return part.length > 2 ? String.fromCodePoint(number) : Object.keys(SHORT_ESCAPES).find((character) => SHORT_ESCAPES[character] === part);
  }));
}

/** One word for a POSIX shell; with escapes, for bash and zsh. @param {Uint8Array | string} data @returns {string} */
export function shellWord(data) {
  // What a shell makes of \u depends on its locale.
  const inBytes = (escape) => [...unescapeBytes(escape)].map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("");
  const escaped = escapeBytes(data).replace(/\\(?:\\|u[\da-f]{4}|U[\da-f]{8})/g, (escape) => (escape === "\\\\" ? escape : inBytes(escape)));
  if (/^[\w@%+=:,./-]+$/.test(escaped)) return escaped;
  // A shell without $'…', such as dash, would end the word at \' and run the rest.
  return escaped.includes("\\") ? `$'${escaped.replaceAll("'", "\\x27")}'` : `'${escaped.replaceAll("'", "'\\''")}'`;
}

/** @param {Uint8Array} bytes @param {RegExp} hidden @returns {Piece[]} */
function split(bytes, hidden) {
  const pieces = [];
  const add = (text, isEscape) => {
    if (pieces.at(-1)?.isEscape === isEscape) pieces.at(-1).text += text;
    else if (text) pieces.push({ text, isEscape });
  };
  for (const run of decode(bytes)) {
    if (typeof run === "number") {
      add(`\\x${hex(run, 2)}`, true);
      continue;
    }
    let end = 0;
    for (const match of run.matchAll(hidden)) {
      add(run.slice(end, match.index), false);
      add(escapeCharacter(match[0]), true);
      end = match.index + match[0].length;
    }
    add(run.slice(end), false);
  }
  return pieces;
}

/** @param {Uint8Array} bytes @returns {Generator<string | number>} runs of valid UTF-8, and the bytes between them */
function* decode(bytes) {
  let start = 0;
  for (let index = 0; index < bytes.length; ) {
    const length = sequenceLength(bytes, index);
    if (length === 0) {
      if (start < index) yield toText(bytes.subarray(start, index));
      yield bytes[index];
      start = index + 1;
    }
    index += length || 1;
  }
  yield toText(bytes.subarray(start));
}

/** RFC 3629 §4. @param {Uint8Array} bytes @param {number} index @returns {number} 0 if no valid sequence starts here */
function sequenceLength(bytes, index) {
  const first = bytes[index];
  if (first < 0x80) return 1;
  if (first < 0xc2 || first > 0xf4) return 0;
  const length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  const second = bytes[index + 1];
  if (second < ({ 0xe0: 0xa0, 0xf0: 0x90 }[first] ?? 0x80) || second > ({ 0xed: 0x9f, 0xf4: 0x8f }[first] ?? 0xbf)) return 0;
  for (let offset = 1; offset < length; offset++) if ((bytes[index + offset] & 0xc0) !== 0x80) return 0;
  return length;
}

/** @param {string} character @returns {string} */
function escapeCharacter(character) {
  const code = character.codePointAt(0);
  return SHORT_ESCAPES[character] ?? (code < 0x80 ? `\\x${hex(code, 2)}` : code <= 0xffff ? `\\u${hex(code, 4)}` : `\\U${hex(code, 8)}`);
}

/** @param {number} number @param {number} digits @returns {string} */
function hex(number, digits) {
  return number.toString(16).padStart(digits, "0");
}
