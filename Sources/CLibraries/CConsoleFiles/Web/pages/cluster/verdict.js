// The top of the cluster page: how many members may still fail, the alarms, and what to do without a quorum.

import { h } from "../../lib/dom.js";
import { clock, count, plural, UNKNOWN } from "../../lib/format.js";
import { icon } from "../../lib/icons.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { card, commands, facts, notice } from "../../lib/widgets.js";
import { answers, isVoter, nameByID, nameOf, toneOf } from "./model.js";

/** @typedef {import("./model.js").Cluster} Cluster */

const ALARMS = {
  NOSPACE: "Writes are rejected. The doctor's finding says what takes the space. " +
    "Free disk space or raise --quota-backend-bytes; otherwise compact; delete keys last. " +
    "Go members also need etcdctl defrag, and then etcdctl alarm disarm.",
  CORRUPT: "The members hold different data. Replace the one whose hash differs from the majority's, then run etcdctl alarm disarm.",
};

/** @param {Cluster} cluster @param {boolean} isStale @returns {HTMLElement} */
export function verdict(cluster, isStale) {
  const isAlarmed = cluster.has_quorum && cluster.alarms?.length > 0;
  const { tone, title, consequence } = { ...judge(cluster), ...(isAlarmed && { tone: "bad", consequence: "An alarm stops writes already." }) };
  const leader = cluster.members.find((member) => member.role === "leader");
  const known = (value) => (value && value !== "0" ? count(value) : UNKNOWN);
  const pip = (member) => h("span", { class: toneOf(member), title: `${escapeBytes(nameOf(member))}: ${member.health}` });
  // Without a quorum no member is healthy, so it says more how many are left.
  const working = cluster.has_quorum ? cluster.healthy_voters : cluster.members.filter(isVoter).filter(answers).length;
  const state = isAlarmed ? "voting" : cluster.has_quorum ? "healthy" : "reachable";
  const healthy = `${working} of ${plural(cluster.voters, "voter")} ${working === 1 ? "is" : "are"} ${state}`;
  const heading = isStale ? `Last seen at ${clock(cluster.at)}: ${title}` : title;
  return h("section.verdict.card", { class: tone, "aria-label": "Fault tolerance" },
    h("span.verdict-icon", icon(isStale ? "clock" : tone === "good" ? "check" : "alert")),
    h("div.grow", { role: "status" }, h("h2", heading), h("p.muted", `${healthy}, and a quorum needs ${cluster.quorum}. ${consequence}`)),
    facts([
      ["Voters", h("span.pips", { role: "img", "aria-label": healthy }, cluster.members.filter(isVoter).map(pip))],
      ["Leader", leader ? h("div.clip", visible(nameOf(leader))) : "None"],
      ["Term", known(cluster.term)],
      ["Revision", known(cluster.revision)],
    ]));
}

/** @param {Cluster} cluster @returns {HTMLElement[]} */
export function alarmNotices(cluster) {
  return [...Map.groupBy(cluster.alarms ?? [], (alarm) => alarm.alarm)].map(([alarm, raised]) =>
    notice("bad", h("strong", `Alarm ${alarm} on `, names(raised.map(({ member }) => nameByID(cluster, member))), ". "), ALARMS[alarm]));
}

/** The steps of docs/recovery.md, "No leader" and "Force a new cluster". @param {Cluster} cluster @returns {HTMLElement} */
export function recoveryCard(cluster) {
  const missing = cluster.members.filter((member) => isVoter(member) && !answers(member));
  const raftIndex = (member, index) => [index > 0 && ", ", `${count(member.raft_index)} on `, visible(nameOf(member))];
  const step = (title, ...content) => h("li", h("div.stack", h("p", h("strong", title), " ", content[0]), content.slice(1)));
  return card({ title: "What to do", note: "An election takes a few seconds. If this stays:" }, h("ol.recovery.card-body",
    step("Start the missing members with their data.",
      [missing.length > 0 && ["No answer comes from ", names(missing.map(nameOf)), ". "], "No acknowledged write is lost this way."],
      commands("systemctl start etcd    # with Compose: docker compose up --detach")),
    step("If they run, check the network between them:",
      "the peer port, their certificates, and NO_PROXY. The members that you see here may be the ones that are cut off."),
    step("Only if a majority can never come back, force a new cluster.",
      "Writes that had not reached the survivor are lost, so take the one with the highest Raft index. Keep all other members stopped.",
      h("p.muted", "Raft index: ", cluster.members.filter(answers).map(raftIndex)),
      h("details", h("summary", "Commands for the survivor"), commands([
        "systemctl stop etcd",
        ". /etc/default/etcd",
        'cp -a "$ETCD_DATA_DIR" "$(mktemp -d /var/backups/etcd-old.XXXX)"',
        "echo ETCD_FORCE_NEW_CLUSTER=true >> /etc/default/etcd",
        "systemctl start etcd",
        "sed -i /^ETCD_FORCE_NEW_CLUSTER/d /etc/default/etcd",
      ].join("\n"))),
      h("p.muted", "If no member survives, restore a backup. The manual has both procedures in docs/recovery.md."))));
}

/** @param {string[]} list @returns {import("../../lib/dom.js").Child} */
export function names(list) {
  return list.map((name, index) => [index > 0 && (index === list.length - 1 ? " and " : ", "), visible(name)]);
}

/** @param {Cluster} cluster @returns {{tone: string, title: string, consequence: string}} */
function judge(cluster) {
  if (!cluster.has_quorum) return { tone: "bad", title: "No quorum", consequence: "Writes and linearizable reads fail." };
  if (cluster.unknown_voters > 0) {
    const title = cluster.may_fail > 0 ? `At least ${plural(cluster.may_fail, "member")} may fail` : "It is not known whether a member may fail";
    return { tone: "warn", title, consequence: `The health of ${count(cluster.unknown_voters)} cannot be seen from here.` };
  }
  if (cluster.may_fail < 1) return { tone: "warn", title: "No member may fail", consequence: "The next failure stops all writes." };
  const tone = cluster.healthy_voters < cluster.voters ? "warn" : "good";
  return { tone, title: `${plural(cluster.may_fail, "member")} may fail`, consequence: "" };
}
