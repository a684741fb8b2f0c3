// Adding a learner, and following it until it can be promoted.

import { dialog } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { count, plural } from "../../lib/format.js";
import { icon } from "../../lib/icons.js";
import { store, stored } from "../../lib/storage.js";
import { escapeBytes, shellWord } from "../../lib/visible.js";
import { card, commands, field, meter, notice } from "../../lib/widgets.js";
import { changeMembers, promote } from "./changes.js";
import { givenNames, isHealthy, isStandby, isVoter, nameOf, processManager } from "./model.js";

/** @typedef {import("./cluster.js").Context} Context */
/** @typedef {import("./model.js").Cluster} Cluster */
/** @typedef {import("./model.js").Member} Member */

/** A busy cluster's learner is always a little behind. The leader decides whether it may be promoted. */
const CAUGHT_UP_LAG_MAX = 100;

/** The ids of the learners that this page has added, or has seen behind. @type {Set<string>} */
const followed = new Set();

/** @param {Context} context @returns {Promise<void>} */
export async function addLearner(context) {
  const suggested = suggestion(context.cluster);
  const draft = (name) => `learner-draft-${context.cluster.cluster_id}-${name}`;
  const input = (tag, name, placeholder) => {
    const oninput = (event) => store(draft(name), event.target.value);
    const value = stored(draft(name)) ?? suggested[name];
    return h(tag, { name, placeholder, value, required: true, autocomplete: "off", spellcheck: "false", oninput });
  };
  await dialog({
    title: "Add a learner",
    body: [
      h("p.muted", `A learner receives the data but does not vote, so the quorum stays at ${context.cluster.quorum}.`),
      field("Name", input("input", "name", "m4")),
      field("Peer URL", input("input.mono", "url", "http://10.0.0.4:2380"), "URLs at which the other members reach the learner, separated by commas."),
    ],
    action: "Add learner",
    signal: context.signal,
    onSubmit: async (values) => {
      const [name, urls] = [values.name.trim(), values.url.split(",").map((url) => url.trim())];
      check(context.cluster, name, urls);
      const { member } = await changeMembers("add", { peerURLs: urls, isLearner: true });
      givenNames.set(member.ID, name);
      store(`learner-${member.ID}`, name);
      followed.add(member.ID);
    },
  });
  for (const name of ["name", "url"]) store(draft(name), null);
  context.refresh();
}

/** A learner that is meant to stay one, such as a spare, gets no card once it has caught up. @param {Context} context @returns {HTMLElement[]} */
export function learnerCards(context) {
  const { cluster } = context;
  const learners = cluster.needs_login ? [] : cluster.members.filter((member) => !isVoter(member) && !isStandby(cluster, member));
  for (const member of learners) {
    // The cluster learns the name only when the member starts.
    const name = stored(`learner-${member.id}`);
    if (name !== null) givenNames.set(member.id, name);
    if (name !== null) followed.add(member.id);
    if (member.name) store(`learner-${member.id}`, null);
    if (!member.started || member.lag > CAUGHT_UP_LAG_MAX) followed.add(member.id);
  }
  return learners.filter((member) => followed.has(member.id)).map((member) => learnerCard(context, member));
}

/** @param {Context} context @param {Member} member @returns {HTMLElement} */
function learnerCard(context, member) {
  const isCaughtUp = member.started && isHealthy(member) && member.lag != null && member.lag <= CAUGHT_UP_LAG_MAX;
  const current = isCaughtUp ? 3 : member.started ? 2 : 1;
  const step = (title, index) =>
    h("li", { "aria-current": index === current && "step" }, h("span", index < current ? icon("check") : index + 1), title);
  const steps = h("ol.steps", ["Add", "Start", "Catch up", "Promote"].map(step));
  const ready = () => h("div.row",
    h("p.grow", h("strong", "It has caught up. "), "Promote it to make it a voter, or keep it as a spare."),
    context.mayChange && h("button.primary", { onclick: () => promote(context, member) }, "Promote"));
  const content = isCaughtUp ? ready() : member.started ? progress(member) : instructions(context.cluster, member);
  return card({ title: `Learner ${escapeBytes(intendedName(member).slice(0, 80))}`, actions: steps }, h("div.card-body.stack", content));
}

/** @param {Member} member @returns {import("../../lib/dom.js").Child} */
function progress({ lag, applied_index: applied, problems = [] }) {
  if (lag == null || applied == null) return h("p", h("strong", "It has started. "), "Waiting for it to report its progress.");
  return [
    h("p", h("strong", "It is catching up. "), `It has applied ${plural(applied, "entry", "entries")}, and is ${count(lag)} behind the leader.`),
    meter(Number(applied) / (Number(applied) + lag)),
    problems.length > 0 && h("p.muted", escapeBytes(problems.join("; "))),
  ];
}

/** The settings that `etcdctl member add` prints. @param {Cluster} cluster @param {Member} member @returns {import("../../lib/dom.js").Child} */
function instructions(cluster, member) {
  const settings = {
    ETCD_NAME: intendedName(member),
    ETCD_INITIAL_CLUSTER: cluster.members.flatMap((one) => (one.peer_urls ?? []).map((url) => `${intendedName(one)}=${url}`)).join(","),
    ETCD_INITIAL_ADVERTISE_PEER_URLS: (member.peer_urls ?? []).join(","),
    ETCD_INITIAL_CLUSTER_STATE: "existing",
  };
  const onMachine = [
    processManager(cluster) === "systemd"
      ? h("p", "On its machine, add these settings to ", h("code", "/etc/default/etcd"), ", beside its own listen and client URLs. ",
        "Start it with an empty data directory: ", h("code", "systemctl start etcd"), ".")
      : h("p", "Start it with an empty data directory and these variables in its environment, in addition to its own listen and client URLs."),
    commands(Object.entries(settings).map(([name, value]) => `${name}=${shellWord(value)}`).join("\n")),
  ];
  const withCompose = [
    h("p", "The Compose files have the service ", h("code", "etcd3"), " for a learner with that host name. It joins automatically if it is running. ",
      "Otherwise start it, with ", h("code", "-f compose/FILE"), " if you started the cluster with it."),
    commands("docker compose up --detach etcd3"),
  ];
  const isCompose = /^etcd3\b/.test(hostOf(member));
  const [first, second] = isCompose ? [withCompose, onMachine] : [onMachine, withCompose];
  const guess = !member.name && !givenNames.has(member.id) &&
    notice("accent", "This browser does not know the learner's intended name, so the settings use its host name. Any unused name works.");
  return [guess, first, h("details", h("summary", isCompose ? "Without Compose" : "With Compose"), h("div.stack", second))];
}

/** @param {Member} member @returns {string} */
function intendedName(member) {
  return member.name || givenNames.get(member.id) || hostOf(member) || nameOf(member);
}

/** @param {Member} member @returns {string} */
function hostOf(member) {
  return URL.parse(member.peer_urls?.[0] ?? "")?.hostname ?? "";
}

/** After etcd2 at http://etcd2:2380 comes etcd3 at http://etcd3:2380. @param {Cluster} cluster @returns {{name?: string, url?: string}} */
function suggestion(cluster) {
  const last = cluster.members.findLast((member) => /^[a-z-]+\d{1,3}$/i.test(member.name ?? ""));
  if (!last) return {};
  const name = last.name.replace(/\d+$/, (number) => Number(number) + 1);
  return { name, url: hostOf(last).startsWith(last.name) ? last.peer_urls[0].replace(last.name, name) : undefined };
}

/** @param {Cluster} cluster @param {string} name @param {string[]} urls */
function check(cluster, name, urls) {
  if (!/^[^,=]+$/.test(name)) throw new Error(`The name "${name}" cannot be used in --initial-cluster. Choose one without commas and equals signs.`);
  if (cluster.members.some((member) => member.name === name)) throw new Error(`A member is already named "${name}". Choose another name.`);
  const wrong = urls.find((url) => !/^(https?|unixs?):\/\/[^\s/]+:\d+$/.test(url));
  if (wrong != null) throw new Error(`The peer URL "${wrong}" needs a scheme, a host and a port, and no path, as in http://10.0.0.4:2380.`);
}
