// What the user may do, so that pages offer only that. The server decides in any case.

import { Code, post } from "./api.js";
import { compare, concat, equal, fromBase64, prefixRange } from "./bytes.js";
import { freshness, isOnLearner } from "./freshness.js";
import { mapConcurrently, sleep } from "./poll.js";
import { canWrite, changeSession, session, userName } from "./session.js";

/** @typedef {{permType?: "READ" | "WRITE" | "READWRITE", key?: string, range_end?: string}} Permission as the API has it */
/** @typedef {{name: string, permissions: Permission[]}} Role */
/** @typedef {{start: Uint8Array, end: Uint8Array | null}} KeyRange without an end, it has all keys from its start */

const RETRY_MILLISECONDS = 3000;
/** A page waits so long for the rights before it is shown without them. */
const WAIT_MILLISECONDS = 1500;
const EVERYTHING = [{ start: new Uint8Array(), end: null }];

/** What was last learned, and for which user. @type {{user: string, isAdmin: boolean, writable: KeyRange[]} | null} */
let known = null;
/** @type {{user: string, done: Promise<void>} | null} */
let learning = null;

/** Asks for the user's rights, again if they are known. `session.events` gets "change" if they differ. @returns {Promise<void>} never fails */
function learnRights() {
  if (!session.about || !canWrite()) return Promise.resolve();
  const user = userName();
  if (learning?.user === user) return learning.done;
  const learn = (rights) => {
    const before = JSON.stringify(known);
    if (user === userName()) known = { user, ...rights };
    if (JSON.stringify(known) !== before) changeSession({});
  };
  // Where no member tells, as without a quorum, a user who has logged in is offered no changes.
  const onError = (error) => {
    if (known?.user !== user) learn({ isAdmin: false, writable: user || error.needsLogin || error.isOfLearner ? [] : EVERYTHING });
    if (error.lacksQuorum) setTimeout(() => freshness.doubt || learnRights(), RETRY_MILLISECONDS);
  };
  const attempt = { user, done: askForRights().then(learn, onError).finally(() => learning === attempt && (learning = null)) };
  return (learning = attempt).done;
}

/** Renews the rights, and waits for them only if none are known. Until they are, nothing is offered. @returns {Promise<void>} */
export async function awaitRights() {
  const learned = learnRights();
  if (known?.user !== userName()) await Promise.race([learned, sleep(WAIT_MILLISECONDS)]);
}

session.events.addEventListener("change", () => known?.user !== userName() && learnRights());
session.events.addEventListener("denied", learnRights);
freshness.events.addEventListener("renewed", learnRights);

/** @returns {Promise<{isAdmin: boolean, writable: KeyRange[]}>} */
async function askForRights() {
  const options = { asksForLogin: false };
  const { isAdmin } = await authStatus(options);
  const roles = isAdmin ? null : await ownRoles(undefined, options);
  const ranges = roles ? rangesOf(roles, (type) => type !== "READ") : EVERYTHING;
  // Permissions name whole keys, and the page does not know what a proxy puts before its own.
  return { isAdmin, writable: session.about.has_namespace && ranges.length > 0 ? EVERYTHING : ranges };
}

/** @returns {KeyRange[]} */
function writable() {
  return canWrite() && !isOnLearner() && known?.user === userName() ? known.writable : [];
}

/** @param {Uint8Array} key @returns {boolean} */
export function mayWrite(key) {
  return writable().some(({ start, end }) => compare(start, key) <= 0 && (!end || compare(key, end) < 0));
}

/** Whether the user may write all keys with this prefix. @param {Uint8Array} prefix @returns {boolean} */
export function mayWritePrefix(prefix) {
  const all = rangeOf(prefixRange(prefix));
  return writable().some(({ start, end }) => compare(start, all.start) <= 0 && (!end || (all.end !== null && compare(all.end, end) <= 0)));
}

/** Whether the user may write any key with this prefix. @param {Uint8Array} prefix @returns {boolean} */
export function mayWriteUnder(prefix) {
  const all = rangeOf(prefixRange(prefix));
  return writable().some(({ start, end }) => (!all.end || compare(start, all.end) < 0) && (!end || compare(all.start, end) < 0));
}

/** @param {import("./api.js").Options} options @returns {Promise<{isEnabled: boolean, isAdmin: boolean, revision?: string}>} */
export async function authStatus(options) {
  let revision;
  try {
    const status = await post("v3/auth/status", {}, options);
    const isEnabled = Boolean(status.enabled);
    revision = status.authRevision;
    // Anybody gets the status, except from etcd before 3.7. Only an administrator gets the list.
    if (isEnabled) await post("v3/auth/role/list", {}, options);
    return { isEnabled, isAdmin: true, revision };
  } catch (error) {
    if (error.code === Code.permissionDenied) return { isEnabled: true, isAdmin: false, revision };
    throw error;
  }
}

/** @param {string} name @param {AbortSignal} signal @param {import("./api.js").Options} [options] @returns {Promise<Role>} */
export async function loadRole(name, signal, options) {
  return { name, permissions: (await post("v3/auth/role/get", { role: name }, { ...options, signal })).perm ?? [] };
}

/**
 * @param {AbortSignal} [signal]
 * @param {import("./api.js").Options} [options]
 * @returns {Promise<Role[] | null>} null if the user is known only to the server, by a certificate
 */
export async function ownRoles(signal, options) {
  if (!userName()) return null;
  const { roles = [] } = await post("v3/auth/user/get", { name: userName() }, { ...options, signal });
  return mapConcurrently(roles, (name) => loadRole(name, signal, options));
}

/** @param {Role[]} roles @returns {KeyRange[]} in order, and without overlaps */
export function readableRanges(roles) {
  return rangesOf(roles, (type) => type !== "WRITE");
}

/** @param {Role[]} roles @param {(type: string) => boolean} counts @returns {KeyRange[]} */
function rangesOf(roles, counts) {
  const ranges = roles.flatMap((role) => role.permissions).filter(({ permType = "READ" }) => counts(permType)).map(rangeOf);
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
