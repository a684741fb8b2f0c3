// Compacting, defragmenting and disarming. Each says first what it frees and what it gives up, and returns whether it was done.

import { post } from "../../lib/api.js";
import { dialog, toast } from "../../lib/dialog.js";
import { fill, h } from "../../lib/dom.js";
import { count, size } from "../../lib/format.js";
import { checkFreshness } from "../../lib/freshness.js";
import { icon } from "../../lib/icons.js";
import { visible } from "../../lib/visible.js";
import { notice, table } from "../../lib/widgets.js";
import { downloadSnapshot } from "../cluster/download.js";
import { nameOf, unusedBytes } from "../cluster/model.js";
import { isCompacted } from "../keys/store-v3.js";

/**
 * @param {string} revision that of the figures shown
 * @param {number | null} bytes
 * @param {boolean} maySave whether the user may download a snapshot
 * @param {AbortSignal} signal
 * @returns {Promise<boolean>}
 */
export async function compact(revision, bytes, maySave, signal) {
  const isDone = await dialog({
    title: `Compact the history before revision ${count(revision)}?`,
    body: [
      h("p", h("strong", bytes == null ? "It frees the space of all old versions. " : `It frees about ${size(bytes)} on each member. `),
        "The current keys and values stay as they are."),
      notice("warn", h("strong", "This cannot be undone. It gives up:"), h("ul.losses",
        h("li", "the old versions of all keys, also outside the prefix that is shown"),
        h("li", "the undo of earlier changes and deletions"),
        h("li", "watches that are behind: their clients have to read their keys again"))),
      maySave && h("div.row", h("span.grow", "A snapshot keeps the old versions, and ", h("code", "etcdctl undo"), " can read them from it."),
        h("button", { type: "button", onclick: () => downloadSnapshot(signal) }, icon("download"), "Download snapshot")),
      h("p.muted", "To keep the history, raise --quota-backend-bytes. To compact regularly, set --auto-compaction-retention on all members."),
    ],
    action: "Compact",
    isDangerous: true,
    signal,
    // Somebody else may have been quicker.
    onSubmit: () => post("v3/kv/compaction", { revision, physical: true }).catch((error) => (isCompacted(error) ? true : Promise.reject(error))),
  });
  return finish(isDone, `The history before revision ${count(revision)} is compacted.`);
}

/** One member at a time, and the leader last. @param {import("../cluster/model.js").Member[]} members @param {AbortSignal} signal */
export async function defragment(members, signal) {
  const ordered = members.toSorted((a, b) => (a.role === "leader") - (b.role === "leader"));
  const states = new Map();
  const progress = h("div.card");
  const draw = () => fill(progress, table([
    { title: "Member", cell: (member) => visible(nameOf(member), { bytesMax: 80 }) },
    { title: "File", class: "number", cell: (member) => size(member.db_size) },
    { title: "Frees about", class: "number", cell: (member) => states.get(member) ?? size(unusedBytes(member)) },
  ], ordered, (member) => member.id));
  const setState = (member, state) => {
    states.set(member, state);
    draw();
  };
  draw();
  const isDone = await dialog({
    title: members.length > 1 ? "Defragment the members, one at a time?" : "Defragment the member?",
    body: [
      h("p", "Each member rewrites its database and releases the unused pages. It needs disk space for a copy. No data or history is lost."),
      progress,
      members.some((member) => member.is_official) && notice("warn", "An upstream member serves nothing while it is defragmented."),
    ],
    action: "Defragment",
    namesCluster: true,
    signal,
    onSubmit: async () => {
      for (const member of ordered.filter((member) => states.get(member) !== "Done")) {
        setState(member, "Running");
        await post("defragment", { target: member.id }).catch((error) => {
          setState(member, "Failed");
          throw error;
        });
        setState(member, "Done");
      }
    },
  });
  return finish(isDone, "The defragmentation is complete.");
}

/** @param {{member: string, alarm: string}[]} alarms @param {AbortSignal} signal @returns {Promise<boolean>} */
export async function disarm(alarms, signal) {
  const isDone = await dialog({
    title: "Disarm the alarm NOSPACE?",
    body: h("p", "The cluster accepts writes again. The alarm returns if a write does not fit."),
    action: "Disarm",
    namesCluster: true,
    signal,
    onSubmit: async () => {
      for (const { member, alarm } of alarms) await post("v3/maintenance/alarm", { action: "DEACTIVATE", memberID: member, alarm });
    },
  });
  return finish(isDone, "The alarm is disarmed.");
}

/** @param {any} isDone @param {string} message @returns {boolean} */
function finish(isDone, message) {
  if (isDone) toast(message);
  checkFreshness();
  return Boolean(isDone);
}
