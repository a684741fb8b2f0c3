// A finding of the doctor, written for the page: a plain title, and buttons that lead to its cure. Commands come last.

import { h } from "../../lib/dom.js";
import { href } from "../../lib/router.js";
import { visible } from "../../lib/visible.js";
import { badge, commands } from "../../lib/widgets.js";
import { handOverButton } from "./changes.js";
import { nameOf } from "./model.js";
import { names } from "./verdict.js";

/** @typedef {{id: string, name: string}} Named */
/** @typedef {{name: string, severity: "critical" | "warning", members: Named[], evidence: string, cure: string, commands: string[]}} Finding */
/** @typedef {import("../../lib/dom.js").Child} Child */

const link = (title, page, values) => () => h("a.button.small.primary", { href: href(page, values) }, title);
const makeRoom = ({ cluster }) => cluster.has_quorum && link("Make room", "load")();
const seeWatches = link("See who watches", "load", { tab: "watches" });

/**
 * The title of each finding of docs/reference/findings.md, and its cure in the console.
 * @type {Record<string, [string, ((context: any, found: Finding) => Child)?]>}
 */
const FINDINGS = {
  "no-quorum": ["There is no quorum"],
  "no-tolerance": ["The next failure stops all writes"],
  "split-cluster": ["Two clusters have the same ID"],
  fenced: ["A member is fenced"],
  "forced-cluster": ["The cluster was forced down to one member"],
  "restore-under-way": ["A restore is not complete"],
  "data-lost": ["The cluster has lost its data"],
  "awaiting-voter": ["A learner waits for its promotion"],
  "move-under-way": ["A change of addresses is not complete"],
  "rotation-under-way": ["A rotation of the CA is not finished"],
  "member-down": ["A member is down"],
  "member-cut-off": ["A member is cut off"],
  "member-lagging": ["A member lags behind"],
  "slow-disk": ["A disk is slow", (context, { members }) => handOverButton(context, members[0]?.id)],
  "slow-link": ["The network between members is slow"],
  "no-space": ["There is no space for writes", makeRoom],
  "low-space": ["Space is running out", makeRoom],
  "no-compaction": ["The history is not being compacted", makeRoom],
  fragmented: ["The database file is mostly unused", makeRoom],
  "hashes-differ": ["The members hold different data"],
  "corrupt-alarm": ["The alarm CORRUPT stops writes"],
  "certificate-expired": ["A certificate has expired"],
  "certificate-expiring": ["A certificate expires soon"],
  "leaking-watchers": ["A client leaks watches", seeWatches],
  "slow-watchers": ["Watches are falling behind", seeWatches],
  "clock-skew": ["A clock is wrong"],
  "mixed-versions": ["The members run different versions"],
  "older-peers": ["An upstream member checks fewer permissions"],
  "unequal-memory": ["The members have different memory limits"],
  "unequal-quotas": ["The members have different quotas"],
  "rollback-at-risk": ["A rollback to upstream etcd is at risk"],
  "backup-failing": ["Backups are failing"],
  "open-cluster": ["Anyone who reaches the cluster can change it", link("Users and roles", "access")],
  "open-peer-port": ["The peer port needs no certificate"],
};

/** `See docs/FILE, "Title".` or the same in brackets. The console does not have the manual, so these become a footnote. */
const REFERENCE = / (?:See |\()(docs\/[\w/-]+\.md)(?:, "([^"]+)")?[.)]/g;

/** @param {import("./cluster.js").Context} context @param {Finding} found @returns {HTMLElement} */
export function finding(context, found) {
  const { name, severity, members = [], evidence, cure, commands: lines = [] } = found;
  const [title, action] = FINDINGS[name] ?? [name];
  const references = [...cure.matchAll(REFERENCE)].map(([, file, section]) => (section ? `“${section}” in ${file}` : file));
  const button = action?.(context, found);
  const script = lines.length > 0 && commands(lines.join("\n"));
  return h("article.finding", { "data-key": name },
    severity === "critical" ? badge("bad", "Critical") : badge("warn", "Warning"),
    h("div.grow",
      h("h3", title, members.length > 0 && h("span.muted", members.length > 1 ? " (members " : " (member ", memberNames(members), ")")),
      h("p", prose(sentences(evidence))),
      h("p.muted", prose(cure.replace(REFERENCE, ""))),
      button ? script && h("details", h("summary", "From a terminal"), script) : script,
      references.length > 0 && h("small.muted", `In the manual: ${references.join(", ")}`)),
    button);
}

/** The evidence is a list of clauses. What is quoted or in brackets, and the names of members, stay as they are. @param {string} evidence @returns {string} */
function sentences(evidence) {
  const clauses = evidence.match(/(?:"(?:\\.|[^"\\])*"|\([^()"]*\)|(?!; ).)+/gs)?.map((clause) => clause.replace(/^ /, "")) ?? [];
  return clauses.map((clause) => clause.replace(/^(the|its?|a|no|only|at|after|history|live|two) /, (word) => word[0].toUpperCase() + word.slice(1)))
    .join(". ");
}

/** A text of the report as a sentence, with `commands` as code. @param {string} text @returns {Child} */
export function prose(text) {
  const escaped = visible(text.replace(/[^.]$/, "$&."), { multiline: true }).textContent;
  return h("span.bytes", escaped.split(/`([^`]+)`/).map((part, index) => (index % 2 ? h("code", part) : part)));
}

/** @param {Named[]} members @returns {Child} */
export function memberNames(members) {
  return names(members.map(nameOf));
}
