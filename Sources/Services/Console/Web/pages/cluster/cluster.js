// The cluster page: asks for the cluster's state every two seconds, and puts the parts together.

import { get } from "../../lib/api.js";
import { h, patch } from "../../lib/dom.js";
import { hexID } from "../../lib/format.js";
import { icon } from "../../lib/icons.js";
import { poll } from "../../lib/poll.js";
import { canWrite, isSnapshot, session } from "../../lib/session.js";
import { errorState, explain, loadingState, notice, pageHeader } from "../../lib/widgets.js";
import { Doctor } from "./doctor.js";
import { downloadSnapshot } from "./download.js";
import { showFile } from "./file.js";
import { addLearner, learnerCards } from "./learner.js";
import { membersCard } from "./members.js";
import { interpret, isCutOff, slowLeader } from "./model.js";
import { Plots } from "./plots.js";
import { Rights } from "./rights.js";
import { Timeline } from "./timeline.js";
import { alarmNotices, recoveryCard, sitesCard, slowLeaderNotice, verdict } from "./verdict.js";

/**
 * What the parts of the page need in order to change the cluster.
 * @typedef {object} Context
 * @property {import("./model.js").Cluster} cluster always the latest
 * @property {boolean} mayChange
 * @property {() => void} refresh
 * @property {AbortSignal} signal
 */

const ANSWER_MILLISECONDS_MAX = 10_000;

/** @param {import("../../lib/router.js").Page} page @returns {Promise<void> | void} */
export function show(page) {
  if (isSnapshot()) return showFile(page);
  new ClusterPage(page).draw();
}

/** @implements {Context} */
class ClusterPage {
  cluster = null;
  /** Of the last attempt to get the cluster. @type {Error | null} */
  #error = null;
  #rights;
  /** The login for which the rights were asked, and whether the cluster accepted it. */
  #checked = null;
  #root;
  #plots = new Plots(() => this.draw());
  #doctor;
  #timeline;

  /** @param {import("../../lib/router.js").Page} page */
  constructor({ root, signal }) {
    this.#root = root;
    this.signal = signal;
    this.#doctor = new Doctor(this, () => this.draw());
    this.#timeline = new Timeline(signal, () => this.draw());
    this.#rights = new Rights(signal, () => this.refresh());
    const onError = (error) => {
      this.#error = error;
      this.draw();
    };
    this.refresh = poll(() => this.#load(), { milliseconds: 2000, signal, onError });
    for (const refresh of [this.refresh, this.#timeline.refresh]) session.events.addEventListener("change", refresh, { signal });
  }

  /** @returns {boolean} */
  get mayChange() {
    const { cluster } = this;
    return canWrite() && this.#rights.isRoot === true && cluster.has_quorum && !isCutOff(cluster) && !cluster.needs_login && !this.#error;
  }

  /** @returns {Promise<void>} */
  async #load() {
    const signal = AbortSignal.any([this.signal, AbortSignal.timeout(ANSWER_MILLISECONDS_MAX)]);
    const cluster = interpret(await get(`cluster?since=${this.#plots.newestAt}`, { signal, asksForLogin: false }));
    this.#plots.add(cluster.history ?? []);
    [this.cluster, this.#error] = [{ ...cluster, slow_leader: slowLeader(cluster, this.#plots.samples) }, null];
    // A login needs a quorum, so without one the page shows what anyone may see.
    const state = `${session.login?.token} ${cluster.needs_login}`;
    if (cluster.has_quorum && this.#checked !== state) this.#checkRights(state);
    const isUnknown = this.#rights.isRoot == null && (this.#rights.hasFailed || !cluster.has_quorum);
    if (!cluster.needs_login && (isUnknown || this.#rights.has("monitor"))) this.#doctor.start();
    this.draw();
  }

  /** Asks for a login if one is needed. @param {string} state @returns {Promise<void>} */
  async #checkRights(state) {
    this.#checked = state;
    if (!(await this.#rights.learn())) this.#checked = null;
  }

  /** @param {"snapshot" | "monitor"} right @returns {boolean} */
  #lacks(right) {
    return this.cluster.needs_login || (this.#rights.isRoot === false && !this.#rights.has(right));
  }

  draw() {
    const { cluster } = this;
    if (!cluster) {
      return patch(this.#root, pageHeader("Cluster"), h("div.card", this.#error ? errorState(this.#error, this.refresh) : loadingState(6)));
    }
    const past = [this.#plots.card(cluster, this.#timeline.events), this.#timeline.card()];
    const doctor = this.#doctor.card(this.#lacks("monitor"), this.#timeline.events);
    this.#root.classList.toggle("stale", Boolean(this.#error));
    patch(this.#root,
      this.#header(),
      this.#error && session.isOnline && notice("warn", h("strong", "This is out of date. "), explain(this.#error)),
      verdict(cluster, Boolean(this.#error)),
      cluster.needs_login && this.#loginNotice(),
      alarmNotices(cluster),
      !this.#error && slowLeaderNotice(this),
      sitesCard(cluster),
      cluster.has_quorum ? learnerCards(this) : recoveryCard(cluster),
      membersCard(this),
      this.#doctor.hasFindings ? [doctor, past] : [past, doctor]);
  }

  /** @returns {HTMLElement} */
  #header() {
    const id = this.cluster.cluster_id;
    return pageHeader("Cluster", id && ["ID ", h("span.mono", hexID(id))],
      !this.#lacks("snapshot") && h("button", { onclick: () => downloadSnapshot(this.signal) }, icon("download"), "Download snapshot"),
      this.mayChange && h("button.primary", { onclick: () => addLearner(this) }, icon("plus"), "Add learner"));
  }

  /** @returns {HTMLElement} */
  #loginNotice() {
    const onclick = () => this.#checkRights(this.#checked);
    const next = this.cluster.has_quorum ? h("button.small", { onclick }, "Log in") : "A login needs a quorum.";
    return notice("accent", h("div.row", h("span.grow", "Without a login, this page shows only the metrics that anyone can read."), next));
  }
}
