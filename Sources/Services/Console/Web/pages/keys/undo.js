// Brings the keys under a prefix back to an earlier revision, as `etcdctl undo --to` does.

import { isAbort, post, stream } from "../../lib/api.js";
import { fromBase64, prefixRange } from "../../lib/bytes.js";
import { dialog } from "../../lib/dialog.js";
import { h, patch } from "../../lib/dom.js";
import { count } from "../../lib/format.js";
import { shellWord, visible } from "../../lib/visible.js";
import { commands, explain, field, notice, table } from "../../lib/widgets.js";
import { carryOut, leaseOption, option } from "./plan-dialog.js";
import { Plan, readAll } from "./plan.js";
import { isCompacted } from "./store-v3.js";

/** @typedef {{onWrite: () => void, signal: AbortSignal}} Context */

const LISTED_REVISIONS = 20;
/** A watch sends the values too, so only so many revisions of the cluster are read at first, and 16 times as many with each click. */
const FIRST_SPAN = 5000n;

/** Asks for the revision first. @param {Uint8Array} prefix @param {import("./live.js").Live} live @param {Context} context */
export async function undoPrefix(prefix, live, context) {
  const asking = new AbortController();
  const input = h("input.mono", { name: "to", required: true, inputmode: "numeric", autocomplete: "off" });
  const body = [
    h("p", prefix.length ? ["The keys that begin with ", h("code", visible(prefix))] : "All keys", " are reverted. A preview comes first."),
    recentChanges(prefix, live, (revision) => (input.value = revision), asking.signal),
    field("Go back to revision", input),
    option("radio", "mode", "exact", "Exactly as it was", null, true),
    option("radio", "mode", "keep-new", "Keep the keys that were created since", "--keep-new"),
    option("radio", "mode", "only-missing", "Only bring back the keys that are gone", "--only-missing"),
    leaseOption(),
  ];
  const onSubmit = ({ to, mode, withoutLease }) => {
    if (!/^[1-9][\d,]{0,22}$/.test(to.trim())) throw new Error(`"${to}" is not a revision. Enter a number of at least 1, or choose a change in the list.`);
    return planUndo(prefix, to.trim().replaceAll(",", ""), mode, Boolean(withoutLease), context.signal);
  };
  const { signal } = context;
  const plan = await dialog({ title: "Undo changes", body, action: "Preview", isWide: true, isInterruptible: true, onSubmit, signal });
  asking.abort();
  if (plan) await confirm(plan, context);
}

/** @param {Uint8Array} prefix @param {string | bigint} revision @param {string} mode @param {Context} context @returns {Promise<void>} */
export async function undoTo(prefix, revision, mode, context) {
  await confirm(await planUndo(prefix, String(revision), mode, false, context.signal), context);
}

/** @param {string} start the commands up to the prefix @param {Uint8Array} prefix @returns {import("../../lib/dom.js").Child} */
export function undoCommands(start, prefix) {
  // No argument of a program can have a zero byte. The command then names what is before it, and has to be checked first.
  const usable = prefix.includes(0) ? prefix.subarray(0, prefix.indexOf(0)) : prefix;
  const isWider = usable.length < prefix.length;
  const selection = usable.length === 0 ? "--all-keys" : `${usable[0] === 0x2d ? "-- " : ""}${shellWord(usable)}`;
  return [
    commands(`${start} ${selection}`),
    isWider && notice("warn", "The prefix has a zero byte, which a shell cannot pass. The command covers more keys: read its preview with care."),
  ];
}

/** @param {Plan} plan @returns {import("../../lib/dom.js").Child} */
function roomAdvice({ prefix, since, mode, dropsLostLeases }) {
  const flags = [`--from before-undo.db --to ${since}`, mode !== "exact" && `--${mode}`, dropsLostLeases && "--without-lease"].filter(Boolean);
  return [
    h("p", h("strong", `Do not compact yet: that would discard revision ${since}. `), "Save a snapshot, then make room, and continue from the file:"),
    undoCommands(`etcdctl snapshot save before-undo.db\n# Now make room.\netcdctl undo ${flags.join(" ")}`, prefix),
  ];
}

/** @param {Plan} plan @param {Context} context @returns {Promise<void>} */
async function confirm(plan, context) {
  const texts = {
    title: `Go back to revision ${plan.since}?`, mayUndo: true, roomAdvice: roomAdvice(plan),
    source: [plan.prefix.length > 0 && [h("code", visible(plan.prefix)), " at "], `revision ${plan.since}`],
    deletionNote: "The keys to delete did not exist then.", doubt: plan.prefix.length === 0 && "This concerns every key of the cluster.",
  };
  if (await carryOut(plan, texts, context)) await undoTo(plan.prefix, plan.revisionBefore, "exact", context);
}

/** @param {Uint8Array} prefix @param {string} since @param {string} mode @param {boolean} dropsLostLeases @param {AbortSignal} signal */
async function planUndo(prefix, since, mode, dropsLostLeases, signal) {
  const { pairs } = await readAll(prefixRange(prefix), since, { signal, mustBeCurrent: true }).catch((error) => {
    if (isCompacted(error)) throw new Error(`Revision ${since} is compacted. etcdctl undo --from reads it from a snapshot or backup.`);
    throw error.message.endsWith("future revision") ? new Error(`The cluster has not reached revision ${since}.`) : error;
  });
  return new Plan({ wanted: pairs, prefix, mode, since, dropsLostLeases }).compare(signal);
}

/**
 * The latest revisions that changed the prefix. A watch does not say when it has caught up, so the list grows while the dialog is open.
 * @param {Uint8Array} prefix
 * @param {import("./live.js").Live} live
 * @param {(revision: string) => void} choose gets the revision before the chosen one
 * @param {AbortSignal} signal
 * @returns {HTMLElement}
 */
function recentChanges(prefix, live, choose, signal) {
  const element = h("div.card.preview.plan");
  const range = prefixRange(prefix);
  let [rows, span] = [[], FIRST_SPAN];
  const button = (label, onclick, more) => h("button.small", { type: "button", onclick, ...more }, label);
  const columns = [
    { title: "Revision", cell: ({ revision }) => count(revision) },
    { title: "Puts", class: "number", cell: ({ puts }) => count(puts) },
    { title: "Deletions", class: "number", cell: ({ deletions }) => count(deletions) },
    { title: "First key", class: "mono", cell: ({ key }) => visible(fromBase64(key), { bytesMax: 200 }) },
    {
      title: "Choice", class: "actions",
      cell: ({ revision }) => button("Before this", () => choose(String(BigInt(revision) - 1n)), { "aria-label": `Before revision ${revision}` }),
    },
  ];
  const draw = (...note) => patch(element, rows.length > 0 && table(columns, rows, ({ revision }) => revision), h("footer.muted", note));
  const lookFurther = () => {
    span *= 16n;
    live.lend(work, signal);
  };
  async function read(start, isCompacted, signal) {
    const note = isCompacted ? `The history before revision ${count(start - 1n)} is compacted.` : `Changes since revision ${count(start - 1n)}.`;
    rows = [];
    for await (const message of stream("v3/watch", { create_request: { ...range, start_revision: String(start) } }, { signal })) {
      if (BigInt(message.compact_revision ?? 0) >= start) return read(BigInt(message.compact_revision) + 1n, true, signal);
      if (message.canceled) throw new Error(message.cancel_reason ?? "the watch has ended");
      for (const { type, kv } of message.events ?? []) {
        if (rows[0]?.revision !== kv.mod_revision) rows = [{ revision: kv.mod_revision, puts: 0, deletions: 0, key: kv.key }, ...rows];
        rows[0][type === "DELETE" ? "deletions" : "puts"]++;
        rows.length = Math.min(rows.length, LISTED_REVISIONS);
      }
      draw(h("span.grow", rows.length === 0 && "None found so far. ", note), start > 2n && !isCompacted && button("Look further back", lookFurther));
    }
  }
  async function work(signal) {
    try {
      const { header } = await post("v3/kv/range", { key: range.key, count_only: true }, { signal });
      await read(BigInt(header.revision) > span + 2n ? BigInt(header.revision) - span : 2n, false, signal);
    } catch (error) {
      if (!isAbort(error)) draw(explain(error));
    }
  }
  draw("Reading the history…");
  live.lend(work, signal);
  return element;
}
