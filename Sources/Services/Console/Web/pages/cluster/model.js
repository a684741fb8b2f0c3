// The answer of /ui/api/cluster, and the arithmetic of quorums.

import { hexID } from "../../lib/format.js";

/**
 * A value that is not known is null or missing.
 * @typedef {object} Member
 * @property {string} id
 * @property {string} [name]
 * @property {string} [site]
 * @property {string[]} [peer_urls]
 * @property {string[]} [client_urls]
 * @property {"leader" | "follower" | "learner"} role
 * @property {boolean} started
 * @property {boolean} is_self whether it serves this page
 * @property {"healthy" | "unhealthy" | "unknown"} health
 * @property {boolean} is_current whether it has answered a linearizable read
 * @property {boolean} connected whether another member has a connection to it
 * @property {string[]} [problems]
 * @property {string} [version]
 * @property {string} [raft_index]
 * @property {string} [applied_index]
 * @property {number} [lag] entries behind the leader
 * @property {string} [db_size]
 * @property {string} [db_size_in_use]
 * @property {string} [quota]
 * @property {boolean} [is_official] whether it is a Go member
 * @property {boolean} [is_forced] whether it was started with --force-new-cluster
 * @property {"systemd" | "container" | "kubernetes" | "unknown"} [process_manager]
 * @property {number} [sync_seconds]
 * @property {{to: string, round_trip_seconds: number}[]} [links]
 */

/** @typedef {{at: number, members: Record<string, Record<string, number>>}} Sample */

/**
 * @typedef {object} Cluster
 * @property {number} at
 * @property {string} cluster_id
 * @property {string} term
 * @property {string} revision
 * @property {boolean} has_quorum
 * @property {number} voters
 * @property {number} healthy_voters
 * @property {number} unknown_voters those that the console's server cannot reach, although the cluster may
 * @property {number} quorum
 * @property {number} may_fail
 * @property {boolean} needs_login then members have no names and URLs
 * @property {{member: string, alarm: string}[]} alarms
 * @property {string[]} [site_notes] which site's loss the cluster survives, and how far each standby is behind
 * @property {Member[]} members
 * @property {Sample[]} history
 * @property {Member} [slow_leader] added by the cluster page
 */

/** @typedef {{voters: number, healthy: number, quorum: number, mayFail: number}} Tolerance `mayFail` is negative without a quorum */

/** The names that this page gave to learners, by id. The cluster learns a name only when its member starts. @type {Map<string, string>} */
export const givenNames = new Map();

/** The limit of `etcdctl doctor`. */
export const SLOW_SYNC_SECONDS = 0.025;
/** Disks whose syncs differ by less are equally fast. */
const EQUAL_SYNC_SECONDS = 0.01;
/** A member's last sync may be long ago. After so long, it no longer shows that anybody waits. */
const RECENT_MILLISECONDS = 20_000;

/** A learner at a site without voters is meant to stay one. @param {Cluster} cluster @param {Member} member @returns {boolean} */
export function isStandby(cluster, member) {
  return Boolean(member.site) && !cluster.members.some((other) => other.site === member.site && isVoter(other));
}

/** Sorts the members by name, and counts one as down if neither the server nor its peers reach it. @param {Cluster} cluster @returns {Cluster} */
export function interpret(cluster) {
  const members = cluster.members
    .map((member) => (member.health === "unknown" && member.connected === false ? { ...member, health: "unhealthy" } : member))
    .sort((a, b) => !a.name - !b.name || nameOf(a).localeCompare(nameOf(b), "en", { numeric: true }));
  const voters = members.filter(isVoter);
  const healthy = voters.filter((member) => countsAsHealthy(cluster, member)).length;
  return {
    ...cluster, members, healthy_voters: healthy, may_fail: cluster.has_quorum ? Math.max(0, healthy - cluster.quorum) : 0,
    unknown_voters: voters.filter((member) => member.health === "unknown").length,
  };
}

/** @param {Member} member @returns {boolean} */
export function isInSplitBrain({ problems = [] }) {
  return problems.some((problem) => problem.startsWith("split brain"));
}

/** Every member reports every alarm, and goes on voting. One with corrupt data does not count. @param {Cluster} cluster @param {Member} member */
function countsAsHealthy({ alarms = [] }, member) {
  const isCorrupt = alarms.some(({ member: id, alarm }) => alarm === "CORRUPT" && id === member.id);
  return isHealthy(member) || (!isCorrupt && member.problems?.length > 0 && member.problems.every((problem) => problem.startsWith("alarm ")));
}

/** @param {Member} member @returns {string} */
export function nameOf(member) {
  return member.name || givenNames.get(member.id) || hexID(member.id);
}

/** @param {Member} member @returns {boolean} */
export function answers(member) {
  return member.raft_index != null;
}

/** @param {Cluster} cluster @param {string} id @returns {string} */
export function nameByID(cluster, id) {
  return nameOf(cluster.members.find((member) => member.id === id) ?? { id });
}

/** @param {Member} member @returns {boolean} */
export function isHealthy(member) {
  return member.health === "healthy";
}

/** @param {Member} member @returns {boolean} */
export function isVoter(member) {
  return member.role !== "learner";
}

/** Whether the member that serves this page lacks the quorum that others have. @param {Cluster} cluster @returns {boolean} */
export function isCutOff({ members, has_quorum: hasQuorum }) {
  return hasQuorum && members.some((member) => member.is_self && member.is_current === false);
}

/** The first of the healthy followers with the fastest disks, if those are not slow. @param {Cluster} cluster @returns {Member | undefined} */
export function fastestFollower({ members }) {
  const fit = members.filter((member) => member.role === "follower" && isHealthy(member) && (member.sync_seconds ?? Infinity) <= SLOW_SYNC_SECONDS);
  return fit.find((member) => fit.every((other) => member.sync_seconds < other.sync_seconds + EQUAL_SYNC_SECONDS));
}

/** The leader, if its disk is slow, and much slower than a follower's. @param {Cluster} cluster @param {Sample[]} samples @returns {Member | undefined} */
export function slowLeader(cluster, samples) {
  const wasSlow = (id) => samples.some(({ at, members }) => at > cluster.at - RECENT_MILLISECONDS && members[id]?.sync_seconds > SLOW_SYNC_SECONDS);
  const limit = Math.max(SLOW_SYNC_SECONDS, 4 * (fastestFollower(cluster)?.sync_seconds ?? Infinity));
  return cluster.members.find((member) => member.role === "leader" && member.sync_seconds > limit && wasSlow(member.id));
}

/** The pages of its file that hold no data. @param {Member} member @returns {number} */
export function unusedBytes({ db_size: file = 0, db_size_in_use: inUse }) {
  return Number(inUse) > 0 ? Math.max(0, Number(file) - Number(inUse)) : 0;
}

/** What counts towards the quota: the whole file of a Go member, and what is in use in ours. @param {Member} member @returns {number} */
export function usedBytes(member) {
  return Number(member.db_size ?? 0) - (member.is_official ? 0 : unusedBytes(member));
}

/** @param {Member} member @returns {number} 0 without a quota */
export function fullness(member) {
  return Number(member.quota) > 0 ? usedBytes(member) / Number(member.quota) : 0;
}

/** What runs the members, as far as one tells. @param {Cluster} cluster @returns {Member["process_manager"]} */
export function processManager({ members }) {
  return members.find((member) => member.process_manager)?.process_manager ?? "unknown";
}

/** @param {Member} member @returns {import("../../lib/widgets.js").Tone} */
export function toneOf(member) {
  if (isHealthy(member)) return "good";
  return member.health === "unhealthy" && (member.started || isVoter(member)) ? "bad" : "neutral";
}

/**
 * @param {Cluster} cluster
 * @param {Member} [member]
 * @param {-1 | 0 | 1} [change] whether `member` stops being a voter, or becomes one
 * @returns {Tolerance}
 */
export function tolerance(cluster, member, change = 0) {
  const voters = cluster.voters + change;
  const healthy = cluster.healthy_voters + (member && countsAsHealthy(cluster, member) ? change : 0);
  const quorum = Math.floor(voters / 2) + 1;
  return { voters, healthy, quorum, mayFail: healthy - quorum };
}
