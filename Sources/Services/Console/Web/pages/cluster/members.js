// The table of members, and the details of one.

import { dialog } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { count, hexID, latency, percent, plural, size, UNKNOWN } from "../../lib/format.js";
import { icon } from "../../lib/icons.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { badge, card, meter, table } from "../../lib/widgets.js";
import { moveLeader, promote, remove } from "./changes.js";
import { fullness, isHealthy, isStandby, isVoter, nameByID, nameOf, SLOW_SYNC_SECONDS, toneOf, usedBytes } from "./model.js";

/** @typedef {import("./model.js").Member} Member */
/** @typedef {import("../../lib/dom.js").Child} Child */

/** The limit of `etcdctl doctor`. */
const SLOW_LINK_SECONDS = 0.1;

/** @param {import("./cluster.js").Context} context @returns {HTMLElement} */
export function membersCard(context) {
  const { cluster } = context;
  const learners = cluster.members.length - cluster.members.filter(isVoter).length;
  const columns = [
    { title: "Member", cell: (member) => identity(cluster, member) },
    cluster.members.some((member) => member.site) && { title: "Site", cell: (member) => visible(member.site || UNKNOWN) },
    { title: "Role", cell: (member) => (isStandby(cluster, member) ? badge("neutral", "Standby") : role(member)) },
    { title: "Version", class: "wide-only", cell: (member) => visible(member.version || UNKNOWN) },
    { title: "Lag", class: "number", cell: (member) => (member.lag == null ? UNKNOWN : count(member.lag)) },
    { title: "Disk sync", class: "number", cell: (member) => time(member.sync_seconds, SLOW_SYNC_SECONDS) },
    { title: "Slowest link", class: "number", cell: (member) => time(slowestLink(member), SLOW_LINK_SECONDS) },
    { title: "Size and quota", class: "space", cell: space },
    context.mayChange && { title: "Actions", class: "actions", cell: (member) => actions(context, member) },
  ];
  const note = [plural(cluster.voters, "voter"), learners > 0 && `, ${plural(learners, "learner")}`];
  return card({ title: "Members", note }, table(columns.filter(Boolean), cluster.members, (member) => member.id));
}

/** @param {import("./model.js").Cluster} cluster @param {Member} member @returns {HTMLElement} */
function identity(cluster, member) {
  // The notice above the table says who has raised an alarm.
  const problems = [...new Set(member.problems?.map((problem) => problem.replace(/^(alarm \w+) of .*/, "$1")))].join("; ") ||
    (isHealthy(member) ? "" : `health ${member.health}`);
  return h("div.member", { class: toneOf(member) },
    h("span.dot", { role: "img", "aria-label": member.health }),
    h("div.grow",
      h("button.link", { title: "Details", onclick: () => showDetails(cluster, member) }, visible(nameOf(member), { bytesMax: 80 })),
      member.is_self && h("small.muted", " serves this page"),
      problems ? h("small.problem.toned", visible(problems)) : h("div.mono.muted", hexID(member.id))));
}

/** @param {Member} member @returns {HTMLElement} */
function role(member) {
  if (member.role === "leader") return badge("accent", "Leader");
  return isVoter(member) ? badge("neutral", isHealthy(member) ? "Follower" : "Voter") : badge("warn", "Learner");
}

/** @param {number | null} seconds @param {number} limit @returns {Child} */
function time(seconds, limit) {
  if (seconds == null) return UNKNOWN;
  return seconds > limit ? badge("warn", icon("alert"), latency(seconds)) : latency(seconds);
}

/** @param {Member} member @returns {number | null} */
function slowestLink(member) {
  const times = (member.links ?? []).map((link) => link.round_trip_seconds).filter((seconds) => seconds != null);
  return times.length > 0 ? Math.max(...times) : null;
}

/** @param {Member} member @returns {Child} */
function space(member) {
  if (member.db_size == null) return UNKNOWN;
  const [bytes, quota, used] = [usedBytes(member), member.quota, fullness(member)];
  if (!(Number(quota) > 0)) return size(bytes);
  return [
    h("div.row", h("span.grow", size(bytes), h("span.muted", ` of ${size(quota)}`)), h("span.muted.wide-only", percent(used))),
    meter(used, used > 0.95 ? "bad" : used > 0.8 ? "warn" : "accent"),
  ];
}

/** @param {import("./cluster.js").Context} context @param {Member} member @returns {Child} */
function actions(context, member) {
  const name = escapeBytes(nameOf(member));
  const button = (tag, label, change, content) =>
    h(tag, { "aria-label": label, "data-key": change.name, onclick: () => change(context, member) }, content);
  const isLastVoter = isVoter(member) && context.cluster.voters === 1;
  return [
    member.role === "follower" && isHealthy(member) && button("button.small", `Make leader: ${name}`, moveLeader, "Make leader"),
    member.role === "learner" && member.started && !isStandby(context.cluster, member) &&
      button("button.small", `Promote ${name}`, promote, "Promote"),
    !isLastVoter && button("button.small.quiet.danger", `Remove ${name}`, remove, icon("trash")),
  ];
}

/** @param {import("./model.js").Cluster} cluster @param {Member} member */
function showDetails(cluster, member) {
  const urls = (list) => (list?.length ? list.map((url) => h("div.mono", visible(url))) : UNKNOWN);
  const known = (value, format) => (value == null ? UNKNOWN : format(value));
  const lines = [
    ["ID", h("span.mono", hexID(member.id))],
    ["Health", visible([member.health, ...(member.problems ?? [])].join("; "))],
    ["Version", visible(member.version || UNKNOWN)],
    ["Client URLs", urls(member.client_urls)],
    ["Peer URLs", urls(member.peer_urls)],
    ["Raft index", known(member.raft_index, count)],
    ["Applied index", known(member.applied_index, count)],
    ["Database file", known(member.db_size, size)],
    ["In use", known(member.db_size_in_use, size)],
    ...(member.links ?? []).map((link) => [["Round trip to ", visible(nameByID(cluster, link.to))], known(link.round_trip_seconds, latency)]),
  ];
  dialog({ title: visible(nameOf(member)), body: h("dl.details", lines.map(([name, value]) => [h("dt.muted", name), h("dd", value)])) });
}
