// Whether what the page shows is the cluster's present state. Only a proof counts: a linearizable read, which needs a quorum.
//
// shell/pulse.js asks for the proof, lib/api.js adds what each call shows, and shell/banner.js tells the user. Pages need to do nothing.

import { hexID } from "./format.js";
import { session } from "./session.js";
import { escapeBytes } from "./visible.js";

/**
 * Why what is shown may be old.
 * @typedef {"offline" | "noMember" | "noQuorum" | "cutOff" | "unconfirmed" | "otherCluster" | "restored"} Doubt
 */

/** A proof is due every two seconds. */
const LATE_MILLISECONDS = 4000;
/** What the answers to reads of keys have told. */
const seen = { clusterID: "", revision: 0n };
let lateTimer = 0;

export const freshness = {
  /** @type {Doubt | null} */
  doubt: null,
  /** When the last proof came, in milliseconds since 1970; 0: never. */
  provenAt: 0,
  /** The next proof is overdue. That is no doubt yet, since a busy machine is slow too, but the page does not call itself live. */
  isLate: false,
  /** The last answer of /ui/api/cluster. @type {import("../pages/cluster/model.js").Cluster | null} */
  cluster: null,
  /** Gets "change" after each answer, "doubt" when a proof fails, "renewed" when one comes again, and "check" when one is wanted at once. */
  events: new EventTarget(),
};

/** @param {Doubt | null} doubt null: a proof has come */
export function setDoubt(doubt) {
  const before = freshness.doubt;
  // Only a reload forgets all that the page has of the first cluster.
  if (!isReplaced()) freshness.doubt = doubt;
  if (!freshness.doubt) noteProof();
  if (Boolean(before) !== Boolean(freshness.doubt)) freshness.events.dispatchEvent(new Event(before ? "renewed" : "doubt"));
  freshness.events.dispatchEvent(new Event("change"));
}

function noteProof() {
  Object.assign(freshness, { provenAt: Date.now(), isLate: false });
  clearTimeout(lateTimer);
  lateTimer = setTimeout(() => {
    freshness.isLate = true;
    freshness.events.dispatchEvent(new Event("change"));
  }, LATE_MILLISECONDS);
}

/** Whether the page has shown other data than the cluster has now, as after a restore. It then changes nothing any more. @returns {boolean} */
export function isReplaced() {
  return freshness.doubt === "otherCluster" || freshness.doubt === "restored";
}

/**
 * To be called before a linearizable read. Its answer has the ID of all earlier ones, and at least the revision that was known by then.
 * @returns {(header?: {cluster_id?: string, revision?: string}) => void} takes the answer's header
 */
export function expectSameCluster() {
  const reported = BigInt(freshness.cluster?.revision ?? 0);
  const floor = reported > seen.revision ? reported : seen.revision;
  return ({ cluster_id: id, revision } = {}) => {
    const knownID = seen.clusterID || freshness.cluster?.cluster_id;
    if (Number(knownID) && Number(id) && knownID !== id) return setDoubt("otherCluster");
    if (revision && BigInt(revision) < floor) return setDoubt("restored");
    if (Number(id)) seen.clusterID = id;
    if (revision && BigInt(revision) > seen.revision) seen.revision = BigInt(revision);
  };
}

/** Whether the member that serves the page is a learner, which serves next to nothing. @returns {boolean} */
export function isOnLearner() {
  return Boolean(freshness.cluster?.members.some((member) => member.is_self && member.role === "learner"));
}

/** @param {string} name such as "NOSPACE" @returns {boolean} */
export function hasAlarm(name) {
  return Boolean(freshness.cluster?.alarms?.some(({ alarm }) => alarm === name));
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
