// The database against its quota: live data, history and free space, and what each cure would free.

import { h, patch } from "../../lib/dom.js";
import { percent, size } from "../../lib/format.js";
import { checkFreshness, freshness } from "../../lib/freshness.js";
import { canWrite, session } from "../../lib/session.js";
import { visible } from "../../lib/visible.js";
import { badge, card, loadingState } from "../../lib/widgets.js";
import { answers, fullness, isCutOff, nameOf, unusedBytes, usedBytes } from "../cluster/model.js";
import { Rights } from "../cluster/rights.js";
import { compact, defragment, disarm } from "./cures.js";
import { unattributed } from "./usage.js";

/** @typedef {import("../cluster/model.js").Member} Member */

/** Below this share of the quota, writes have room again. */
const ROOMY = 0.9;

export class Database {
  element = h("div");
  /** Of all keys. @type {import("./usage.js").Usage | null} */
  #usage = null;
  #rights;
  #reload;
  #signal;

  /** @param {() => void} reload sums the keys again @param {AbortSignal} signal */
  constructor(reload, signal) {
    [this.#reload, this.#signal] = [reload, signal];
    this.#rights = new Rights(signal, () => this.#draw());
    freshness.events.addEventListener("change", () => this.#draw(), { signal });
    session.events.addEventListener("change", () => this.#draw(), { signal });
    this.#draw();
  }

  /** @param {import("./usage.js").Usage | null} usage */
  setUsage(usage) {
    this.#usage = usage;
    this.#rights.learn();
    checkFreshness();
    this.#draw();
  }

  #draw() {
    if (!freshness.cluster) return patch(this.element, !freshness.doubt && h("div.card", loadingState(3)));
    const members = freshness.cluster.members.filter(answers);
    if (members.length === 0) return patch(this.element);
    const fullest = members.reduce((a, b) => ((fullness(b) - fullness(a) || usedBytes(b) - usedBytes(a)) > 0 ? b : a));
    const share = fullness(fullest);
    const note = [
      Number(fullest.quota) > 0 ? `${size(usedBytes(fullest))} of the quota of ${size(fullest.quota)}` : size(usedBytes(fullest)),
      members.length > 1 && [" on ", visible(nameOf(fullest), { bytesMax: 80 }), ", the fullest member"],
    ];
    const actions = share > 0 && badge(share > 0.95 ? "bad" : share > 0.8 ? "warn" : "neutral", `${percent(share)} full`);
    const parts = this.#parts(fullest);
    const whole = parts.reduce((sum, part) => sum + part.bytes, 0);
    const segment = ({ name, bytes }) => bytes > 0 && h("span", { "data-part": name, style: { width: `${(bytes / whole) * 100}%` } });
    const entry = ({ name, title, bytes, hint }) =>
      h("div", { title: hint }, h("dt", h("span.swatch", { "data-part": name }), title), h("dd", size(bytes)));
    patch(this.element, card({ title: "Database", note, actions },
      h("div.card-body.stack", h("div.parts.large", { "aria-hidden": "true" }, parts.map(segment)), h("dl.facts", parts.map(entry))),
      h("div.cures", this.#cures(members, share))));
  }

  /** @param {Member} member @returns {{name: string, title: string, bytes: number, hint: string}[]} */
  #parts(member) {
    const usage = this.#usage?.isPartial === false ? this.#usage : null;
    const { live = 0, history = 0 } = usage ?? {};
    const rest = Math.max(0, Number(member.db_size) - unusedBytes(member) - live - history);
    const restTitle = !usage ? "In use" : usage.isEstimate ? "Other history and overhead" : usage.hasHistory ? "Overhead" : "History and overhead";
    return [
      usage && { name: "live", title: "Live data", bytes: live, hint: "The present keys and values" },
      usage?.hasHistory && (usage.isEstimate
        ? { name: "history", title: "History, estimated", bytes: history, hint: "Old versions of the keys that were written most often" }
        : { name: "history", title: "History", bytes: history, hint: "Old versions and deleted keys" }),
      { name: "rest", title: restTitle, bytes: rest, hint: "Includes indexes, leases, users and partly filled pages" },
      member.is_official && { name: "unused", title: "Unused pages", bytes: unusedBytes(member), hint: "An upstream member counts them towards its quota" },
      Number(member.quota) > 0 &&
        { name: "free", title: "Free", bytes: Math.max(0, Number(member.quota) - usedBytes(member)), hint: "Left until writes are refused" },
    ].filter(Boolean);
  }

  /** @param {Member[]} members @param {number} share @returns {import("../../lib/dom.js").Child} */
  #cures(members, share) {
    const { alarms = [] } = freshness.cluster;
    const hasQuorum = freshness.cluster.has_quorum && !isCutOff(freshness.cluster);
    const usage = this.#usage;
    // An estimate of 0 does not prove that there is none.
    const history = usage?.hasHistory && !usage.isPartial && !(usage.isEstimate && usage.history === 0) ? usage.history : null;
    const unused = Math.max(...members.map(unusedBytes));
    const full = alarms.filter(({ alarm }) => alarm === "NOSPACE");
    const mayMaintain = canWrite() && this.#rights.has("maintain");
    const cure = (title, text, action, isOffered, isAdvised, run) => h("div.cure", { "data-key": title },
      h("p.grow", h("strong", title), " ", h("span.muted", text)),
      isOffered && h("button.small", { class: isAdvised && "primary", onclick: () => run().then((isDone) => isDone && this.#reload()) }, action));
    const isShort = full.length > 0 || share > 0.8;
    const isMostlyHistory = usage?.isPartial === false && usage.history + unattributed(usage) > usage.live;
    const countsUnused = members.some((member) => member.is_official);
    return [
      cure(history == null ? "A compaction frees the history." : history > 0 ? `A compaction frees about ${size(history)}.` : "There is no history.",
        history !== 0 && (hasQuorum ? "It discards all old versions, and with them the undo of earlier changes." : "It needs a quorum."),
        "Compact", mayMaintain && hasQuorum && history !== 0, isShort && isMostlyHistory,
        () => compact(usage?.revision ?? freshness.cluster.revision, history, this.#rights.has("snapshot"), this.#signal)),
      cure(`A defragmentation frees ${members.length > 1 ? "up to" : "about"} ${size(unused)} of ${members.length > 1 ? "each" : "the"} disk.`,
        countsUnused ? "An upstream member needs it after a compaction, and serves nothing meanwhile."
          : "It discards no data, and makes no room under the quota.",
        "Defragment", mayMaintain, isShort && countsUnused && unused > Number(members[0].db_size) / 2, () => defragment(members, this.#signal)),
      isShort && share >= ROOMY && history != null && !isMostlyHistory && cure("Live data takes most of the space.",
        "Raise --quota-backend-bytes on all members. Otherwise delete keys that are not needed, and then compact."),
      full.length > 0 && share < ROOMY && cure("There is room under the quota, but the alarm still stops writes.",
        "The alarm remains if a disk is nearly full, or if an upstream member or an operator has raised it.",
        "Disarm", canWrite() && this.#rights.isRoot && hasQuorum, true, () => disarm(full, this.#signal)),
    ];
  }
}
