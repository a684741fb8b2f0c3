// The top of the cluster page: how the cluster is, the alarms, and what to do without a quorum.

import { h } from "../../lib/dom.js";
import { clock, count, latency, plural, UNKNOWN } from "../../lib/format.js";
import { icon } from "../../lib/icons.js";
import { href } from "../../lib/router.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { card, commands, facts, notice } from "../../lib/widgets.js";
import { handOverButton } from "./changes.js";
import { answers, isInSplitBrain, isVoter, nameByID, nameOf, processManager, toneOf } from "./model.js";

/** @typedef {import("./model.js").Cluster} Cluster */

const ALARMS = {
  NOSPACE: "The database has reached its quota, or a disk is nearly full.",
  CORRUPT: "The members hold different data. The doctor shows whose hash differs from the majority's: replace that member.",
};

/** How to start a member, and how to restore the cluster from a survivor, by what runs the members. */
const RECOVERY = {
  systemd: {
    start: "systemctl start etcd",
    restore: [
      "# NAME is the survivor's name.",
      "etcd-admin restore --keep-members /members/NAME",
      "systemctl enable --now etcd",
      "# Then run on each other machine: etcd-admin join && systemctl enable --now etcd",
    ].join("\n"),
  },
  container: {
    start: "docker compose start    # without Compose: docker start CONTAINER",
    restore: [
      "# With the Compose files of etcd-swift. NAME is the survivor's name.",
      "docker compose run --rm etcd-admin restore --keep-members /members/NAME",
      "docker compose up --detach --wait",
      "# With machine.yml, then run on each other machine: docker compose run --rm etcd-admin join",
      "# With other containers: pass the survivor's data directory to etcdutl snapshot restore.",
    ].join("\n"),
  },
  kubernetes: {
    start: "kubectl get pods    # then: kubectl describe pod POD",
    restore: [
      "# With the Helm chart of etcd-swift. kubectl describe pod shows the cluster's NAME.",
      "helm upgrade RELEASE CHART --reuse-values --wait --set recovery.lostCluster=NAME",
    ].join("\n"),
  },
};

/** @param {Cluster} cluster @param {boolean} isStale @returns {HTMLElement} */
export function verdict(cluster, isStale) {
  const isAlarmed = cluster.has_quorum && cluster.alarms?.length > 0;
  const { tone, title, consequence } = { ...judge(cluster), ...(isAlarmed && { tone: "bad", title: "An alarm stops writes" }) };
  const leader = cluster.members.find((member) => member.role === "leader");
  const known = (value) => (value && value !== "0" ? count(value) : UNKNOWN);
  const pip = (member) => h("span", { class: toneOf(member), title: `${escapeBytes(nameOf(member))}: ${member.health}` });
  // Without a quorum no member is healthy, so it says more how many are left.
  const isSplit = cluster.members.some(isInSplitBrain);
  const working = cluster.has_quorum && !isSplit ? cluster.healthy_voters : cluster.members.filter(isVoter).filter(answers).length;
  const state = isAlarmed ? "up" : cluster.has_quorum && !isSplit ? "healthy" : "reachable";
  const healthy = `${working} of ${plural(cluster.voters, "voter")} ${working === 1 ? "is" : "are"} ${state}`;
  const heading = isStale ? `Last seen at ${clock(cluster.at)}: ${title}` : title;
  return h("section.verdict.card", { class: tone, "aria-label": "Fault tolerance" },
    h("span.verdict-icon", icon(isStale ? "clock" : tone === "good" ? "check" : "alert")),
    h("div.grow", { role: "status" }, h("h2", heading), h("p.muted", `${healthy}, and a quorum needs ${cluster.quorum}. ${consequence}`)),
    facts([
      ["Voters", h("span.pips", { role: "img", "aria-label": healthy }, cluster.members.filter(isVoter).map(pip))],
      ["Leader", leader ? h("div.clip", visible(nameOf(leader))) : cluster.has_quorum ? UNKNOWN : "None"],
      ["Term", known(cluster.term)],
      ["Revision", known(cluster.revision)],
    ]));
}

/** @param {Cluster} cluster @returns {HTMLElement[]} */
export function alarmNotices(cluster) {
  const next = cluster.has_quorum ? " Only reads and deletions are served." : " Bring the quorum back first: freeing space requires a quorum.";
  return [...Map.groupBy(cluster.alarms ?? [], (alarm) => alarm.alarm)].map(([alarm, raised]) =>
    notice("bad", h("div.row",
      h("span.grow", h("strong", `Alarm ${alarm} on `, names(raised.map(({ member }) => nameByID(cluster, member))), ". "), ALARMS[alarm],
        alarm === "NOSPACE" && next),
      alarm === "NOSPACE" && cluster.has_quorum && h("a.button.small.primary", { href: href("load") }, "Make room"))));
}

/** @param {import("./cluster.js").Context} context @returns {HTMLElement | undefined} */
export function slowLeaderNotice(context) {
  const leader = context.cluster.slow_leader;
  return leader && notice("warn", h("div.row",
    h("span.grow", h("strong", "The disk of the leader ", visible(nameOf(leader)), " is slow. "),
      `A sync takes ${latency(leader.sync_seconds)}, and its clients wait for that.`),
    handOverButton(context, leader.id)));
}

/** @param {Cluster} cluster @returns {HTMLElement | undefined} */
export function sitesCard(cluster) {
  return cluster.site_notes && card({ title: "Sites" }, h("div.card-body.stack", cluster.site_notes.map((line) => h("p", line))));
}

/** The steps of docs/guide/recovery.md, "No leader" and "A majority is lost". @param {Cluster} cluster @returns {HTMLElement} */
export function recoveryCard(cluster) {
  const missing = cluster.members.filter((member) => isVoter(member) && !answers(member));
  const { start, restore } = RECOVERY[processManager(cluster)] ?? {};
  const step = (title, ...content) => h("li", h("div.stack", h("p", h("strong", title), " ", content[0]), content.slice(1)));
  return card({ title: "What to do", note: "An election takes a few seconds. If this persists:" }, h("ol.recovery.card-body",
    step("Start the missing members with their data.",
      [missing.length > 0 && ["No answer comes from ", names(missing.map(nameOf)), ". "], "No acknowledged write is lost this way."],
      start && commands(start)),
    step("If they are running, check the network between them:",
      "the peer port, their certificates, and NO_PROXY. The members that you see here may be the ones that are cut off."),
    step("Only if a majority can never come back, restore the cluster from a survivor.",
      "Writes that had not reached the survivor are lost, so choose the member with the newest log. Keep all other members stopped.",
      h("p", "If several survive, ", h("code", "etcdutl inspect newest DIRECTORY..."),
        " identifies that member from the data directories: the term of the last entry decides, and then its index."),
      restore
        ? h("details", h("summary", "Commands"), commands(restore))
        : h("p", "Stop it, and pass its data directory to ", h("code", "etcdutl snapshot restore"), "."),
      h("p.muted", "If no member survives, restore a backup. The manual has both procedures in docs/guide/recovery.md."))));
}

/** @param {string[]} list @returns {import("../../lib/dom.js").Child} */
export function names(list) {
  return list.map((name, index) => [index > 0 && (index === list.length - 1 ? " and " : ", "), visible(name)]);
}

/** @param {Cluster} cluster @returns {{tone: string, title: string, consequence: string}} */
function judge(cluster) {
  const { voters, healthy_voters: healthy, unknown_voters: unknown, may_fail: spare } = cluster;
  if (!cluster.has_quorum) return { tone: "bad", title: "No quorum", consequence: "Writes and linearizable reads fail." };
  if (cluster.members.some(isInSplitBrain)) {
    const consequence = "Two histories of this cluster accept writes. The doctor shows what each side has, and how to keep one of them.";
    return { tone: "bad", title: "Split brain", consequence };
  }
  const survives = `It survives the failure of ${plural(spare, healthy < voters ? "more member" : "member")}.`;
  if (unknown > 0) {
    const title = `The health of ${plural(unknown, "voter")} cannot be seen from here`;
    return { tone: "warn", title, consequence: spare > 0 ? survives : "It is not known whether the cluster survives a failure." };
  }
  if (voters === 1 && cluster.members.some((member) => member.is_forced)) {
    return { tone: "warn", title: "The cluster was forced down to one voter", consequence: "Keep the former members stopped, and add new ones." };
  }
  if (healthy < voters) {
    if (spare < 1) return { tone: "warn", title: "The next failure stops all writes", consequence: "" };
    return { tone: "warn", title: `The cluster works without ${plural(voters - healthy, "voter")}`, consequence: survives };
  }
  if (cluster.slow_leader) return { tone: "warn", title: "The cluster works, but its leader is slow", consequence: spare > 0 ? survives : "" };
  return { tone: "good", title: "The cluster is healthy", consequence: spare > 0 ? survives : "To survive a failure, it needs three voters." };
}
