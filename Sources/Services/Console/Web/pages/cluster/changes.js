// Promoting and removing members, and moving the leadership. Each says first what it does to the quorum.

import { post } from "../../lib/api.js";
import { dialog, toast } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { visible } from "../../lib/visible.js";
import { notice, table } from "../../lib/widgets.js";
import { fastestFollower, isVoter, nameOf, tolerance } from "./model.js";

/** @typedef {import("./cluster.js").Context} Context */
/** @typedef {import("./model.js").Member} Member */
/** @typedef {import("./model.js").Tolerance} Tolerance */

const ADVICE = {
  "unhealthy cluster": "Too few members have been connected for five seconds. Try again, or repair the missing member first.",
  "re-configuration failed due to not enough started members": "Too few started members would be left for a quorum. Start the missing ones first.",
  "can only promote a learner member which is in sync with leader": "The learner is still catching up. Try again in a moment.",
  "too many learner members in cluster": "Promote or remove the other learner, or raise --max-learners on all members.",
  "Peer URLs already exists": "Another member has this peer URL.",
};

/** A call that changes the members, with advice in its errors. @param {string} path @param {object} body @returns {Promise<any>} */
export async function changeMembers(path, body) {
  try {
    return await post(`v3/cluster/member/${path}`, body);
  } catch (error) {
    throw Object.hasOwn(ADVICE, error.message) ? new Error(`The cluster refused: ${error.message}. ${ADVICE[error.message]}`) : error;
  }
}

/** @param {Context} context @param {Member} member @returns {Promise<void>} */
export function promote(context, member) {
  const name = () => visible(nameOf(member));
  return confirmChange(context, member, 1, {
    title: ["Promote ", name(), "?"],
    body: h("p", "It becomes a voter, and counts towards the quorum from then on."),
    action: "Promote",
    call: () => changeMembers("promote", { ID: member.id }),
    done: [name(), " is a voter now."],
  });
}

/** @param {Context} context @param {Member} member @returns {Promise<void>} */
export function remove(context, member) {
  const name = () => visible(nameOf(member));
  return confirmChange(context, member, isVoter(member) ? -1 : 0, {
    title: ["Remove ", name(), "?"],
    body: h("p",
      "The member exits, and its data directory cannot join the cluster again.",
      member.role === "leader" && " It is the leader, so writes wait for a new leader.",
      member.is_self && h("strong", " It serves this page: continue at another member's address.")),
    action: "Remove",
    isDangerous: true,
    call: () => changeMembers("remove", { ID: member.id }),
    done: [name(), " was removed."],
  });
}

/** @param {Context} context @param {Member} member @returns {Promise<void>} */
export async function moveLeader(context, member) {
  const name = () => visible(nameOf(member));
  const isDone = await dialog({
    title: ["Make ", name(), " the leader?"],
    body: h("p", "Writes wait during the handover, usually for a moment. The voters and the quorum stay as they are."),
    action: "Make leader",
    onSubmit: () => post("leader", { target: member.id }),
    signal: context.signal,
  });
  if (isDone) toast([name(), " is the leader now."]);
  context.refresh();
}

/** The cure for a slow disk, if that is the leader's. @param {Context} context @param {string} slowID @returns {HTMLElement | null} */
export function handOverButton(context, slowID) {
  const target = fastestFollower(context.cluster);
  if (!context.mayChange || !target || !context.cluster.members.some(({ id, role }) => id === slowID && role === "leader")) return null;
  return h("button.small.primary", { onclick: () => moveLeader(context, target) },
    h("span", "Let ", visible(nameOf(target), { bytesMax: 40 }), " lead"));
}

/**
 * @param {Context} context
 * @param {Member} member
 * @param {-1 | 0 | 1} change in the number of voters
 * @param {{title: any, body: any, action: string, isDangerous?: boolean, call: () => Promise<any>, done: any}} texts
 * @returns {Promise<void>}
 */
async function confirmChange(context, member, change, { title, body, action, isDangerous, call, done }) {
  const present = () => context.cluster.members.find(({ id }) => id === member.id);
  const foresee = () => tolerance(context.cluster, present(), change);
  const [before, after] = [tolerance(context.cluster), foresee()];
  const isRisky = change !== 0 && after.mayFail < 1;
  const unknown = context.cluster.unknown_voters > 0 && h("p.muted", "Voters whose health is unknown are counted as down.");
  const effect = change === 0
    ? h("p.muted", "It does not vote, so the quorum stays as it is.")
    : [comparison(before, after), unknown, warning(after)];
  const isDone = await dialog({
    title,
    body: [body, effect],
    action,
    isDangerous: isDangerous || isRisky,
    mustType: isRisky ? action.toLowerCase() : undefined,
    signal: context.signal,
    onSubmit: () => {
      if (isVoter(present() ?? member) !== isVoter(member)) throw new Error("It has been promoted meanwhile, and votes now. Start again.");
      const isWorse = change !== 0 && foresee().mayFail < after.mayFail;
      if (isWorse) throw new Error("The cluster has changed, and these numbers no longer hold. Start again.");
      return call();
    },
  });
  if (isDone) toast(done);
  context.refresh();
}

/** @param {Tolerance} before @param {Tolerance} after @returns {HTMLElement} */
function comparison(before, after) {
  const number = (title, field) => ({ title, class: "number", cell: (row) => Math.max(0, row[field]) });
  const columns = [
    { title: "When", cell: (row) => row.when },
    number("Voters", "voters"), number("Healthy", "healthy"), number("Quorum", "quorum"), number("Failures it survives", "mayFail"),
  ];
  return h("div.comparison.card", table(columns, [{ when: "Now", ...before }, { when: "Afterwards", ...after }], (row) => row.when));
}

/** @param {Tolerance} after @returns {HTMLElement | null} */
function warning({ voters, healthy, quorum, mayFail }) {
  const numbers = `A quorum will need ${quorum} of ${plural(voters, "voter")}, with ${healthy} healthy`;
  if (mayFail < 0) return notice("bad", h("strong", "This costs the quorum. "), `${numbers}: all writes stop.`);
  return mayFail === 0 ? notice("warn", h("strong", "Afterwards it survives no failure. "), `${numbers}: the next failure stops all writes.`) : null;
}
