// What `etcdctl doctor` finds. It makes every member hash its database, so it runs once, and then only on request.

import { isAbort, post } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { clock } from "../../lib/format.js";
import { icon } from "../../lib/icons.js";
import { badge, card, emptyState, errorState } from "../../lib/widgets.js";
import { finding, memberNames, prose } from "./findings.js";
import { isHealthy } from "./model.js";

/** @typedef {import("./findings.js").Named} Named */
/** @typedef {import("./findings.js").Finding} Finding */
/** @typedef {{findings: Finding[], not_checked: {checks: string[], members: Named[], reason: string}[], backups?: string[], at: number}} Report */

/** The kinds of event after which a report may be wrong. */
const CHANGES = ["election", "quorum", "member", "alarm", "disk", "compaction", "defragmentation"];

export class Doctor {
  /** @type {Report | null} */
  #report = null;
  /** @type {Error | null} */
  #error = null;
  #isRunning = false;
  /** The state of the members when the report was asked for. @type {string | null} */
  #examined = null;
  #hasStarted = false;
  #context;
  #redraw;

  /** @param {import("./cluster.js").Context} context @param {() => void} redraw */
  constructor(context, redraw) {
    this.#context = context;
    this.#redraw = redraw;
  }

  /** @returns {boolean} */
  get hasFindings() {
    return this.#report?.findings?.length > 0;
  }

  /** Gets the first report. For a healthy cluster, one of the last minutes will do. */
  start() {
    const { members, alarms = [], slow_leader: slowLeader } = this.#context.cluster;
    if (!this.#hasStarted) this.#run(alarms.length > 0 || !members.every(isHealthy) || Boolean(slowLeader));
  }

  /** @param {boolean} isForbidden @param {import("./timeline.js").Event[]} events @returns {HTMLElement} */
  card(isForbidden, events) {
    const refusal = "Only users with the role root or the right to monitor can examine the cluster.";
    if (isForbidden) return card({ title: "Doctor" }, h("p.card-body.muted", refusal));
    const isOutdated = this.#examined !== this.#state() || events.some(({ at, kind }) => at > this.#report?.at && CHANGES.includes(kind));
    const note = this.#report && h("span.row", `Examined at ${clock(this.#report.at)}`, isOutdated && badge("warn", "The cluster has changed since"));
    const actions = h("button.small", { "aria-busy": String(this.#isRunning), onclick: () => this.#run(true) }, "Examine again");
    return card({ title: "Doctor", note, actions }, this.#content(isOutdated));
  }

  /** @param {boolean} isOutdated @returns {import("../../lib/dom.js").Child} */
  #content(isOutdated) {
    if (this.#error) return errorState(this.#error);
    if (!this.#report) return emptyState("search", "Examining the cluster", "This observes all members for about five seconds.");
    const { findings = [], not_checked: notChecked = [], backups = [] } = this.#report;
    const skipped = ({ checks, members, reason }) =>
      h("p.muted", checks.join(", "), members?.length > 0 && [" on ", memberNames(members)], ": ", prose(reason));
    const nothing = isOutdated
      ? h("p.card-body.muted", "Nothing was found before the change.")
      : h("p.card-body.row.good", h("span.toned.row", icon("check")), "Nothing was found.");
    return [
      findings.length === 0 && nothing,
      findings.map((found) => finding(this.#context, found)),
      backups.map((line) => h("p.card-body.muted", h("strong", "Backups: "), prose(line))),
      notChecked.length > 0 && h("footer", h("details.grow", h("summary", "What was not checked"), notChecked.map(skipped))),
    ];
  }

  /** @param {boolean} fresh @returns {Promise<void>} */
  async #run(fresh) {
    if (this.#isRunning) return;
    [this.#hasStarted, this.#isRunning, this.#error] = [true, true, null];
    const state = this.#state();
    this.#redraw();
    try {
      this.#report = await post("doctor", { fresh }, { signal: this.#context.signal });
      this.#examined = state;
    } catch (error) {
      if (isAbort(error)) return;
      this.#error = error;
    }
    this.#isRunning = false;
    this.#redraw();
  }

  /** @returns {string} */
  #state() {
    const { members, alarms, has_quorum: hasQuorum, slow_leader: slowLeader } = this.#context.cluster;
    return JSON.stringify([hasQuorum, alarms, slowLeader?.id, members.map((member) => [member.id, member.health, member.role])]);
  }
}
