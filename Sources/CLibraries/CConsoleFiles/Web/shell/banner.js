// Above every page: why what it shows may be old, and the cluster's alarms. Each notice leads on to what helps.

import { h } from "../lib/dom.js";
import { clock } from "../lib/format.js";
import { freshness } from "../lib/freshness.js";
import { currentRoute, href } from "../lib/router.js";
import { session } from "../lib/session.js";
import { visible } from "../lib/visible.js";
import { notice } from "../lib/widgets.js";

const OTHER_MEMBERS_MAX = 3;
const ALARMS = {
  NOSPACE: ["The database is full (alarm NOSPACE).", "The cluster rejects all writes but deletions.", "load", "Make room"],
  CORRUPT: ["The members hold different data (alarm CORRUPT).", "What you see may be wrong.", "cluster", "What to do"],
};

/** @returns {import("../lib/dom.js").Child} */
export function bannerNotices() {
  // The cluster page has its own, with more to say.
  const isClusterPage = (currentRoute().name || "cluster") === "cluster";
  const alarms = isClusterPage || freshness.doubt === "offline" ? [] : (freshness.cluster?.alarms ?? []).map(({ alarm }) => alarm);
  return [freshness.doubt && doubtNotice(), [...new Set(alarms)].map(alarmNotice)];
}

/** A few words for the tab's title; empty if all is well. @returns {string} */
export function trouble() {
  const doubt = { offline: "No connection", noQuorum: "No quorum", cutOff: "Cut off", otherCluster: "Another cluster" }[freshness.doubt];
  return doubt ?? (freshness.doubt ? "Possibly old" : freshness.cluster?.alarms?.length > 0 ? "Alarm" : "");
}

/** @returns {HTMLElement} */
function doubtNotice() {
  const old = `What you see is possibly old${freshness.provenAt ? `: it was last confirmed at ${clock(freshness.provenAt)}` : ""}.`;
  const whatToDo = pageLink("cluster", "What to do");
  switch (freshness.doubt) {
    case "offline":
      return line("warn", `No connection to ${location.host}.`, `${old} Trying again. ${offlineAdvice()}`, otherMembers(() => true));
    case "noMember":
      return line("bad", "No member answers.", `${old} Check whether the members run.`);
    case "noQuorum":
      return line("bad", "No quorum can be reached from here.", `Writes fail. ${old}`,
        otherMembers((member) => member.connected === false), whatToDo);
    case "cutOff":
      return line("bad", [visible(session.about.name), " is cut off from the cluster."], `The other members go on without it. ${old}`,
        otherMembers((member) => member.is_current), whatToDo);
    case "unconfirmed":
      return line("warn", "The member that answers cannot confirm its data.", old, whatToDo);
    case "otherCluster":
      return line("bad", "Another cluster answers at this address now.", "What you see may be of the earlier one.",
        h("button.small", { onclick: () => location.reload() }, "Reload"));
  }
}

/** @param {string} alarm @returns {HTMLElement} */
function alarmNotice(alarm) {
  const [title, text, page, label] = ALARMS[alarm] ?? [`The cluster has the alarm ${alarm}.`, "", "cluster", "What to do"];
  return line("bad", title, text, pageLink(page, label));
}

/** @param {"warn" | "bad"} tone @param {import("../lib/dom.js").Child} title @param {string} text @param {...any} actions @returns {HTMLElement} */
function line(tone, title, text, ...actions) {
  return notice(tone, h("div.row.wrap", h("span.grow", h("strong", title), " ", text), actions));
}

/** @param {string} name @param {string} label @returns {HTMLElement | false} nothing on that page itself */
function pageLink(name, label) {
  return (currentRoute().name || "cluster") !== name && h("a.button.small", { href: href(name) }, label);
}

/** Links to the present page in the consoles of other members. @param {(member: object) => boolean} isWorthTrying @returns {HTMLElement[]} */
function otherMembers(isWorthTrying) {
  if (session.about.served_by !== "member") return [];
  const others = (freshness.cluster?.members ?? []).filter((member) => !member.is_self && member.role !== "learner");
  const links = others.filter(isWorthTrying).map((member) => {
    const url = member.client_urls?.map((text) => URL.parse(text)).find((url) => /^https?:$/.test(url?.protocol));
    const label = h("span", freshness.doubt === "cutOff" ? "Open on " : "Try ", visible(member.name, { bytesMax: 40 }));
    return url && h("a.button.small", { href: `${url.origin}/ui/${location.hash}` }, label);
  });
  return links.filter(Boolean).slice(0, OTHER_MEMBERS_MAX);
}

/** @returns {string} */
function offlineAdvice() {
  return {
    member: "The cluster may be well: try another member's address.",
    proxy: "The cluster may be well: check the proxy.",
  }[session.about.served_by] ?? "If etcdctl has ended, start it again and open its new address.";
}
