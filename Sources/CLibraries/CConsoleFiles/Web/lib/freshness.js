// Whether what the page shows is the cluster's present state. Only a proof counts: a linearizable read, which needs a quorum.
//
// shell/pulse.js asks for the proof, lib/api.js adds what each call shows, and shell/banner.js tells the user. Pages need to do nothing.

import { hexID } from "./format.js";
import { session } from "./session.js";
import { escapeBytes } from "./visible.js";

/**
 * Why what is shown may be old.
 * @typedef {"offline" | "noMember" | "noQuorum" | "cutOff" | "unconfirmed" | "otherCluster"} Doubt
 */

export const freshness = {
  /** @type {Doubt | null} */
  doubt: null,
  /** When the last proof came, in milliseconds since 1970; 0: never. */
  provenAt: 0,
  /** The last answer of /ui/api/cluster. @type {import("../pages/cluster/model.js").Cluster | null} */
  cluster: null,
  /** Gets "change" after each answer, "doubt" when a proof fails, "renewed" when one comes again, and "check" when one is wanted at once. */
  events: new EventTarget(),
};

/** @param {Doubt | null} doubt null: a proof has come */
export function setDoubt(doubt) {
  const before = freshness.doubt;
  // Only a reload forgets all that the page has of the first cluster.
  if (before !== "otherCluster") freshness.doubt = doubt;
  if (!freshness.doubt) freshness.provenAt = Date.now();
  if (Boolean(before) !== Boolean(freshness.doubt)) freshness.events.dispatchEvent(new Event(before ? "renewed" : "doubt"));
  freshness.events.dispatchEvent(new Event("change"));
}

/** Asks for a proof and the alarms now. */
export function checkFreshness() {
  freshness.events.dispatchEvent(new Event("check"));
}

/** Whether a key has been written since. @param {string | bigint | undefined} revision @returns {boolean} */
export function hasChangedSince(revision) {
  return revision != null && BigInt(freshness.cluster?.revision ?? 0) > BigInt(revision);
}

/** A cluster has no name, so it is known by where it was reached, and by its ID once the user may see that. @returns {string} */
export function clusterName() {
  const { served_by: server, name = "" } = session.about;
  const place = { member: `${escapeBytes(name)} at ${location.host}`, proxy: `proxy at ${location.host}` }[server] ?? escapeBytes(name);
  const id = freshness.cluster?.cluster_id;
  return id && id !== "0" ? `${place}, cluster ${hexID(id)}` : place;
}
