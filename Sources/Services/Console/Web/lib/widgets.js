// The parts that pages are made of. Their looks, and further classes, are in styles/.

import { Code } from "./api.js";
import { fill, h, patch } from "./dom.js";
import { clock } from "./format.js";
import { freshness, hasChangedSince } from "./freshness.js";
import { icon } from "./icons.js";
import { userName } from "./session.js";
import { escapeBytes, visible } from "./visible.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {"good" | "warn" | "bad" | "accent" | "neutral"} Tone */

/** @param {Child} title @param {Child} [subtitle] @param {...Child} actions @returns {HTMLElement} */
export function pageHeader(title, subtitle, ...actions) {
  return h("header.page-header", h("div.grow", h("h1", title), subtitle && h("p.muted", subtitle)), h("div.row", actions));
}

/**
 * A titled box. Tables and states go into it directly, other content in a `div.card-body`.
 * @param {{title: string, note?: Child, actions?: Child}} head
 * @param {...Child} content
 * @returns {HTMLElement}
 */
export function card({ title, note, actions }, ...content) {
  const head = h("header", h("h2", title), h("span.muted.grow", note), actions && h("div.row", actions));
  return h("section.card", { "aria-label": title, "data-key": title }, head, content);
}

/**
 * @template Row
 * @param {{title: string, cell: (row: Row) => Child, class?: string}[]} columns useful classes: number, mono, actions, wide-only
 * @param {Row[]} rows
 * @param {(row: Row) => string} key identifies a row for `patch`
 * @returns {HTMLElement}
 */
export function table(columns, rows, key) {
  const title = (column) => (column.class === "actions" ? h("span.unseen", column.title) : column.title);
  return h("table",
    h("thead", h("tr", columns.map((column) => h("th", { scope: "col", class: column.class }, title(column))))),
    h("tbody", rows.map((row) => h("tr", { "data-key": key(row) }, columns.map((column) => h("td", { class: column.class }, column.cell(row)))))));
}

/** Links to the views of a page. @param {string} label @param {{title: Child, href: string, isCurrent: boolean}[]} links @returns {HTMLElement} */
export function tabs(label, links) {
  const tab = ({ title, href, isCurrent }) => h("a", { href, "aria-current": isCurrent && "true" }, title);
  return h("nav.tabs", { "aria-label": label }, links.map(tab));
}

/** @param {Tone} tone @param {...Child} content @returns {HTMLElement} */
export function badge(tone, ...content) {
  return h("span.badge", { class: tone }, content);
}

/** A message in a tinted box. @param {Tone} tone @param {...Child} content @returns {HTMLElement} */
export function notice(tone, ...content) {
  return h("div.notice", { class: tone }, icon({ good: "check", warn: "alert", bad: "alert" }[tone] ?? "info"), h("div.grow", content));
}

/**
 * For a result that is kept and not polled: says how old it is, and from then on whether keys have been written since.
 * @param {{at: number, revision?: string | bigint}} result `at` in milliseconds since 1970
 * @param {() => void} [onRefresh]
 * @returns {HTMLElement}
 */
export function asOf({ at, revision }, onRefresh) {
  const element = h("span.as-of.row.muted", { "data-key": `${at} ${revision}` });
  const draw = () => {
    const isOld = hasChangedSince(revision);
    patch(element,
      h("span", { class: isOld && "toned warn" }, `As of ${clock(at)}${isOld ? "; keys have changed since" : ""}`),
      onRefresh && h("button.small", { type: "button", onclick: onRefresh }, "Refresh"));
  };
  const follow = () => (element.isConnected ? draw() : freshness.events.removeEventListener("change", follow));
  freshness.events.addEventListener("change", follow);
  draw();
  return element;
}

/** A bar beside a number that says the same. @param {number} fraction @param {Tone} [tone] @returns {HTMLElement} */
export function meter(fraction, tone = "accent") {
  return h("span.meter", { class: tone, "aria-hidden": "true" }, h("span", { style: { width: `${Math.min(1, fraction || 0) * 100}%` } }));
}

/** @param {string} label @param {HTMLElement} input @param {Child} [hint] @returns {HTMLElement} */
export function field(label, input, hint) {
  return h("div.field", h("label.field", h("span", label), input), hint && h("small.muted", hint));
}

/** Names and values. @param {([string, Child] | false)[]} pairs @returns {HTMLElement} */
export function facts(pairs) {
  return h("dl.facts", pairs.filter(Boolean).map(([name, value]) => h("div", h("dt", name), h("dd", value))));
}

/** Commands to copy. Quote what comes from users with `shellWord`. @param {string} text @returns {HTMLElement} */
export function commands(text) {
  return h("div.commands", h("pre", visible(text, { multiline: true })), copyButton(text));
}

/** @param {string} text @param {string} [label] @returns {HTMLElement | null} nothing where the browser has no clipboard, as without TLS */
export function copyButton(text, label = "Copy") {
  const onclick = async ({ currentTarget: button }) => {
    fill(button, icon(await navigator.clipboard.writeText(text).then(() => "check", () => "alert")));
    setTimeout(() => fill(button, icon("copy")), 1500);
  };
  return navigator.clipboard ? h("button.quiet.small", { type: "button", "aria-label": label, title: label, onclick }, icon("copy")) : null;
}

/** @param {string} iconName @param {Child} title @param {Child} [text] @param {...Child} actions @returns {HTMLElement} */
export function emptyState(iconName, title, text, ...actions) {
  return h("div.state", h("span.state-icon", icon(iconName)), h("h3", title), text && h("p.muted", text), actions);
}

/** Grey lines, which appear only if the wait is noticeable. @param {number} [lines] @returns {HTMLElement} */
export function loadingState(lines = 4) {
  return h("div.loading", { role: "status", "aria-label": "Loading" }, Array.from({ length: lines }, () => h("span")));
}

/** @param {Error} error @param {() => void} [retry] @returns {HTMLElement} */
export function errorState(error, retry) {
  const button = (label) => retry && h("button", { onclick: () => retry() }, label);
  if (error.needsLogin) return emptyState("lock", "Log in to see this", "This cluster has authentication enabled.", button("Log in"));
  if (error.code === Code.permissionDenied) return emptyState("lock", "Not permitted", explain(error));
  if (error.isOfLearner) return emptyState("cluster", "Not on a learner", explain(error), button("Try again"));
  return h("div.failure", { role: "alert" }, emptyState("alert", "This could not be loaded", explain(error), button("Try again")));
}

/** An error as sentences for the user. @param {Error} error @returns {Child} */
export function explain(error) {
  if (error.needsLogin) return "This needs a login.";
  if (error.isOfLearner) return "A learner does not serve this. Open the console of a voting member.";
  const user = userName() ? `The user ${escapeBytes(userName())}` : "This user";
  const advice = {
    "permission denied": `${user} has no role that allows this.`,
    "no leader": freshness.doubt === "cutOff" ? "This member is cut off: use another member's console." : "The cluster page says what to do.",
    "request timed out": "A change may still take effect: check before you retry it.",
    "mvcc: database space exceeded": "Make room on the page Space and load. A compaction discards the history, so save a snapshot first.",
  }[error.message];
  const sentence = error.message.replace(/^[a-z](?=[a-z]* )/, (first) => first.toUpperCase()).replace(/[^.?]$/, "$&.");
  return visible(advice ? `${sentence} ${advice}` : sentence, { multiline: true, bytesMax: 2000 });
}
