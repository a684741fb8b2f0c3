// The versions of a key. Each is found by reading the revision before the next one. That cannot cross a deletion: those come from a watch.

import { ApiError, Code, stream } from "../../lib/api.js";
import { toBase64 } from "../../lib/bytes.js";
import { isCompacted, storeV3 } from "./store-v3.js";

/**
 * @typedef {object} Version
 * @property {bigint} revision
 * @property {bigint} [version] missing for a deletion
 * @property {bigint} [readAt] a revision that has it; its own may be compacted. Missing for the present version.
 */

export class Versions {
  /** @type {Map<bigint, import("./store.js").Entry | null>} */
  #known = new Map();
  /** In ascending order. @type {bigint[]} */
  #deletions = [];

  /** @param {Uint8Array} key @param {AbortSignal} signal */
  constructor(key, signal) {
    Object.assign(this, { key, signal });
  }

  /**
   * @param {import("./store.js").Entry | null} present
   * @param {number} limit
   * @returns {Promise<{versions: Version[], end: "more" | "compacted" | "absent"}>} the latest first; absent: the key did not exist before
   */
  async list(present, limit) {
    const versions = [];
    for (let at; versions.length < limit; at = versions.at(-1).revision - 1n) {
      try {
        const entry = at === undefined ? present : await this.#read(at);
        const deletion = this.#deletions.findLast((revision) => at === undefined || revision <= at);
        if (!entry && !deletion) return { versions, end: "absent" };
        versions.push(entry ? { revision: entry.revision, version: entry.version, readAt: at } : { revision: deletion });
      } catch (error) {
        if (!isCompacted(error)) throw error;
        return { versions, end: "compacted" };
      }
    }
    return { versions, end: "more" };
  }

  /** @param {bigint} at */
  async #read(at) {
    if (!this.#known.has(at)) this.#known.set(at, await storeV3.read(this.key, { at, keysOnly: true, signal: this.signal }));
    return this.#known.get(at);
  }

  /**
   * Replays the key's deletions since the compaction. A watch does not say when it has caught up, so this goes on until it is aborted.
   * @param {() => void} onProgress called when the replay has begun, and whenever it has found deletions
   * @param {AbortSignal} signal
   */
  async watchDeletions(onProgress, signal, start = this.#deletions.length ? this.#deletions.at(-1) + 1n : 1n) {
    const request = { key: toBase64(this.key), start_revision: String(start), filters: ["NOPUT"] };
    let last = {};
    for await (last of stream("v3/watch", { create_request: request }, { signal })) {
      if (last.canceled) break;
      for (const { kv } of last.events ?? []) this.#deletions.push(BigInt(kv.mod_revision));
      onProgress();
    }
    if (BigInt(last.compact_revision ?? 0) <= start) throw new ApiError(Code.unavailable, last.cancel_reason ?? "the watch has ended");
    this.compactedAt = BigInt(last.compact_revision);
    await this.watchDeletions(onProgress, signal, this.compactedAt);
  }
}
