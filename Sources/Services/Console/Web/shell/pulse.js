// Asks the server every two seconds for its proof that the cluster's present state can be read here. It needs no login.

import { Code, get, isAbort, post } from "../lib/api.js";
import { freshness, setDoubt } from "../lib/freshness.js";
import { poll } from "../lib/poll.js";
import { changeSession, isSnapshot, session } from "../lib/session.js";
import { rememberConsoles } from "./banner.js";

const PAUSE_MILLISECONDS = 2000;
const ANSWER_MILLISECONDS_MAX = 10_000;
const READ_MILLISECONDS_MAX = 3000;

export function startPulse() {
  const onError = () => setDoubt(session.isOnline ? "noMember" : "offline");
  const beat = poll(async () => setDoubt(await findDoubt()), { milliseconds: PAUSE_MILLISECONDS, signal: new AbortController().signal, onError });
  freshness.events.addEventListener("check", beat);
  session.events.addEventListener("change", () => (session.isOnline ? beat() : setDoubt("offline")));
}

/** @returns {Promise<import("../lib/freshness.js").Doubt | null>} */
async function findDoubt() {
  const options = { signal: AbortSignal.timeout(ANSWER_MILLISECONDS_MAX), asksForLogin: false };
  if (freshness.doubt === "offline") {
    // The server may have been started with other flags.
    const about = await get("about", options);
    if (about.needs_secret) return "offline";
    changeSession({ about });
  }
  if (isSnapshot()) return null;
  const cluster = await get(`cluster?since=${Number.MAX_SAFE_INTEGER}`, options);
  const knownID = freshness.cluster?.cluster_id;
  // A member that lags can also make the report's revision go back, so a read decides.
  if (BigInt(cluster.revision ?? 0) < BigInt(freshness.cluster?.revision ?? 0) && cluster.has_quorum) await canRead();
  freshness.cluster = { ...cluster, cluster_id: cluster.cluster_id ?? knownID };
  rememberConsoles(cluster);
  if (Number(knownID) && Number(cluster.cluster_id) && knownID !== cluster.cluster_id) return "otherCluster";
  const answering = cluster.members.filter((member) => member.raft_index != null);
  // Some members tell a stranger nothing.
  if (answering.length === 0) return freshness.doubt && !(await canRead()) ? "unconfirmed" : null;
  if (!cluster.has_quorum) return "noQuorum";
  const behind = answering.filter((member) => member.is_current === false);
  if (behind.some((member) => member.is_self)) return "cutOff";
  // A proxy or etcdctl does not tell which member it asks, so only a read of the page's own shows whether that is one of these.
  const isUnclear = freshness.doubt === "unconfirmed" || (behind.length > 0 && session.about.served_by !== "member");
  return isUnclear && !(await canRead()) ? "unconfirmed" : null;
}

/** Whether a linearizable read is answered. A refusal of the user is an answer too. @returns {Promise<boolean>} */
function canRead() {
  const waiting = new AbortController();
  setTimeout(() => waiting.abort(), READ_MILLISECONDS_MAX);
  const read = post("v3/kv/range", { key: "AA==", count_only: true }, { signal: waiting.signal, asksForLogin: false, mustBeCurrent: true });
  return read.then(() => true, (error) => !isAbort(error) && !error.lacksQuorum && error.code !== Code.unknown && session.isOnline);
}
