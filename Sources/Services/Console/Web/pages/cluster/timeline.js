// What has happened lately, as the members remember it.

import { get } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { count, instant } from "../../lib/format.js";
import { poll } from "../../lib/poll.js";
import { href } from "../../lib/router.js";
import { visible } from "../../lib/visible.js";
import { card, explain, loadingState } from "../../lib/widgets.js";
import { nameOf } from "./model.js";
import { names } from "./verdict.js";

/**
 * @typedef {object} Event
 * @property {number} at milliseconds since 1970
 * @property {string} kind
 * @property {"info" | "warning" | "critical"} severity
 * @property {string} text
 * @property {string} detail
 * @property {{id: string, name: string}[]} seen_by
 */

const REFRESH_MILLISECONDS = 4000;
const ROWS_AT_FIRST = 6;
/** Among all kinds, those that come in bursts share a row if they are neighbours, or at most so far apart. */
const BURST_MILLISECONDS = 60_000;
const BURSTS = ["connection", "compaction", "defragmentation", "slow-request"];
export const TONES = { info: "neutral", warning: "warn", critical: "bad" };

const GROUPS = {
  Elections: ["election", "quorum"], Members: ["member", "connection"], Space: ["alarm", "compaction", "defragmentation"],
  Slowness: ["disk", "slow-request"],
};
const KINDS = {
  election: "Election", quorum: "Quorum", member: "Member", connection: "Connection", alarm: "Alarm", compaction: "Compaction",
  defragmentation: "Defragmentation", disk: "Disk", "slow-request": "Slow request",
};

export class Timeline {
  /** The oldest first. @type {Event[]} */
  events = [];
  /** @type {{partial: boolean, missing: {id: string, name: string, reason: string}[]} | null} */
  #answer = null;
  #error = null;
  #group = null;
  #showsAll = false;
  #redraw;

  /** @param {AbortSignal} signal @param {() => void} redraw */
  constructor(signal, redraw) {
    this.#redraw = redraw;
    const load = async () => {
      [this.#answer, this.#error] = [await get("timeline", { signal, asksForLogin: false }), null];
      this.events = this.#answer.events.map((event) => ({ ...event, at: Date.parse(event.time) }));
      redraw();
    };
    this.refresh = poll(load, { milliseconds: REFRESH_MILLISECONDS, signal, onError: (error) => this.#change(() => (this.#error = error)) });
  }

  /** @returns {HTMLElement} */
  card() {
    const choice = (title, group) =>
      h("button", { "aria-pressed": String(group === this.#group), onclick: () => this.#change(() => (this.#group = group)) }, title);
    const actions = h("div.segments", { role: "group", "aria-label": "Kinds of event" },
      choice("All", null), Object.keys(GROUPS).map((group) => choice(group, group)));
    const newest = this.events.toReversed();
    const chosen = this.#group ? newest.filter((event) => GROUPS[this.#group].includes(event.kind)) : folded(newest);
    const open = (kind) => this.#change(() => (this.#group = Object.keys(GROUPS).find((group) => GROUPS[group].includes(kind))));
    const rest = this.#showsAll ? 0 : chosen.length - ROWS_AT_FIRST;
    const remarks = [
      this.#error && h("p.toned.warn", "This is out of date. ", explain(this.#error)),
      this.#answer?.missing.map((member) => h("p.muted", "No events of ", visible(nameOf(member)), ": ", visible(member.reason), ".")),
      this.#answer?.partial && h("p.muted", "Keys and addresses are shown only to users with the role root."),
    ].flat().filter(Boolean);
    return card({ title: "Timeline", actions },
      !this.#answer && !this.#error && loadingState(2),
      this.#answer && chosen.length === 0 && h("p.card-body.muted", "No events. A member keeps its events until it restarts."),
      chosen.length > 0 && h("ol.events", (rest > 0 ? chosen.slice(0, ROWS_AT_FIRST) : chosen).map((event) => row(event, open))),
      (rest > 0 || remarks.length > 0) && h("footer", h("div.grow", remarks),
        rest > 0 && h("button.small", { onclick: () => this.#change(() => (this.#showsAll = true)) }, `Show ${count(rest)} earlier`)));
  }

  /** @param {() => void} change */
  #change(change) {
    change();
    this.#redraw();
  }
}

/** Only the last event of a burst, so that elections and alarms stay in sight. @param {Event[]} newest first @returns {(Event & {more: number})[]} */
function folded(newest) {
  const rows = [];
  for (const event of newest) {
    const burst = BURSTS.includes(event.kind) && rows.findLast(({ kind }) => kind === event.kind);
    if (burst && (burst === rows.at(-1) || burst.at - event.at <= BURST_MILLISECONDS)) burst.more++;
    else rows.push({ ...event, more: 0 });
  }
  return rows;
}

/** @param {Event & {more?: number}} event @param {(kind: string) => void} open shows all events of a kind @returns {HTMLElement} */
function row({ at, kind, severity, text, detail, seen_by: witnesses, more }, open) {
  const place = kind === "slow-request" ? ["Traffic", { tab: "traffic" }] : text.startsWith("the alarm NOSPACE") && ["Space", {}];
  return h("li", { class: TONES[severity], "data-key": `${at} ${kind}` },
    h("time.muted", { datetime: new Date(at).toISOString() }, instant(at)),
    h("span.kind", h("span.dot", { role: "img", "aria-label": severity }), KINDS[kind] ?? kind),
    h("div.grow", h("span.bytes", text.replace(/^(the|member) /, (word) => word[0].toUpperCase() + word.slice(1))),
      more > 0 && h("button.link", { onclick: () => open(kind) }, `and ${count(more)} more`),
      place && h("a", { href: href("load", place[1]) }, place[0]), detail && h("div.mono.muted.bytes", detail)),
    h("span.muted.witnesses.clip.wide-only", "Seen by ", names(witnesses.map(nameOf).sort())));
}
