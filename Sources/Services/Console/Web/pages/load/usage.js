// What the children of a prefix take: their present keys, and the old versions that a compaction would remove.

import { Code, post } from "../../lib/api.js";
import { fromBase64, startsWith, toBase64 } from "../../lib/bytes.js";
import { freshness } from "../../lib/freshness.js";
import { answers, unusedBytes } from "../cluster/model.js";
import { foldersOf } from "../keys/prefix.js";

/** @typedef {{keys: number, live: number, history: number, total: number}} Amounts all but `keys` in bytes */
/** @typedef {Amounts & {name: Uint8Array, isFolder: boolean, isRough: boolean}} Child `isRough`: one of its two sizes was too small to be listed */
/**
 * @typedef {Amounts & {children: Child[], hasMore: boolean, hasHistory: boolean, isEstimate: boolean, isPartial: boolean, revision: string,
 *   at: number}} Usage
 */

/** Each of the two lists is longer than what is shown, so that a child which is large in one is mostly in the other too. */
const LISTED_MAX = 500;

/**
 * Go members, earlier releases and snapshot files do not tell their history.
 * @param {{prefix: Uint8Array, separator: Uint8Array, measure: keyof Amounts, limit: number, depth?: number}} question
 * @param {() => Promise<import("./rewrites.js").Rewritten[] | null>} estimate is asked instead
 * @param {AbortSignal} signal
 * @returns {Promise<Usage>} the largest by `measure` first
 */
export async function loadUsage({ prefix, separator, measure, limit, depth }, estimate, signal) {
  const request = { prefix: toBase64(prefix), separator: toBase64(separator), limit: limit && LISTED_MAX, depth };
  const list = (order) => post("v3/usage/children", { ...request, limit: request.limit || 1, order }, { signal });
  const present = await list(measure === "keys" ? "KEYS" : "BYTES");
  const old = await list("HISTORY").catch(async (error) => {
    if (![Code.unimplemented, Code.invalidArgument].includes(error.code)) throw error;
    const rewritten = await estimate();
    return rewritten && grouped(rewritten, prefix, separator, depth);
  });
  const byName = (answer) => new Map((answer?.children ?? []).map((child) => [`${Boolean(child.is_prefix)} ${child.name}`, child]));
  const [living, past] = [byName(present), byName(old)];
  const children = [...new Map([...living, ...past])].map(([id, { name, is_prefix: isFolder }]) => ({
    ...amounts(living.get(id), past.get(id)), name: fromBase64(name), isFolder: Boolean(isFolder),
    isRough: Boolean((present.more && !living.has(id)) || (old?.more && !past.has(id))),
  })).filter((child) => child[measure] > 0).sort((a, b) => b[measure] - a[measure]);
  return {
    ...amounts(present, old), children: children.slice(0, limit), hasMore: children.length > limit || Boolean(present.more || old?.more),
    hasHistory: Boolean(old), isEstimate: Boolean(old?.isEstimate), isPartial: Boolean(present.partial),
    revision: present.revision ?? "0", at: Date.now(),
  };
}

/**
 * An estimate in the form of a member's answer.
 * @param {import("./rewrites.js").Rewritten[]} rewritten @param {Uint8Array} prefix @param {Uint8Array} separator @param {number} [depth]
 */
function grouped(rewritten, prefix, separator, depth = 1) {
  const sum = (list) => list.reduce((total, { size }) => total + size, 0);
  const keys = rewritten.filter(({ key }) => startsWith(key, prefix)).map(({ key, bytes }) => {
    const folder = foldersOf(key, separator).filter(({ length }) => length > prefix.length)[depth - 1];
    return { name: toBase64(folder ?? key), is_prefix: Boolean(folder), size: bytes };
  });
  const children = [...Map.groupBy(keys, ({ name }) => name).values()].map((group) => ({ ...group[0], size: sum(group) }));
  return { children, size: sum(keys), isEstimate: true };
}

/** What a member that does not sum its history has in use beyond the known sizes. @param {Usage} usage of all keys @returns {number} */
export function unattributed({ total, hasHistory, isEstimate, isPartial }) {
  if (isPartial || (hasHistory && !isEstimate)) return 0;
  const members = freshness.cluster?.members.filter(answers) ?? [];
  return Math.max(0, ...members.map((member) => Number(member.db_size) - unusedBytes(member) - total));
}

/** @param {{keys?: string, size?: string}} [present] @param {{size?: string}} [old] @returns {Amounts} */
function amounts(present, old) {
  const [live, history] = [Number(present?.size ?? 0), Number(old?.size ?? 0)];
  return { keys: Number(present?.keys ?? 0), live, history, total: live + history };
}

/** The children that are not listed, together. @param {Usage} usage @returns {Amounts} */
export function others(usage) {
  const rest = (measure) => Math.max(0, usage.children.reduce((left, child) => left - child[measure], usage[measure]));
  return { keys: rest("keys"), live: rest("live"), history: rest("history"), total: rest("total") };
}
