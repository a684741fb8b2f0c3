// Estimates the history on members that do not sum it, from the keys that have the most versions. It cannot see deleted keys.

import { post } from "../../lib/api.js";
import { concat, fromBase64, prefixRange, toBase64 } from "../../lib/bytes.js";
import { isCompacted } from "../keys/store-v3.js";

/** @typedef {{key: Uint8Array, bytes: number}} Rewritten a key, and the size of its old versions */

/** A range that is sorted by version would make a Go member hold all values in memory, so the keys are read in pages. */
const PAGE_KEYS = 2000;
const PAGES_MAX = 50;
const KEYS_MAX = 30;

/** @param {Uint8Array} prefix @param {AbortSignal} signal @returns {Promise<Rewritten[]>} */
export async function estimateHistory(prefix, signal) {
  const range = (request) => post("v3/kv/range", { ...request, serializable: true }, { signal });
  const request = { ...prefixRange(prefix), keys_only: true, limit: PAGE_KEYS };
  let [most, oldest] = [[], null];
  for (let page = 0; page < PAGES_MAX; page++) {
    const { header, kvs = [], more } = await range(request);
    if (kvs.length === 0) break;
    oldest ??= await oldestRevision(range, kvs[0].key, BigInt(header.revision));
    const rewritten = kvs.filter((pair) => pair.version > 1 && BigInt(pair.mod_revision) > oldest);
    most = [...most, ...rewritten].sort((a, b) => b.version - a.version).slice(0, KEYS_MAX);
    if (!more) break;
    request.key = toBase64(concat(fromBase64(kvs.at(-1).key), Uint8Array.of(0)));
  }
  return Promise.all(most.map((pair) => weigh(range, pair, oldest)));
}

/** That of the last compaction. @param {(request: object) => Promise<any>} range @param {string} key @param {bigint} newest @returns {Promise<bigint>} */
async function oldestRevision(range, key, newest) {
  const isKept = (revision) =>
    range({ key, revision: String(revision), count_only: true }).then(() => true, (error) => (isCompacted(error) ? false : Promise.reject(error)));
  let [gone, kept] = [0n, newest];
  for (let middle = 1n; kept - gone > 1n; middle = (gone + kept) / 2n) {
    if (await isKept(middle)) kept = middle;
    else gone = middle;
  }
  return kept;
}

/**
 * The number of a key's old versions, times the median size of the first, a middle and the last one.
 * @param {(request: object) => Promise<any>} range @param {object} pair @param {bigint} oldest @returns {Promise<Rewritten>}
 */
async function weigh(range, { key, version, create_revision: created, mod_revision: modified }, oldest) {
  const [first, last] = [BigInt(created) > oldest ? BigInt(created) : oldest, BigInt(modified) - 1n];
  const samples = await Promise.all([first, (first + last) / 2n, last].map(async (at) => (await range({ key, revision: String(at) })).kvs[0]));
  const [, median] = samples.map(({ value }) => fromBase64(value).length).sort((a, b) => a - b);
  return { key: fromBase64(key), bytes: (version - samples[0].version) * (fromBase64(key).length + median) };
}
