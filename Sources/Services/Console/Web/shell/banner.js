// Above every page: why what it shows may be old, and the cluster's alarms. Each notice leads on to what helps.

import { h } from "../lib/dom.js";
import { clock } from "../lib/format.js";
import { freshness, isOnLearner } from "../lib/freshness.js";
import { currentRoute, href } from "../lib/router.js";
import { session } from "../lib/session.js";
import { visible } from "../lib/visible.js";
import { notice } from "../lib/widgets.js";
import { fullness } from "../pages/cluster/model.js";

const OTHER_MEMBERS_MAX = 3;
/** Below this share of the quota, the page Space and load offers to disarm the alarm. */
const ROOMY = 0.9;
const ALARMS = {
  NOSPACE: ["The database is full (alarm NOSPACE).", "The cluster rejects all writes but deletions.", "load", "Make room"],
  CORRUPT: ["The members hold different data (alarm CORRUPT).", "What you see may be wrong.", "cluster", "What to do"],
};

/** The members' names and client URLs, by id. The tab's history keeps them over a reload. @type {Record<string, object>} */
let remembered = history.state?.members ?? {};
addEventListener("hashchange", keepRemembered);

/** @returns {import("../lib/dom.js").Child} */
export function bannerNotices() {
  // The cluster page has its own, with more to say.
  const isClusterPage = (currentRoute().name || "cluster") === "cluster";
  const alarms = isClusterPage || freshness.doubt === "offline" ? [] : (freshness.cluster?.alarms ?? []).map(({ alarm }) => alarm);
  return [placeNotice(), [...new Set(alarms)].map(alarmNotice)];
}

/** Why this address is not the one to work at, with links to others. @returns {HTMLElement | false} */
export function placeNotice() {
  if (freshness.doubt) return doubtNotice();
  return isOnLearner() && line("warn", "This member is a learner.", "Keys, leases and users are served by the voting members.",
    otherMembers(() => true));
}

/** A login needs a quorum, and without one the server names no members. So their addresses outlive a reload. @param {object} cluster */
export function rememberConsoles({ members }) {
  const named = members.filter(({ name }) => name).map(({ id, name, client_urls }) => [id, { name, client_urls }]);
  if (named.length > 0 && session.about.served_by === "member") remembered = Object.fromEntries(named);
  keepRemembered();
}

function keepRemembered() {
  if (JSON.stringify(remembered) !== JSON.stringify(history.state?.members ?? {})) history.replaceState({ members: remembered }, "");
}

/** A few words for the tab's title; empty if all is well. @returns {string} */
export function trouble() {
  const doubt = {
    offline: "No connection", noQuorum: "No quorum", cutOff: "Cut off", otherCluster: "Another cluster", restored: "Restored",
  }[freshness.doubt];
  return doubt ?? (freshness.doubt ? "Possibly old" : freshness.cluster?.alarms?.length > 0 ? "Alarm" : "");
}

/** @returns {HTMLElement} */
function doubtNotice() {
  const old = `What you see is possibly old${freshness.provenAt ? `: it was last confirmed at ${clock(freshness.provenAt)}` : ""}.`;
  const whatToDo = pageLink("cluster", "What to do");
  const reload = h("button.small", { type: "button", onclick: () => location.reload() }, "Reload");
  switch (freshness.doubt) {
    case "offline":
      return line("warn", `No connection to ${location.host}.`, `${old} Trying again. ${offlineAdvice()}`, otherMembers(() => true));
    case "noMember":
      return line("bad", "No member answers.", `${old} Check whether the members run.`);
    case "noQuorum":
      return line("bad", "No quorum can be reached from here.", `Writes fail. ${old}`,
        otherMembers((member) => member.connected === false), whatToDo);
    case "cutOff":
      return line("bad", [visible(session.about.name), " is cut off from the cluster."], `The other members keep serving without it. ${old}`,
        otherMembers((member) => member.is_current), whatToDo);
    case "unconfirmed":
      return line("warn", "The member that answers cannot confirm its data.", old, whatToDo);
    case "otherCluster":
      return line("bad", "Another cluster answers at this address now.", "What you see may be of the earlier one.", reload);
    case "restored":
      return line("bad", "The cluster's revision has gone back, as after a restore.", "What you see may be of the time before.", reload);
  }
}

/** @param {string} alarm @returns {HTMLElement} */
function alarmNotice(alarm) {
  const [title, text, page, label] = ALARMS[alarm] ?? [`The cluster has the alarm ${alarm}.`, "", "cluster", "What to do"];
  if (alarm !== "NOSPACE") return line("bad", title, text, pageLink(page, label));
  const shares = freshness.cluster.members.map(fullness).filter((share) => share > 0);
  const hasRoom = shares.length > 0 && Math.max(...shares) < ROOMY;
  const heading = hasRoom ? "The alarm NOSPACE is raised, although there is room under the quota." : title;
  if (freshness.doubt) return line("bad", heading, "Fix the problem above first: nothing can be done about the alarm from here.");
  return line("bad", heading, text, pageLink(page, hasRoom ? "What to do" : label));
}

/** @param {"warn" | "bad"} tone @param {import("../lib/dom.js").Child} title @param {string} text @param {...any} actions @returns {HTMLElement} */
function line(tone, title, text, ...actions) {
  return notice(tone, h("div.row.wrap", h("span.grow", h("strong", title), " ", text), actions));
}

/** @param {string} name @param {string} label @returns {HTMLElement | false} nothing on that page itself */
function pageLink(name, label) {
  return (currentRoute().name || "cluster") !== name && h("a.button.small", { href: href(name) }, label);
}

/**
 * Links to the present page in the consoles of other members.
 * @param {(member: object) => boolean} isWorthTrying
 * @returns {import("../lib/dom.js").Child}
 */
function otherMembers(isWorthTrying) {
  if (session.about.served_by !== "member") return [];
  const members = (freshness.cluster?.members ?? []).map((member) => (member.name ? member : { ...member, ...remembered[member.id] }));
  const urlsOf = (member) => (member?.client_urls ?? []).map((text) => URL.parse(text)).filter((url) => /^https?:$/.test(url?.protocol));
  const others = members.filter((member) => !member.is_self && member.role !== "learner" && isWorthTrying(member));
  const areWell = !freshness.doubt || freshness.doubt === "cutOff";
  const links = others.filter((member) => urlsOf(member).length > 0).slice(0, OTHER_MEMBERS_MAX).map((member) => {
    const [{ origin }] = urlsOf(member);
    const label = h("span", areWell ? "Open on " : "Try ", visible(member.name, { bytesMax: 40 }));
    return h("a.button.small", { href: `${origin}/ui/${location.hash}`, title: origin }, label);
  });
  if (links.length === 0) return areWell && h("span", "Open /ui at the address of a voting member that is healthy.");
  const isDirect = urlsOf(members.find((member) => member.is_self)).some(({ origin }) => origin === location.origin);
  return [links, !isDirect && h("small.muted", "These are the members' own addresses, which your browser may not reach.")];
}

/** @returns {string} */
function offlineAdvice() {
  return {
    member: "The cluster may be healthy: try another member's address.",
    proxy: "The cluster may be healthy: check the proxy.",
  }[session.about.served_by] ?? "If etcdctl has ended, start it again and open its new address.";
}
