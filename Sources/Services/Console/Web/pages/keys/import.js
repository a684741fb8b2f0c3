// Imports a file. The server reads it with the code of `etcdctl import`, and the page compares and writes.

import { upload } from "../../lib/api.js";
import { fromBase64, startsWith } from "../../lib/bytes.js";
import { dialog } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { size } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { escapeBytes, unescapeBytes, visible } from "../../lib/visible.js";
import { field } from "../../lib/widgets.js";
import { carryOut, leaseOption, option } from "./plan-dialog.js";
import { Plan } from "./plan.js";
import { undoTo } from "./undo.js";

const FILE_BYTES_MAX = 8 << 20;

/** @param {Uint8Array} open the prefix of the page @param {{onWrite: () => void, signal: AbortSignal}} context @returns {Promise<void>} */
export async function importFile(open, context) {
  const input = (name, placeholder) => h("input.mono", { name, placeholder, spellcheck: "false", autocomplete: "off" });
  const body = [
    field("File", h("input", { type: "file", name: "file", required: true }), "Of etcdctl export, etcdctl get -w json or consul kv export."),
    field("Put the keys under", input("prefix", open.length ? escapeBytes(open) : "the prefix that was exported"),
      open.length ? "Like --prefix. Without it, no key outside the open prefix is changed." : "Like --prefix."),
    field("Take only the keys under", input("source", "all of the file"), "Like --source-prefix."),
    option("checkbox", "prune", "1", "Delete keys that the file lacks", "--prune"),
    leaseOption(),
  ];
  const onSubmit = (values) => prepare(values, open, context.signal);
  const prepared = await dialog({ title: "Import a file", body, action: "Preview", isInterruptible: true, onSubmit, signal: context.signal });
  if (!prepared) return;
  const { plan, prefix, texts } = prepared;
  if (await carryOut(plan, texts, context)) await undoTo(prefix, plan.revisionBefore, "exact", context);
}

/** @param {Record<string, any>} values @param {Uint8Array} open @param {AbortSignal} signal */
async function prepare({ file, prefix: target, source, prune, withoutLease }, open, signal) {
  if (file.size > FILE_BYTES_MAX) throw new Error(`The file is ${size(file.size)}. The console accepts at most ${size(FILE_BYTES_MAX)}: use etcdctl import.`);
  const bytes = (text) => (text ? unescapeBytes(text) : null);
  const read = async (flags) => {
    const path = href("import", { name: file.name, prefix: bytes(target), "source-prefix": bytes(source), prune, ...flags }).slice("#/".length);
    const answer = await upload(path, file, { signal });
    return { ...answer, prefix: fromBase64(answer.prefix) };
  };
  const { keys, prefix, warnings, may_be_partial: mayBePartial } = await (target ? read({}) : readInto(open, read, Boolean(prune)));
  const plan = await new Plan({ wanted: keys, prefix: prune ? prefix : null, mode: "exact", dropsLostLeases: Boolean(withoutLease) }).compare(signal);
  const doubt = prefix.length === 0 ? "The prefix is empty, so every key of the cluster that the file lacks is deleted."
    : mayBePartial && "The file may have only some of the keys under its prefix. Continue only if it has every key that you want to keep.";
  const texts = {
    title: "Import these keys?", warnings, doubt: plan.lists.delete.length > 0 && doubt,
    source: [h("code", visible(file.name)), prefix.length > 0 && [" into ", h("code", visible(prefix))]],
    deletionNote: ["The keys to delete are ", prefix.length > 0 && ["under ", h("code", visible(prefix)), " and "], "not in the file."],
    mayUndo: prefix.length > 0 && keys.every(({ key }) => startsWith(fromBase64(key), prefix)),
  };
  return { plan, prefix, texts };
}

/**
 * Reads the file so that nothing outside the open prefix changes. Of a file with more, it takes that part; one of another prefix is moved.
 * @param {Uint8Array} open
 * @param {(flags: object) => Promise<{keys: object[], prefix: Uint8Array, warnings: string[]}>} read
 * @param {boolean} prunes
 */
async function readInto(open, read, prunes) {
  const whole = await read({});
  const inside = whole.keys.filter(({ key }) => startsWith(fromBase64(key), open)).length;
  if (inside === whole.keys.length && (!prunes || startsWith(whole.prefix, open))) return whole;
  const [from, to] = [whole.prefix, open].map((prefix) => `"${escapeBytes(prefix)}"`);
  if (inside === 0 && startsWith(open, whole.prefix)) {
    throw new Error(`The file has no key under the open prefix ${to}. Enter a prefix in "Put the keys under", or import from "All keys".`);
  }
  const placed = await read(inside > 0 ? { "source-prefix": open } : { prefix: open });
  const warning = inside > 0 ? `The file also has keys outside the open prefix ${to}. Only the keys under that prefix are imported.`
    : `The file has the keys of ${from}. They are put under the open prefix ${to}.`;
  return { ...placed, warnings: [warning, ...placed.warnings] };
}
