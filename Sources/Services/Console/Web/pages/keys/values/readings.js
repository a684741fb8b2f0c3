// The ways in which a value can be read: as a Kubernetes object, JSON, YAML, text or hex. Whatever shows a value, or a part of one, asks here
// whether it is a secret.

import { post } from "../../../lib/api.js";
import { startsWith, toBase64, toBytes, toText } from "../../../lib/bytes.js";
import { jsonPieces, looksLikeYAML, plainPieces, yamlPieces } from "./highlight.js";
import { formatJSON, formatYAML, parseJSON } from "./json.js";
import { asText } from "./text.js";

/**
 * @typedef {object} View
 * @property {string} name as in the address
 * @property {string} title
 * @property {() => string} [text] hex has none
 * @property {(line: string) => import("./highlight.js").Piece[]} [pieces]
 */

/**
 * @typedef {object} Reading
 * @property {Uint8Array} value
 * @property {View[]} views the best first
 * @property {object | null} object what the server's decoder says of a Kubernetes object
 * @property {boolean} isMasked it is a secret, and no view shows its data
 */

const KUBERNETES_STARTS = [toBytes("k8s\0"), toBytes("k8s:enc:"), Uint8Array.of(0xd9, 0xd9, 0xf7)];
/** The server decodes no longer value. */
const DECODED_BYTES_MAX = 2 << 20;
const TOO_LONG = { is_secret: true, encoding: "unknown", text: "# This value may hold a Secret, and is too long to be shown in part.\n", json: "" };
const anyText = new TextDecoder();

/**
 * @param {Uint8Array} key
 * @param {Uint8Array} value
 * @param {{showsSecrets: boolean, signal: AbortSignal}} options
 * @returns {Promise<Reading>}
 */
export async function readValue(key, value, { showsSecrets, signal }) {
  const text = toText(value);
  const object = await decode(key, value, showsSecrets, signal);
  const isMasked = Boolean(object?.is_secret) && !showsSecrets;
  // A manifest in YAML is masked as a whole, and revealed as it is.
  const decoded = isMasked || object?.encoding !== "unknown" ? object : null;
  const json = decoded?.json ?? text ?? "";
  const tree = /^\s*[[{]/.test(json) ? parseJSON(json) : null;
  const textView = { name: "text", title: "Text", text: () => text, pieces: plainPieces };
  const isText = asText(value) !== null;
  const views = [
    decoded && { name: "kubernetes", title: "Kubernetes", text: () => decoded.text.replace(/\n$/, ""), pieces: yamlPieces },
    tree && { name: "json", title: "JSON", text: () => formatJSON(tree), pieces: jsonPieces },
    tree && !decoded && { name: "yaml", title: "YAML", text: () => formatYAML(tree), pieces: yamlPieces },
    !isMasked && !tree && isText && looksLikeYAML(text) && { name: "yaml", title: "YAML", text: () => text, pieces: yamlPieces },
    !isMasked && isText && textView,
    !isMasked && { name: "hex", title: "Hex" },
    !isMasked && !isText && text !== null && textView,
  ];
  return { value, views: views.filter(Boolean), object, isMasked };
}

/**
 * For a view that shows some bytes of a value, which cannot be masked in part.
 * @param {Uint8Array} key
 * @param {Uint8Array} value all of it
 * @param {AbortSignal} signal
 * @returns {Promise<boolean>}
 */
export async function isSecret(key, value, signal) {
  return Boolean((await decode(key, value, false, signal))?.is_secret);
}

/**
 * The server decides. It gets only what may be an object or a secret.
 * @param {Uint8Array} key
 * @param {Uint8Array} value
 * @param {boolean} showsSecrets
 * @param {AbortSignal} signal
 * @returns {Promise<object | null>}
 */
async function decode(key, value, showsSecrets, signal) {
  const text = anyText.decode(value);
  const mayBeSecret = anyText.decode(key).includes("/secrets/") || /kind[^]{0,24}Secret|v1\x12\x06Secret|S\0e\0c\0r\0e\0t/.test(text);
  if (value.length > DECODED_BYTES_MAX) return mayBeSecret ? TOO_LONG : null;
  const mayBeObject = KUBERNETES_STARTS.some((start) => startsWith(value, start)) || (/^\s*\{/.test(text) && text.includes("apiVersion"));
  if (!mayBeObject && !mayBeSecret) return null;
  const answer = await post("decode", { key: toBase64(key), value: toBase64(value), show_secrets: showsSecrets }, { signal });
  return answer.kubernetes ? answer : null;
}
