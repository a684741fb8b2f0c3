// One lease: how it is read, shown and revoked.

import { Code, post } from "../../lib/api.js";
import { compare, fromBase64, toBytes, toText } from "../../lib/bytes.js";
import { dialog, toast, toastError } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { count, duration, hexID, plural } from "../../lib/format.js";
import { mayWrite, mayWriteUnder } from "../../lib/rights.js";
import { href } from "../../lib/router.js";
import { isSnapshot } from "../../lib/session.js";
import { visible } from "../../lib/visible.js";
import { meter, notice } from "../../lib/widgets.js";

/** @typedef {{id: string, secondsLeft: string, secondsGranted: string, keys: Uint8Array[]}} Lease */

/** The keys of a lease with more are not read again at every refresh. */
const REFRESHED_KEYS_MAX = 100;
const PREVIEWED_KEYS_MAX = 8;

/**
 * @param {string | bigint} id
 * @param {AbortSignal} signal
 * @param {Lease} [earlier] the same lease at the last refresh
 * @returns {Promise<Lease | null>} null if it has ended, or has a key that the user may not read
 */
export async function loadLease(id, signal, earlier) {
  const keepsKeys = earlier?.keys.length > REFRESHED_KEYS_MAX;
  try {
    const { TTL = "0", grantedTTL, keys = [] } = await post("v3/lease/timetolive", { ID: String(id), keys: !keepsKeys }, { signal });
    if (grantedTTL == null) return null;
    return { id: String(id), secondsLeft: TTL, secondsGranted: grantedTTL, keys: keepsKeys ? earlier.keys : keys.map(fromBase64).sort(compare) };
  } catch (error) {
    if (error.code === Code.permissionDenied || error.code === Code.notFound) return null;
    throw error;
  }
}

/**
 * etcd's locks and elections queue under NAME/LEASE, with the lease's id in hexadecimal.
 * @param {Uint8Array} key
 * @param {string} leaseID
 * @returns {Uint8Array | null} NAME, if the key has that form
 */
export function lockName(key, leaseID) {
  const suffix = `/${hexID(leaseID)}`;
  const nameLength = key.length - toBytes(suffix).length;
  return nameLength >= 0 && toText(key.subarray(nameLength)) === suffix ? key.subarray(0, nameLength) : null;
}

/** @param {string} id @returns {HTMLElement} */
export function leaseLink(id) {
  return h("a.lease-id.mono", { href: href("leases", { id: hexID(id, 16) }) }, hexID(id, 16));
}

/** @param {Uint8Array} key @returns {HTMLElement} */
export function keyLink(key) {
  return h("a.key-link.mono", { href: href("keys", { key }) }, visible(key, { bytesMax: 200 }));
}

/** A snapshot does not have the time left. @param {Lease} lease @returns {HTMLElement} */
export function timeLeft({ secondsLeft, secondsGranted }) {
  if (isSnapshot()) return h("span.muted", `granted for ${duration(secondsGranted)}`);
  const fraction = Number(secondsLeft) / Number(secondsGranted);
  return h("div.time-left.row",
    meter(fraction, fraction < 0.2 ? "warn" : "good"),
    h("span", duration(secondsLeft), h("span.muted", ` of ${duration(secondsGranted)}`)));
}

/** Revoking deletes the lease's keys. @param {import("./leases.js").Context} context @param {Lease} lease @returns {HTMLElement | false} */
export function revokeButton(context, { id, keys }) {
  const isAllowed = mayWriteUnder(new Uint8Array()) && keys.every(mayWrite);
  const onclick = () => revoke(context, id).catch(toastError);
  return isAllowed && h("button.small", { "aria-label": `Revoke ${hexID(id, 16)}`, onclick }, "Revoke");
}

/** @param {import("./leases.js").Context} context @param {string} id @returns {Promise<void>} */
async function revoke({ signal, refresh }, id) {
  const lease = await loadLease(id, signal);
  if (!lease) throw new Error("This lease has ended.");
  const isDone = await dialog({
    title: ["Revoke the lease ", hexID(id, 16), "?"],
    body: preview(lease),
    action: "Revoke",
    isDangerous: true,
    signal,
    onSubmit: async () => {
      const shown = new Set(lease.keys.map(String));
      const present = await loadLease(id, signal);
      if (present?.keys.some((key) => !shown.has(String(key)))) throw new Error("The lease has got more keys meanwhile. Start again to see them.");
      await post("v3/lease/revoke", { ID: id });
    },
  });
  if (isDone) toast(`The lease ${hexID(id, 16)} was revoked.`);
  refresh();
}

/** @param {Lease} lease @returns {import("../../lib/dom.js").Child} */
function preview({ id, keys }) {
  if (keys.length === 0) return h("p", "It has no keys. Its client can no longer renew it.");
  const more = keys.length - PREVIEWED_KEYS_MAX;
  return [
    h("p", `This deletes ${plural(keys.length, "key")} immediately, and its client can no longer renew it.`),
    h("ul.doomed.mono", keys.slice(0, PREVIEWED_KEYS_MAX).map((key) => h("li", visible(key))), more > 0 && h("li.muted", `and ${count(more)} more`)),
    keys.some((key) => lockName(key, id)) &&
      notice("warn", "It holds or waits for a lock. A lock that it holds goes to the next waiter, even if the holder is still at work."),
  ];
}
