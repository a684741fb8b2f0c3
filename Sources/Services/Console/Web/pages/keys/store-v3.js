// The keys of the v3 API. The methods are described in store.js.

import { post } from "../../lib/api.js";
import { fromBase64, prefixRange, toBase64 } from "../../lib/bytes.js";
import { session } from "../../lib/session.js";

const ORDERS = { name: "NAME", size: "BYTES", keys: "KEYS" };
const PREVIEW_CHILDREN = 8;
/** Of a larger prefix, the rest is known by its totals. */
const PREVIEW_VERSIONS = 5000;
/** A member's work for a listing, in milliseconds. The time on the clock would also count the network. */
const COST = { call: 1, key: 75e-6, child: 0.002 };

/** @type {import("./store.js").Store} */
export const storeV3 = {
  isV2: false,

  async list(prefix, { separator, order, limit, after, depth, mustBeCurrent }, signal) {
    const began = performance.now();
    const answer = await post("v3/usage/children", {
      prefix: toBase64(prefix), separator: toBase64(separator), order: ORDERS[order], limit, depth,
      after: after && { name: toBase64(after.name), is_prefix: after.isFolder, keys: after.keys, size: after.size },
    }, { signal, mustBeCurrent });
    const { children = [], count = "0", keys = "0", size = "0" } = answer;
    const estimate = COST.call + COST.key * Number(keys) + COST.child * children.length;
    return {
      children: children.map((child) => ({ name: fromBase64(child.name), isFolder: Boolean(child.is_prefix), keys: child.keys, size: child.size })),
      hasMore: Boolean(answer.more), count, keys, size, revision: BigInt(answer.revision ?? 0), isPartial: Boolean(answer.partial),
      // For Go members etcdctl reads all the keys, which costs far more.
      cost: session.about.served_by === "etcdctl" ? performance.now() - began : estimate,
    };
  },

  async read(key, { at, keysOnly, ...options } = {}) {
    return firstEntry(await post("v3/kv/range", { key: toBase64(key), revision: at?.toString(), keys_only: keysOnly }, options));
  },

  async swap(name, value, base, lease) {
    const key = toBase64(name);
    const put = value && { key, value: toBase64(value), ...(base ? { ignore_lease: true } : { lease: lease?.toString() }) };
    const answer = await post("v3/kv/txn", {
      compare: [{ key, target: "MOD", result: "EQUAL", mod_revision: String(base?.revision ?? 0) }],
      success: [put ? { request_put: put } : { request_delete_range: { key } }],
      failure: [{ request_range: { key } }],
    });
    return answer.succeeded ? { isDone: true } : { isDone: false, current: firstEntry(answer.responses[0].response_range) };
  },

  async preview(prefix, separator, signal) {
    const listing = await this.list(prefix, { separator, order: "keys", limit: PREVIEW_CHILDREN, mustBeCurrent: true }, signal);
    return listing.isPartial ? listing : { ...listing, separator, versions: new Set(await firstVersions(prefix, listing.revision, signal)) };
  },

  async deletePrefix(prefix, preview) {
    // The guard relies on revisions, and a restored cluster may have given the same ones to other keys.
    if (preview && !(await isCoveredBy(preview, prefix))) return null;
    const range = prefixRange(prefix);
    const answer = await post("v3/kv/txn", {
      compare: preview ? [{ ...range, target: "MOD", result: "LESS", mod_revision: String(preview.revision + 1n) }] : [],
      success: [{ request_delete_range: range }],
    });
    if (!answer.succeeded) return null;
    return { deleted: answer.responses[0].response_delete_range.deleted ?? "0", undoRevision: BigInt(answer.header.revision) - 1n };
  },
};

/** @param {Uint8Array} prefix @param {bigint} [revision] @param {AbortSignal} [signal] @returns {Promise<string[]>} */
async function firstVersions(prefix, revision, signal) {
  // One more than is kept of a prefix that is known in full.
  const request = { ...prefixRange(prefix), keys_only: true, limit: PREVIEW_VERSIONS + 1, revision: revision?.toString() };
  const { kvs = [] } = await post("v3/kv/range", request, { mustBeCurrent: true, signal });
  return kvs.map((pair) => `${pair.key} ${pair.mod_revision}`);
}

/** Whether all that is under the prefix was in the preview. @param {import("./store.js").Listing} preview @param {Uint8Array} prefix */
async function isCoveredBy(preview, prefix) {
  const versions = await firstVersions(prefix);
  if (!versions.every((version) => preview.versions.has(version))) return false;
  if (versions.length <= PREVIEW_VERSIONS) return true;
  const now = await storeV3.list(prefix, { separator: preview.separator, order: "keys", limit: PREVIEW_CHILDREN, mustBeCurrent: true });
  const totals = ({ keys, size, count, children }) => JSON.stringify([keys, size, count, children]);
  return totals(now) === totals(preview);
}

/** @param {Error} error @returns {boolean} */
export function isCompacted(error) {
  return error.message.endsWith("has been compacted");
}

/** @param {{kvs?: object[]}} answer of a range @returns {import("./store.js").Entry | null} */
function firstEntry({ kvs: [pair] = [] }) {
  if (!pair) return null;
  return {
    key: fromBase64(pair.key), value: fromBase64(pair.value), revision: BigInt(pair.mod_revision), created: BigInt(pair.create_revision),
    version: BigInt(pair.version), lease: BigInt(pair.lease ?? 0),
  };
}
