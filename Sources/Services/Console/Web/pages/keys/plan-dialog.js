// The preview of an import or an undo, the question whether to write it, and the outcome. Values are never shown.

import { fromBase64, startsWith, toText } from "../../lib/bytes.js";
import { dialog } from "../../lib/dialog.js";
import { fill, h } from "../../lib/dom.js";
import { count, plural } from "../../lib/format.js";
import { hasAlarm, isReplaced } from "../../lib/freshness.js";
import { mayWrite } from "../../lib/rights.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { badge, meter, notice, table } from "../../lib/widgets.js";

/** @typedef {import("./plan.js").Plan} Plan */

const KINDS = {
  create: ["good", "create"], change: ["accent", "change"], delete: ["bad", "delete"], keep: ["neutral", "keep"],
  leaseGone: ["warn", "lease gone"], conflict: ["bad", "conflict"], tooLarge: ["bad", "too large"],
};
/** So many keys of each kind are named at first, and twenty times as many with each click. */
const SHOWN_KEYS = 20;
/** To overwrite or delete more keys than this, the user has to type a word. */
const KEYS_WITHOUT_TYPING = 100;
const SLASH = 0x2f;
const LACKS_ROOM = /space exceeded|quota/;

/**
 * @param {Plan} plan compared already
 * @param {object} texts
 * @param {string} texts.title
 * @param {import("../../lib/dom.js").Child} texts.source where the wanted keys come from
 * @param {import("../../lib/dom.js").Child} texts.deletionNote why a key is deleted
 * @param {string[]} [texts.warnings]
 * @param {string | false} [texts.doubt] why the plan may not be what the user means
 * @param {import("../../lib/dom.js").Child} [texts.roomAdvice] what to do if the database is full, in place of the usual advice
 * @param {boolean} texts.mayUndo
 * @param {{onWrite: () => void, signal: AbortSignal}} context
 * @returns {Promise<boolean>} whether the user wants to undo what was written
 */
export async function carryOut(plan, { title, source, deletionNote, warnings = [], doubt, roomAdvice, mayUndo }, { onWrite, signal }) {
  const { create, change, delete: deletions, leaseGone } = plan.lists;
  const lost = change.length + deletions.length;
  const doubts = [doubt, neighbourDoubt(plan)].filter(Boolean);
  const denied = [create, change, deletions].flat().find(({ key }) => !mayWrite(fromBase64(key)));
  const isFull = hasAlarm("NOSPACE") && create.length + change.length > 0;
  const progress = h("div.stack", isFull && [notice("bad", "The write will fail: the database is full (alarm NOSPACE)."), roomAdvice]);
  const wrote = () => `Wrote ${count(plan.written)} of ${plural(plan.count, "change")}.`;
  const before = () => plan.revisionBefore && ` The revision before this was ${plan.revisionBefore}.`;
  const body = [
    h("p", "From ", source, `, compared with the cluster at revision ${plan.revision}: `,
      h("strong", `${count(create.length)} to create, ${count(change.length)} to change, ${count(deletions.length)} to delete`),
      `, ${count(plan.unchanged)} unchanged${plan.kept ? `, ${count(plan.kept)} newer kept` : ""}.`),
    keyTable(plan, ["create", "change", "delete", "keep", "leaseGone"]),
    deletions.length > 0 && h("p.muted", deletionNote),
    leaseGone.length > 0 && notice("warn",
      `${plural(leaseGone.length, "key")} whose lease is gone: ${plan.dropsLostLeases ? "written without a lease, never to expire" : "left out"}.`),
    [...warnings, ...doubts].map((text) => notice("warn", visible(text))),
    denied && notice("bad", "You may not write ", h("code", visible(fromBase64(denied.key))), ", so nothing can be changed."),
    plan.count === 0 && h("p", "Nothing to change."),
    progress,
  ];
  const onSubmit = () => plan.write(() => fill(progress, meter(plan.written / plan.count))).catch((error) => {
    const advice = LACKS_ROOM.test(error.message) && roomAdvice;
    fill(progress, notice("warn", wrote(), before(), !advice && !isReplaced() && " Write again to go on with the rest."), advice);
    throw advice ? new Error(`There is no room: ${error.message}`) : error;
  }).finally(onWrite);
  const action = plan.count > 0 && !denied ? `Write ${plural(plan.count, "change")}` : undefined;
  const mustType = action && (doubts.length > 0 || lost > KEYS_WITHOUT_TYPING) ? "write" : undefined;
  if (!(await dialog({ title, body, action, isDangerous: lost > 0, namesCluster: true, isWide: true, mustType, onSubmit, signal }))) return false;

  const { conflict, tooLarge } = plan.lists;
  const outcome = [
    h("p", wrote(), before()),
    keyTable(plan, ["conflict", "tooLarge", "leaseGone"]),
    conflict.length > 0 && notice("bad", `${plural(conflict.length, "key")} changed by somebody else since the preview, and not overwritten.`),
    tooLarge.length > 0 && notice("bad", `${plural(tooLarge.length, "key")} too large for this cluster or a proxy in front of it. Try etcdctl.`),
  ];
  const undo = mayUndo && plan.revisionBefore ? "Undo this…" : undefined;
  const heading = plan.written === plan.count ? "All changes are written" : "Not all changes are written";
  return Boolean(await dialog({ title: heading, body: outcome, action: undo, closeLabel: "Close", isWide: true, signal }));
}

/** The option that import and undo share. @returns {HTMLElement} */
export function leaseOption() {
  return option("checkbox", "withoutLease", "1", "Write keys whose lease is gone", "--without-lease");
}

/** A choice with the flag of etcdctl that does the same. @returns {HTMLElement} */
export function option(type, name, value, label, flag, checked = false) {
  return h("label.row", h("input", { type, name, value, checked }), h("span.grow", label), flag && h("code.muted", flag));
}

/** @param {Plan} plan @param {string[]} kinds @returns {HTMLElement | false} */
function keyTable({ lists }, kinds) {
  const total = kinds.reduce((sum, kind) => sum + lists[kind].length, 0);
  const element = h("div.card.preview.plan");
  const columns = [
    { title: "Action", cell: ({ kind }) => badge(...KINDS[kind]) },
    { title: "Key", class: "mono", cell: ({ key }) => visible(fromBase64(key), { bytesMax: 300 }) },
  ];
  const draw = (shown) => {
    const rows = kinds.flatMap((kind) => lists[kind].slice(0, shown).map(({ key }) => ({ kind, key })));
    fill(element, table(columns, rows, () => ""), rows.length < total && h("footer", h("span.muted.grow", `and ${count(total - rows.length)} more`),
      h("button.small", { type: "button", onclick: () => draw(shown * SHOWN_KEYS) }, "Show more")));
  };
  draw(SHOWN_KEYS);
  return total > 0 && element;
}

/** `/app` also selects `/apple`. That is in doubt if `/app` is the whole name of a key or folder. @param {Plan} plan @returns {string | undefined} */
function neighbourDoubt({ prefix, wanted, lists }) {
  if (!prefix || !/[\p{L}\p{N}]$/u.test(toText(prefix) ?? "")) return;
  const under = (pairs) => pairs.map(({ key }) => fromBase64(key)).filter((key) => startsWith(key, prefix));
  const isOwn = (key) => key.length === prefix.length || key[prefix.length] === SLASH;
  const neighbour = under([...lists.delete, ...lists.change]).find((key) => !isOwn(key));
  if (!neighbour || !under([...wanted, ...lists.delete]).some(isOwn)) return;
  return `"${escapeBytes(prefix)}" also selects keys such as "${escapeBytes(neighbour)}". For the folder alone, end the prefix with a slash.`;
}
