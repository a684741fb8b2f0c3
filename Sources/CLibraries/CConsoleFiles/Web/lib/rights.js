// What the user may do, so that pages offer only that. The server decides in any case.

import { Code, post } from "./api.js";
import { compare, concat, equal, fromBase64 } from "./bytes.js";
import { mapConcurrently } from "./poll.js";
import { userName } from "./session.js";

/** @typedef {{permType?: "READ" | "WRITE" | "READWRITE", key?: string, range_end?: string}} Permission as the API has it */
/** @typedef {{name: string, permissions: Permission[]}} Role */
/** @typedef {{start: Uint8Array, end: Uint8Array | null}} KeyRange without an end, it has all keys from its start */

/** @param {import("./api.js").Options} options @returns {Promise<{isEnabled: boolean, isAdmin: boolean}>} */
export async function authStatus(options) {
  try {
    const isEnabled = Boolean((await post("v3/auth/status", {}, options)).enabled);
    // Anybody gets the status, except from etcd before 3.7. Only an administrator gets the list.
    if (isEnabled) await post("v3/auth/role/list", {}, options);
    return { isEnabled, isAdmin: true };
  } catch (error) {
    if (error.code === Code.permissionDenied) return { isEnabled: true, isAdmin: false };
    throw error;
  }
}

/** @param {string} name @param {AbortSignal} signal @returns {Promise<Role>} */
export async function loadRole(name, signal) {
  return { name, permissions: (await post("v3/auth/role/get", { role: name }, { signal })).perm ?? [] };
}

/** @param {AbortSignal} signal @returns {Promise<Role[] | null>} null if the user is known only to the server, by a certificate */
export async function ownRoles(signal) {
  if (!userName()) return null;
  const { roles = [] } = await post("v3/auth/user/get", { name: userName() }, { signal });
  return mapConcurrently(roles, (name) => loadRole(name, signal));
}

/** @param {Role[]} roles @returns {KeyRange[]} in order, and without overlaps */
export function readableRanges(roles) {
  const ranges = roles.flatMap((role) => role.permissions).filter((permission) => permission.permType !== "WRITE").map(rangeOf);
  const merged = [];
  for (const range of ranges.sort((a, b) => compare(a.start, b.start))) {
    const last = merged.at(-1);
    if (!last || (last.end && compare(last.end, range.start) < 0)) merged.push(range);
    else if (last.end && (!range.end || compare(last.end, range.end) < 0)) last.end = range.end;
  }
  return merged;
}

/** @param {{key?: string, range_end?: string}} fields of a permission or a request @returns {KeyRange} */
export function rangeOf({ key, range_end: rangeEnd }) {
  const [start, end] = [fromBase64(key), fromBase64(rangeEnd)];
  if (end.length === 0) return { start, end: concat(start, "\0") };
  return { start, end: equal(end, Uint8Array.of(0)) ? null : end };
}
