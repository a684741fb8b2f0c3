// Imports a file. The server reads it with the code of `etcdctl import`, and the page compares and writes.

import { upload } from "../../lib/api.js";
import { fromBase64, startsWith } from "../../lib/bytes.js";
import { dialog } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { size } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { unescapeBytes, visible } from "../../lib/visible.js";
import { field } from "../../lib/widgets.js";
import { carryOut, leaseOption, option } from "./plan-dialog.js";
import { Plan } from "./plan.js";
import { undoTo } from "./undo.js";

const FILE_BYTES_MAX = 8 << 20;

/** @param {{onWrite: () => void, signal: AbortSignal}} context @returns {Promise<void>} */
export async function importFile(context) {
  const input = (name, placeholder) => h("input.mono", { name, placeholder, spellcheck: "false", autocomplete: "off" });
  const body = [
    field("File", h("input", { type: "file", name: "file", required: true }), "Of etcdctl export, etcdctl get -w json or consul kv export."),
    field("Put the keys under", input("prefix", "the prefix that was exported"), "Like --prefix."),
    field("Take only the keys under", input("source", "all of the file"), "Like --source-prefix."),
    option("checkbox", "prune", "1", "Delete keys that the file lacks", "--prune"),
    leaseOption(),
  ];
  const onSubmit = (values) => prepare(values, context.signal);
  const prepared = await dialog({ title: "Import a file", body, action: "Preview", isInterruptible: true, onSubmit, signal: context.signal });
  if (!prepared) return;
  const { plan, prefix, texts } = prepared;
  if (await carryOut(plan, texts, context)) await undoTo(prefix, plan.revisionBefore, "exact", context);
}

/** @param {Record<string, any>} values @param {AbortSignal} signal */
async function prepare({ file, prefix: target, source, prune, withoutLease }, signal) {
  if (file.size > FILE_BYTES_MAX) throw new Error(`The file has ${size(file.size)}. The console takes ${size(FILE_BYTES_MAX)}: use etcdctl import.`);
  const bytes = (text) => (text ? unescapeBytes(text) : null);
  const path = href("import", { name: file.name, prefix: bytes(target), "source-prefix": bytes(source), prune }).slice("#/".length);
  const { keys, warnings, may_be_partial: mayBePartial, ...answer } = await upload(path, file, { signal });
  const prefix = fromBase64(answer.prefix);
  const plan = await new Plan({ wanted: keys, prefix: prune ? prefix : null, mode: "exact", dropsLostLeases: Boolean(withoutLease) }).compare(signal);
  const doubt = prefix.length === 0 ? "The prefix is empty, so every key of the cluster that the file lacks is deleted."
    : mayBePartial && "The file may have only some of the keys under its prefix. Go on only if it has all that are to stay.";
  const texts = {
    title: "Import these keys?", source: h("code", visible(file.name)), warnings, doubt: plan.lists.delete.length > 0 && doubt,
    deletionNote: "The keys to delete are under the prefix and not in the file.",
    mayUndo: prefix.length > 0 && keys.every(({ key }) => startsWith(fromBase64(key), prefix)),
  };
  return { plan, prefix, texts };
}
