// Bytes as hexadecimal digits, to read and to edit.

export const ROW_BYTES = 16;
const DIGITS = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

const digits = (row) => Array.from(row, (byte, index) => (index === ROW_BYTES / 2 ? " " : "") + DIGITS[byte]).join(" ");

/**
 * @param {Uint8Array} bytes
 * @param {number} index of the row
 * @returns {{offset: string, digits: string, letters: string}} the columns of `hexdump -C`
 */
export function hexRow(bytes, index) {
  const row = bytes.subarray(index * ROW_BYTES, (index + 1) * ROW_BYTES);
  return {
    offset: (index * ROW_BYTES).toString(16).padStart(6, "0"),
    digits: digits(row).padEnd(3 * ROW_BYTES),
    letters: String.fromCharCode(...row.map((byte) => (byte >= 0x20 && byte < 0x7f ? byte : 0x2e))),
  };
}

/** @type {(bytes: Uint8Array) => string} */
export function toHex(bytes) {
  const rows = [];
  for (let start = 0; start < bytes.length; start += ROW_BYTES) rows.push(digits(bytes.subarray(start, start + ROW_BYTES)));
  return rows.join("\n");
}

/**
 * @param {string} text pairs of digits, with any white space between the pairs
 * @returns {Uint8Array}
 * @throws {SyntaxError} with a sentence for the user
 */
export function fromHex(text) {
  const bytes = new Uint8Array(text.length >> 1);
  let count = 0;
  for (const { 0: pair, index } of text.matchAll(/\S\S?/g)) {
    if (!/^[0-9a-f]{2}$/i.test(pair)) {
      const line = text.slice(0, index).split("\n").length;
      throw new SyntaxError(`“${pair}” in line ${line} is not a byte. Write each byte as two digits, 00 to ff.`);
    }
    bytes[count++] = parseInt(pair, 16);
  }
  return bytes.slice(0, count);
}
