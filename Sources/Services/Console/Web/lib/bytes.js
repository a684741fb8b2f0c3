// Keys and values are bytes. The API carries them as base64, and leaves out those that are empty.

const encoder = new TextEncoder();
const strictDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** @param {Uint8Array | string} data a string stands for its UTF-8 @returns {Uint8Array} */
export function toBytes(data) {
  return typeof data === "string" ? encoder.encode(data) : data;
}

/** @param {Uint8Array} bytes @returns {string | null} null if the bytes are not valid UTF-8 */
export function toText(bytes) {
  try {
    return strictDecoder.decode(bytes);
  } catch {
    return null;
  }
}

/** @param {string} [base64] @returns {Uint8Array} */
export function fromBase64(base64 = "") {
  if (Uint8Array.fromBase64) return Uint8Array.fromBase64(base64);
  const binary = atob(base64);
  const bytes = new Uint8Array(binary.length);
  for (let index = 0; index < bytes.length; index++) bytes[index] = binary.charCodeAt(index);
  return bytes;
}

/** @param {Uint8Array | string} data @returns {string} */
export function toBase64(data) {
  const bytes = toBytes(data);
  let binary = "";
  for (let start = 0; start < bytes.length; start += 8192) binary += String.fromCharCode(...bytes.subarray(start, start + 8192));
  return btoa(binary);
}

/** @param {...(Uint8Array | string)} parts @returns {Uint8Array} */
export function concat(...parts) {
  return joined(parts);
}

/** For more parts than a call can have arguments. @param {(Uint8Array | string)[]} parts @returns {Uint8Array} */
export function joined(parts) {
  const pieces = parts.map(toBytes);
  const whole = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, 0));
  let offset = 0;
  for (const piece of pieces) {
    whole.set(piece, offset);
    offset += piece.length;
  }
  return whole;
}

/** Orders like etcd orders keys. @param {Uint8Array} a @param {Uint8Array} b @returns {number} below, at or above zero */
export function compare(a, b) {
  const shared = Math.min(a.length, b.length);
  for (let index = 0; index < shared; index++) if (a[index] !== b[index]) return a[index] - b[index];
  return a.length - b.length;
}

/** @param {Uint8Array} a @param {Uint8Array} b @returns {boolean} */
export function equal(a, b) {
  return a.length === b.length && compare(a, b) === 0;
}

/** @param {Uint8Array} bytes @param {Uint8Array} prefix @returns {boolean} */
export function startsWith(bytes, prefix) {
  return equal(bytes.subarray(0, prefix.length), prefix);
}

/** The first key after all keys with this prefix. One zero byte means that there is no end. @param {Uint8Array} prefix @returns {Uint8Array} */
export function prefixEnd(prefix) {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  return last < 0 ? Uint8Array.of(0) : concat(prefix.subarray(0, last), Uint8Array.of(prefix[last] + 1));
}

/** The fields of a request for all keys with this prefix. @param {Uint8Array} prefix @returns {{key: string, range_end: string}} */
export function prefixRange(prefix) {
  return { key: toBase64(prefix.length ? prefix : Uint8Array.of(0)), range_end: toBase64(prefixEnd(prefix)) };
}
