// The dialogs that delete a key or a prefix. Neither takes what was written after the user has looked.

import { dialog, toast } from "../../lib/dialog.js";
import { fill, h } from "../../lib/dom.js";
import { count, plural, size } from "../../lib/format.js";
import { visible } from "../../lib/visible.js";
import { notice, table } from "../../lib/widgets.js";
import { compareAndSwap, isUncertain } from "./store.js";
import { undoCommands, undoTo } from "./undo.js";

/** @typedef {import("./store.js").Store} Store */

/** To delete more keys than this, the user has to type a word. */
const KEYS_WITHOUT_TYPING = 100;

/** @param {Store} store @param {import("./store.js").Entry} entry @param {AbortSignal} signal @returns {Promise<boolean>} */
export async function deleteKey(store, entry, signal) {
  const undo = store.isV2 ? "The v2 API has no history, so this cannot be undone." : "You can restore the key from its history until the next compaction.";
  const onSubmit = async () => {
    if ((await compareAndSwap(store, entry.key, null, entry)).isDone) return;
    throw new Error("Somebody else has changed the key meanwhile, so it was not deleted. Close this and look at the new value.");
  };
  const body = [h("p.mono", visible(entry.key)), h("p.muted", undo)];
  const isDone = await dialog({ title: "Delete this key?", body, action: "Delete", isDangerous: true, onSubmit, signal });
  if (isDone) toast("Deleted.");
  return Boolean(isDone);
}

/**
 * @param {{store: Store, prefix: Uint8Array, separator: Uint8Array}} place
 * @param {() => void} onWrite
 * @param {AbortSignal} signal
 */
export async function deletePrefix({ store, prefix, separator }, onWrite, signal) {
  let preview = await store.preview(prefix, separator, signal);
  if (preview.isPartial) throw new Error("You may read only some keys with this prefix, so you cannot delete it.");
  const summary = h("div.stack", describe(store, prefix, preview));
  const force = h("label.row", { hidden: true }, h("input", { type: "checkbox", name: "force" }),
    "Also delete keys that are written after this preview");
  const unanswered = h("div.stack", { hidden: true });
  const mustType = Number(preview.keys) > KEYS_WITHOUT_TYPING ? "delete" : undefined;
  const refuseIfGrown = () => {
    if (mustType || Number(preview.keys) <= KEYS_WITHOUT_TYPING) return;
    throw new Error(`There are more than ${KEYS_WITHOUT_TYPING} keys by now, so nothing was deleted. Close this and begin again to confirm that.`);
  };
  const onSubmit = async (values) => {
    refuseIfGrown();
    const result = await store.deletePrefix(prefix, values.force ? null : preview).catch(async (error) => {
      if (!isUncertain(error)) throw error;
      const now = await store.preview(prefix, separator).catch(() => null);
      if (now && Number(now.keys) === 0) return { deleted: preview.keys, undoRevision: store.isV2 ? undefined : preview.revision };
      // A later attempt would see only what this one has left, and could not name the revision that has the keys.
      if (!store.isV2 && unanswered.hidden) {
        const doubt = notice("warn", `An attempt got no answer, and may have deleted ${plural(preview.keys, "key")}.`);
        fill(unanswered, doubt, undoAdvice(prefix, preview.revision));
        unanswered.hidden = false;
      }
      throw new Error(`It is not known whether the keys were deleted: ${error.message}. It is safe to try again.`);
    });
    if (result) return result;
    preview = await store.preview(prefix, separator, signal);
    fill(summary, describe(store, prefix, preview));
    refuseIfGrown();
    force.hidden = false;
    throw new Error("Keys were written after the preview, so nothing was deleted. The preview is now up to date.");
  };
  const title = store.isV2 ? "Delete this directory?" : "Delete this prefix?";
  const body = [summary, force, unanswered];
  const result = await dialog({ title, body, action: "Delete", isDangerous: true, isWide: true, mustType, onSubmit, signal });
  if (!result) return;
  onWrite();
  const done = `Deleted ${plural(result.deleted, "key")}`;
  const advice = Boolean(result.undoRevision) && Number(result.deleted) > 0 && undoAdvice(prefix, result.undoRevision);
  if (!advice && unanswered.hidden) return toast(`${done}.`);
  const action = advice && unanswered.hidden ? "Undo this…" : undefined;
  const wantsUndo = await dialog({ title: done, body: [advice, unanswered], action, closeLabel: "Close", isWide: true });
  if (wantsUndo) await undoTo(prefix, result.undoRevision, "keep-new", { onWrite, signal });
}

/** @param {Store} store @param {Uint8Array} prefix @param {import("./store.js").Listing} preview */
function describe(store, prefix, { children, count: total, keys, size: bytes }) {
  const columns = [
    { title: "Name", class: "mono", cell: (child) => visible(child.name, { bytesMax: 200 }) },
    { title: "Keys", class: "number", cell: (child) => count(child.keys ?? 1) },
    { title: "Size", class: "number", cell: (child) => size(child.size) },
  ];
  const rest = Number(total) - children.length;
  return [
    h("p", "This deletes ", h("strong", `${plural(keys, "key")} (${size(bytes)})`), store.isV2 ? ": all in the directory " : ": all that begin with ",
      h("code", visible(prefix)), "."),
    children.length > 0 && h("div.card.preview", table(columns, children, () => ""), rest > 0 && h("footer.muted", `and ${count(rest)} more`)),
    store.isV2 ? notice("warn", "Hidden keys, whose names begin with _, are not listed but are also deleted. The v2 API has no history: this cannot be undone.")
      : h("p.muted", "Undo can restore them until the next compaction."),
  ];
}

/** @param {Uint8Array} prefix @param {bigint} revision the last that has the keys */
function undoAdvice(prefix, revision) {
  return [
    h("p", "To restore them later, run this against the same member or proxy before the next compaction. It shows what it would write, and asks first."),
    undoCommands(`etcdctl undo --to ${revision} --keep-new`, prefix),
    h("p.muted", "Keys whose lease has ended by then stay deleted. After a compaction, add ", h("code", "--from BACKUP"), " in place of ",
      h("code", "--to"), "."),
  ];
}
