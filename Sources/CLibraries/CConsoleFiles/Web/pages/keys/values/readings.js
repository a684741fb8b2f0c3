// The ways in which a value can be read: as a Kubernetes object, JSON, YAML, text or hex.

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

/**
 * @param {Uint8Array} key
 * @param {Uint8Array} value
 * @param {{showsSecrets: boolean, signal: AbortSignal}} options
 * @returns {Promise<Reading>}
 */
export async function readValue(key, value, { showsSecrets, signal }) {
  const text = toText(value);
  const object = await decode(key, value, text, showsSecrets, signal);
  const isMasked = Boolean(object?.is_secret) && !showsSecrets;
  const json = object?.json ?? text ?? "";
  const tree = /^\s*[[{]/.test(json) ? parseJSON(json) : null;
  const textView = { name: "text", title: "Text", text: () => text, pieces: plainPieces };
  const isText = asText(value) !== null;
  const views = [
    object && { name: "kubernetes", title: "Kubernetes", text: () => object.text.trimEnd(), pieces: yamlPieces },
    tree && { name: "json", title: "JSON", text: () => formatJSON(tree), pieces: jsonPieces },
    tree && !object && { name: "yaml", title: "YAML", text: () => formatYAML(tree), pieces: yamlPieces },
    !tree && isText && looksLikeYAML(text) && { name: "yaml", title: "YAML", text: () => text, pieces: yamlPieces },
    !isMasked && isText && textView,
    !isMasked && { name: "hex", title: "Hex" },
    !isMasked && !isText && text !== null && textView,
  ];
  return { value, views: views.filter(Boolean), object, isMasked };
}

/**
 * Only what may be an object is sent to the server.
 * @param {Uint8Array} key
 * @param {Uint8Array} value
 * @param {string | null} text
 * @param {boolean} showsSecrets
 * @param {AbortSignal} signal
 * @returns {Promise<object | null>}
 */
async function decode(key, value, text, showsSecrets, signal) {
  const mayBeObject = KUBERNETES_STARTS.some((start) => startsWith(value, start)) || (/^\s*\{/.test(text) && text.includes('"apiVersion"'));
  if (!mayBeObject) return null;
  const answer = await post("decode", { key: toBase64(key), value: toBase64(value), show_secrets: showsSecrets }, { signal });
  return answer.kubernetes ? answer : null;
}
