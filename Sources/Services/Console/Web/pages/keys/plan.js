// The difference between wanted keys and the cluster's, and how it is written. The rules are those of `etcdctl import` and `undo`.
// Keys and values stay in base64, as the API has them.

import { Code, post } from "../../lib/api.js";
import { concat, fromBase64, prefixRange, startsWith, toBase64 } from "../../lib/bytes.js";
import { size } from "../../lib/format.js";
import { mapConcurrently, sleep } from "../../lib/poll.js";
import { isUncertain } from "./store.js";

/** @typedef {{key: string, value?: string, lease?: string, mod_revision?: string, create_revision?: string, version?: string}} Pair */
/** @typedef {{key: string, value: string | null, lease?: string, base: string, grows?: boolean}} Change `base` is the mod revision; null deletes */

const PAGE = { bytes: 4 << 20, keys: 4096 };
/** The page holds all keys in memory. */
const TOTAL_BYTES_MAX = 128 << 20;
/** Within the default limits of a member, and of nginx. */
const BATCH = { changes: 128, bytes: 900_000 };
const PATIENCE_MILLISECONDS = 30_000;
const CURRENT = { mustBeCurrent: true };

/**
 * All keys of a range at one revision.
 * @param {{key: string, range_end: string}} range
 * @param {string | undefined} revision undefined: the present one
 * @param {import("../../lib/api.js").Options} options
 * @returns {Promise<{pairs: Pair[], revision: string}>}
 */
export async function readAll(range, revision, options) {
  const pairs = [];
  for (let [key, limit, total] = [range.key, 16, 0]; ; ) {
    const { kvs = [], more, header } = await post("v3/kv/range", { ...range, key, limit, revision }, options);
    revision ??= header.revision;
    pairs.push(...kvs);
    if (!more) return { pairs, revision };
    const bytes = kvs.reduce((sum, pair) => sum + bytesOf(pair), 0);
    if ((total += bytes) > TOTAL_BYTES_MAX) throw new Error(`These keys take more than ${size(TOTAL_BYTES_MAX)} in the browser: use etcdctl.`);
    key = toBase64(concat(fromBase64(kvs.at(-1).key), "\0"));
    limit = Math.max(1, Math.min(PAGE.keys, 4 * limit, Math.floor((PAGE.bytes * kvs.length) / bytes)));
  }
}

export class Plan {
  /** @type {Record<"create" | "change" | "delete" | "keep" | "leaseGone" | "conflict" | "tooLarge", Change[]>} */
  lists = { create: [], change: [], delete: [], keep: [], leaseGone: [], conflict: [], tooLarge: [] };
  unchanged = 0;
  kept = 0;
  written = 0;
  /** Of the comparison. */
  revision = "0";
  /** A revision before the first write; null while nothing can have been written. @type {string | null} */
  revisionBefore = null;
  /** @type {Change[]} */
  #rest = [];
  #limits = { ...BATCH };
  /** @type {Map<string, boolean>} */
  #leases = new Map();

  /**
   * @param {object} options
   * @param {Pair[]} options.wanted in the order of their keys
   * @param {Uint8Array | null} options.prefix keys under it that are not wanted are deleted, or kept by `mode`
   * @param {"exact" | "keep-new" | "only-missing"} options.mode
   * @param {string} [options.since] the revision of the wanted keys, for "keep-new"
   * @param {boolean} options.dropsLostLeases keys whose lease is gone are written without one, instead of being left out
   */
  constructor({ wanted, prefix, mode, since, dropsLostLeases }) {
    Object.assign(this, { wanted, prefix, mode, since, dropsLostLeases });
  }

  /** @returns {number} */
  get count() {
    return this.lists.create.length + this.lists.change.length + this.lists.delete.length;
  }

  /** @param {AbortSignal} signal @returns {Promise<Plan>} */
  async compare(signal) {
    const present = new Map((await this.#readPresent({ ...CURRENT, signal })).map((pair) => [pair.key, pair]));
    for (const pair of this.wanted) {
      await this.#add(pair, present.get(pair.key));
      present.delete(pair.key);
    }
    for (const { key, mod_revision: base } of this.prefix ? present.values() : []) {
      if (this.mode === "exact") this.lists.delete.push({ key, value: null, base });
      else this.kept++;
    }
    // What makes room comes first, so that a quota that the result fits is not exceeded on the way.
    const { create, change, delete: deletions } = this.lists;
    this.#rest = [deletions, change.filter(({ grows }) => !grows), change.filter(({ grows }) => grows), create].flat();
    return this;
  }

  /** @param {import("../../lib/api.js").Options} options @returns {Promise<Pair[]>} */
  async #readPresent(options) {
    const { wanted, prefix } = this;
    const first = wanted[0]?.key ?? prefixRange(prefix ?? new Uint8Array()).key;
    const revision = (this.revision = (await post("v3/kv/range", { key: first, count_only: true }, options)).header.revision);
    const readEach = async (pairs) =>
      (await mapConcurrently(pairs, async ({ key }) => (await post("v3/kv/range", { key, revision }, options)).kvs ?? [])).flat();
    if (prefix) {
      const { pairs } = await readAll(prefixRange(prefix), revision, options);
      return pairs.concat(await readEach(wanted.filter(({ key }) => !startsWith(fromBase64(key), prefix))));
    }
    if (wanted.length === 0) return [];
    // Between the wanted keys there may be many others, or some that the user may not read.
    const span = { key: first, range_end: toBase64(concat(fromBase64(wanted.at(-1).key), "\0")) };
    const { count = 0 } = await post("v3/kv/range", { ...span, count_only: true }, options).catch((error) => {
      if (error.code !== Code.permissionDenied) throw error;
      return { count: Infinity };
    });
    return Number(count) <= 2 * wanted.length ? (await readAll(span, revision, options)).pairs : readEach(wanted);
  }

  /** @param {Pair} wanted @param {Pair | undefined} present */
  async #add(wanted, present) {
    const { key, value = "", lease } = wanted;
    const change = { key, value, lease, base: present?.mod_revision ?? "0", grows: value.length > (present?.value?.length ?? 0) };
    // A key whose lease is gone may have been written again by its owner, under a new one.
    if (present && (present.value ?? "") === value && (present.lease === lease || !(await this.#exists(lease)))) {
      this.unchanged++;
    } else if (present && (this.mode === "only-missing" || (this.mode === "keep-new" && BigInt(present.create_revision) > BigInt(this.since)))) {
      this.kept++;
      this.lists.keep.push(change);
    } else {
      this.lists[present ? "change" : "create"].push(...(await this.#checkingLease(change)));
    }
  }

  /** @param {Change} change @returns {Promise<Change[]>} the change as it can be written, or none */
  async #checkingLease(change) {
    if (await this.#exists(change.lease)) return [change];
    this.lists.leaseGone.push(change);
    return this.dropsLostLeases ? [{ ...change, lease: undefined }] : [];
  }

  /** @param {string | undefined} lease @returns {Promise<boolean>} */
  async #exists(lease) {
    if (lease && !this.#leases.has(lease)) this.#leases.set(lease, BigInt((await post("v3/lease/timetolive", { ID: lease })).TTL ?? 0) >= 0n);
    return !lease || this.#leases.get(lease);
  }

  /** Each write is guarded by its key's mod revision, so after a failure this can be called again. @param {() => void} onProgress */
  async write(onProgress) {
    for (let heard = performance.now(); this.#rest.length > 0; ) {
      const batch = this.#nextBatch();
      try {
        this.#rest.splice(0, batch.length, ...(await this.#attempt(batch)));
        heard = performance.now();
        onProgress();
      } catch (error) {
        if (!isUncertain(error)) throw error;
        this.revisionBefore ??= this.revision;
        if (performance.now() - heard > PATIENCE_MILLISECONDS) throw error;
        await sleep(500);
      }
    }
  }

  /** @returns {Change[]} at least one */
  #nextBatch() {
    let bytes = 0;
    return this.#rest.slice(0, this.#limits.changes).filter((change, index) => (bytes += bytesOf(change)) <= this.#limits.bytes || index === 0);
  }

  /** @param {Change[]} batch @returns {Promise<Change[]>} those that are still to be written */
  async #attempt(batch) {
    const compare = batch.map(({ key, base }) => ({ key, target: "MOD", result: "EQUAL", mod_revision: base }));
    const success = batch.map(({ key, value, lease }) =>
      (value === null ? { request_delete_range: { key } } : { request_put: { key, value, lease } }));
    let answer;
    try {
      answer = await post("v3/kv/txn", { compare, success });
    } catch (error) {
      return this.#recover(error, batch);
    }
    if (!answer.succeeded) return this.#stillOpen(batch);
    this.revisionBefore ??= String(BigInt(answer.header.revision) - 1n);
    this.written += batch.length;
    return [];
  }

  /** @param {Error} error @param {Change[]} batch @returns {Promise<Change[]>} */
  async #recover(error, batch) {
    if (/too many operations|too large|larger than max/.test(error.message)) {
      if (batch.length === 1) this.lists.tooLarge.push(batch[0]);
      else if (error.message.includes("operations")) this.#limits.changes = batch.length >> 1;
      else this.#limits.bytes = batch.reduce((sum, change) => sum + bytesOf(change), 0) / 2;
      return batch.length === 1 ? [] : batch;
    }
    if (!error.message.endsWith("lease not found")) throw error;
    this.#leases.clear();
    const left = [];
    for (const change of batch) left.push(...(await this.#checkingLease(change)));
    if (batch.every((change, index) => change === left[index])) throw error;
    return left;
  }

  /** A key whose guard has failed is done if it is as wanted, and a conflict if not. @param {Change[]} batch @returns {Promise<Change[]>} */
  async #stillOpen(batch) {
    const pairs = await mapConcurrently(batch, async ({ key }) => (await post("v3/kv/range", { key }, CURRENT)).kvs?.[0]);
    return batch.filter((change, index) => {
      const pair = pairs[index];
      if ((pair?.mod_revision ?? "0") === change.base) return true;
      if ((pair ? pair.value ?? "" : null) === change.value && pair?.lease === change.lease) this.written++;
      else this.lists.conflict.push(change);
      return false;
    });
  }
}

/** About what it takes in a request. @param {Pair | Change} pair @returns {number} */
function bytesOf({ key, value }) {
  return 2 * key.length + (value?.length ?? 0) + 160;
}
