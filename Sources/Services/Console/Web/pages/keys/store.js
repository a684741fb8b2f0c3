// What the page needs of the v3 and the v2 API, and the rules for writing that hold for both.

import { Code, isAbort } from "../../lib/api.js";
import { equal } from "../../lib/bytes.js";

/**
 * @typedef {object} Entry a key with its value
 * @property {Uint8Array} key
 * @property {Uint8Array} value
 * @property {bigint} revision of the last change; in v2, its index
 * @property {bigint} created
 * @property {bigint} [version]
 * @property {bigint} [lease]
 * @property {number} [ttl] seconds, in v2
 * @property {boolean} [isInexact] the API could not send the value's bytes as they are
 */

/** @typedef {{name: Uint8Array, isFolder: boolean, keys?: string, size?: string}} Child v2 knows neither number of a folder */

/**
 * @typedef {object} Listing a page of a prefix's children, with the totals of all pages
 * @property {Child[]} children
 * @property {boolean} hasMore
 * @property {string | number} count
 * @property {string | number} [keys]
 * @property {string | number} [size]
 * @property {bigint} revision
 * @property {boolean} [isPartial] the user may read only some of the keys
 * @property {Uint8Array} [separator] of a preview in v3
 * @property {Set<string>} [versions] of a preview: its keys, in v3 the first ones, each with the revision of its last change
 * @property {number} cost about how many milliseconds the server has worked for it
 */

/** @typedef {{isDone: true} | {isDone: false, current: Entry | null}} Outcome `current` is what somebody else has left */

/**
 * @typedef {object} Store
 * @property {boolean} isV2
 * @property {(prefix: Uint8Array, page: {separator: Uint8Array, order: string, limit: number, after?: Child}, signal: AbortSignal)
 *   => Promise<Listing>} list
 * @property {(key: Uint8Array, options?: {at?: bigint, keysOnly?: boolean} & import("../../lib/api.js").Options)
 *   => Promise<Entry | null>} read
 * @property {(key: Uint8Array, value: Uint8Array | null, base: Entry | null, lease?: bigint) => Promise<Outcome>} swap
 * @property {(prefix: Uint8Array, separator: Uint8Array, signal?: AbortSignal) => Promise<Listing>} preview what a deletion would take
 * @property {(prefix: Uint8Array, preview: Listing | null) => Promise<{deleted: string | number, undoRevision?: bigint} | null>} deletePrefix
 *   null if there is a key that the preview did not have so; without a preview it deletes whatever there is
 */

/** Whether a write that failed so may have taken effect. @param {Error} error @returns {boolean} */
export function isUncertain(error) {
  return [Code.unavailable, Code.deadlineExceeded, Code.unknown].includes(error.code);
}

/**
 * Writes or deletes a key if it still is as `base` has it. If the answer is lost, the key is read. Repeating the call is always safe.
 * @param {Store} store
 * @param {Uint8Array} key
 * @param {Uint8Array | null} value null deletes
 * @param {Entry | null} base null: the key must not exist
 * @param {bigint} [lease] for a new key
 * @returns {Promise<Outcome>}
 */
export async function compareAndSwap(store, key, value, base, lease) {
  const outcome = await store.swap(key, value, base, lease).catch(async (error) => {
    if (!isUncertain(error)) throw error;
    const current = await store.read(key, { mustBeCurrent: true }).catch((readError) => {
      throw isAbort(readError) ? readError : new Error(`It is not known whether the change was made: ${error.message}. It is safe to try again.`);
    });
    if (current?.revision === base?.revision) throw new Error(`The key is unchanged so far: ${error.message}. It is safe to try again.`);
    return { isDone: false, current };
  });
  if (outcome.isDone) return outcome;
  // Perhaps an earlier attempt got through. In any case the key is as the user wants it.
  const isAsWanted = value ? outcome.current && equal(outcome.current.value, value) : !outcome.current;
  return isAsWanted ? { isDone: true } : outcome;
}
