// Saves the keys under a prefix as the file that `etcdctl export` writes (docs/reference/export.md).

import { fromBase64, prefixRange, toBase64, toText } from "../../lib/bytes.js";
import { dialog, toast } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { count, hexID, plural } from "../../lib/format.js";
import { freshness } from "../../lib/freshness.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { notice } from "../../lib/widgets.js";
import { readAll } from "./plan.js";

const ESCAPES = { '"': '\\"', "\\": "\\\\", "\n": "\\n", "\r": "\\r", "\t": "\\t" };

/** @param {Uint8Array} prefix @param {AbortSignal} leaving @returns {Promise<void>} */
export async function exportPrefix(prefix, leaving) {
  const controller = new AbortController();
  const mayBeOld = Boolean(freshness.doubt);
  const result = await dialog({
    title: "Export these keys",
    body: [
      h("p", "The file has all keys", prefix.length > 0 && [" that begin with ", h("code", visible(prefix))], " as of one revision, as text."),
      h("p.muted", "The file contains unmasked secrets. It is not a backup: it has no history, leases or users."),
      mayBeOld && notice("warn", "No quorum confirms these keys, so the file may lack the latest writes."),
    ],
    action: "Export",
    isInterruptible: true,
    signal: leaving,
    onSubmit: () => readAll(prefixRange(prefix), undefined, { signal: controller.signal, mustBeCurrent: !mayBeOld }),
  });
  controller.abort();
  if (!result) return;
  const { pairs, revision } = result;
  const entry = ({ key, value, lease }, index) =>
    `${index ? "," : ""}\n    {${field("key", key)}, ${field("value", value)}${lease ? `, "lease": "${hexID(lease, 16)}"` : ""}}`;
  const head = `{\n  "etcd_export": 1,\n  ${field("prefix", toBase64(prefix))},\n  "revision": ${revision},\n  "keys": [`;
  const name = escapeBytes(prefix).replace(/[^\w.]+/g, "-").replace(/^[-.]+|-$/g, "").slice(0, 100) || "all-keys";
  saveFile(`${name}-${revision}.json`, [head, ...pairs.map(entry), "\n  ]\n}\n"]);
  toast(`Exported ${plural(pairs.length, "key")} at revision ${count(revision)}.`);
}

/** @param {string} name @param {BlobPart[]} parts */
export function saveFile(name, parts) {
  const address = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  h("a", { href: address, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(address), 60_000);
}

/** Text with its invisible characters as escapes; base64 for bytes that are not UTF-8 or have a NUL. @param {string} name @param {string} [base64] */
function field(name, base64 = "") {
  const text = toText(fromBase64(base64));
  if (text === null || text.includes("\0")) return `"${name}_base64": "${base64}"`;
  const units = (character) => character.split("").map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`).join("");
  return `"${name}": "${text.replace(/["\\]|(?! )[\p{C}\p{Z}]/gu, (character) => ESCAPES[character] ?? units(character))}"`;
}
