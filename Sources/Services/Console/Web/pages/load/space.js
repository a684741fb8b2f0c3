// What takes the space: the database against its quota, a treemap and a table. Summing visits every key, so it is repeated only on request.

import { isAbort } from "../../lib/api.js";
import { startsWith } from "../../lib/bytes.js";
import { fill, h } from "../../lib/dom.js";
import { count, percent, plural, size, UNKNOWN } from "../../lib/format.js";
import { freshness } from "../../lib/freshness.js";
import { isSnapshot } from "../../lib/session.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { asOf, badge, card, emptyState, errorState, loadingState, table } from "../../lib/widgets.js";
import { NO_BYTES, pathLinks, shortName } from "../keys/prefix.js";
import { Database } from "./database.js";
import { estimateHistory } from "./rewrites.js";
import { Treemap } from "./treemap.js";
import { loadUsage, others, unattributed } from "./usage.js";

/** @typedef {import("./load.js").View} View */
/** @typedef {import("./usage.js").Usage} Usage */

const CHILDREN_MAX = 50;
const GRANDCHILDREN_MAX = 300;
/** The most that a member takes. No key has so many levels, so each is a child of its own. */
const DEPTH_OF_KEYS = 1000;
const REST = "Other history and overhead";
const MEASURES = { total: "All", live: "Live data", history: "History", keys: "Number of keys" };

/** @param {View} view */
export function showSpace(view) {
  const { root, params, prefix, separator, address, signal } = view;
  const measure = Object.hasOwn(MEASURES, params.get("by")) ? params.get("by") : "total";
  const isByKey = params.get("each") === "key";
  const link = (title, changes, isCurrent) => h("a", { href: address(changes), "aria-current": isCurrent && "true" }, title);
  const body = h("div.load-view", h("div.card", loadingState(8)));
  const database = isSnapshot() ? null : new Database(load, signal);
  fill(root,
    database?.element,
    h("div.row.wrap.path-bar",
      pathLinks(prefix, separator, (step) => address({ prefix: step.length ? step : null })), h("span.grow"),
      h("nav.segments", { "aria-label": "Rows" }, link("By prefix", { each: null }, !isByKey), link("By key", { each: "key" }, isByKey)),
      h("nav.segments", { "aria-label": "Measure" },
        Object.entries(MEASURES).map(([name, title]) => link(title, { by: name === "total" ? null : name }, name === measure)))),
    body);
  freshness.events.addEventListener("renewed", load, { signal });
  load();

  async function load() {
    let rewritten;
    // It fails for a user who may not read all keys, and if a compaction comes between. The history is then unknown.
    const estimate = () => (rewritten ??= isSnapshot() ? null : estimateHistory(NO_BYTES, signal).catch(() => signal.throwIfAborted()));
    const list = (changes) => loadUsage({ prefix, separator, measure, ...changes }, estimate, signal);
    try {
      const usage = await list({ limit: CHILDREN_MAX, depth: isByKey ? DEPTH_OF_KEYS : 1 });
      const rest = prefix.length === 0 && ["total", "history"].includes(measure) ? unattributed(usage) : 0;
      const hasFolders = usage.children.some((child) => child.isFolder);
      const treemap = new Treemap(signal);
      treemap.setTiles(tiles(view, usage, [], measure, rest), !hasFolders);
      const actions = [usage.isPartial && badge("warn", "Only what you may read"), !isSnapshot() && asOf(usage, load)];
      const head = { title: isByKey ? "Space by key" : "Space by prefix", note: summary(usage), actions };
      if (usage.children.length === 0) fill(body, card(head, nothing(usage, measure)));
      else fill(body, card(head, treemap.element, shares(view, usage, measure, rest), usage.isEstimate && estimateNote()));
      database?.setUsage(prefix.length === 0 ? usage : await list({ prefix: NO_BYTES, limit: 0 }));
      if (hasFolders) treemap.setTiles(tiles(view, usage, (await list({ limit: GRANDCHILDREN_MAX, depth: 2 })).children, measure, rest), true);
    } catch (error) {
      if (isAbort(error)) return;
      fill(body, h("div.card", errorState(error, load)));
      // Who may read no key may still have the right to compact.
      if (!error.needsLogin) database?.setUsage(null);
    }
  }
}

/** @param {import("./usage.js").Amounts & {hasHistory: boolean, isEstimate: boolean}} usage @returns {string} */
function summary({ keys, live, history, hasHistory, isEstimate }) {
  const past = hasHistory ? `and ${isEstimate ? "an estimated " : ""}${size(history)} of history` : "without their history";
  return `${size(live)} in ${plural(keys, "key")}, ${past}`;
}

/** @returns {HTMLElement} */
function estimateNote() {
  return h("footer.muted", "These members do not report history size. It is estimated for the keys that were written most often, and not for deleted keys.");
}

/** @param {Usage} usage @param {string} measure @returns {HTMLElement} */
function nothing({ hasHistory, isEstimate }, measure) {
  if (measure !== "history") return emptyState("load", "No keys here", "Keys appear here by their size.");
  if (hasHistory && !isEstimate) return emptyState("clock", "No history here", "These keys have no old versions.");
  return emptyState("clock", "The history is not known", "Upstream members and snapshot files do not report this size.");
}

/** A folder leads further into the treemap, and a key to its value. @param {View} view */
function target({ address, keysAddress }, { name, isFolder }) {
  return isFolder ? address({ prefix: name }) : keysAddress(name, false);
}

/** @param {View} view @param {Usage} usage @returns {import("./treemap.js").Tile[]} */
function tiles(view, usage, grandchildren, measure, rest) {
  const amount = (child) => (measure === "keys" ? plural(child.keys, "key") : size(child[measure]));
  const historyShare = (child) => ({ total: child.history / child.total, history: 1 })[measure] ?? 0;
  const tile = (child, parent) => ({
    weight: child[measure], label: shortName(child.name, parent, view.separator), amount: amount(child), href: target(view, child),
    title: `${escapeBytes(child.name.subarray(0, 300))}\n${summary({ ...usage, ...child })}`, historyShare: historyShare(child),
  });
  const listed = usage.children.map((child) => ({
    ...tile(child, view.prefix),
    parts: grandchildren.filter(({ name }) => child.isFolder && startsWith(name, child.name)).map((part) => tile(part, child.name)),
  }));
  const more = others(usage);
  return [
    ...[...listed, { weight: rest, label: REST, amount: size(rest), title: REST }].sort((a, b) => b.weight - a.weight),
    { weight: usage.hasMore ? more[measure] : 0, label: "Others", amount: amount(more), historyShare: historyShare(more) },
  ].filter(({ weight }) => weight > 0);
}

/** @param {View} view @param {Usage} usage @returns {HTMLElement} */
function shares(view, usage, measure, rest) {
  const restRow = rest > 0 ? [{ label: REST, live: 0, keys: 0, history: rest, total: rest, isRough: true }] : [];
  const rows = [...usage.children, ...restRow].sort((a, b) => b[measure] - a[measure]);
  const whole = usage[measure] + rest;
  const name = (row) => h("div.row",
    row.name ? h("a.mono.clip", { href: target(view, row) }, visible(row.name, { bytesMax: 200 })) : h("span.muted", row.label ?? "Others"),
    row.name && row.keys === 0 && !row.isRough && badge("neutral", "Deleted"));
  const part = (row, name) => h("span", { "data-part": row.label ? "rest" : name, style: { width: `${(row[name] / whole) * 100}%` } });
  const share = (row) => h("div.row",
    h("span.parts", { "aria-hidden": "true" }, (measure === "total" ? ["live", "history"] : [measure]).map((name) => part(row, name))),
    h("span.number", percent(row[measure] / whole)));
  const number = (title, field, format) => ({ title, class: "number", cell: (row) => (row.isRough && !row[field] ? UNKNOWN : format(row[field])) });
  const browse = (row) => row.isFolder && row.keys > 0 && h("a.button.quiet.small", { href: view.keysAddress(row.name, true) }, "Browse");
  return table([
    { title: "Prefix or key", class: "name", cell: name },
    { title: "Share", class: "share", cell: share },
    number("Live data", "live", size),
    (usage.hasHistory || rest > 0) && number("History", "history", size),
    number("Keys", "keys", count),
    { title: "Browse", class: "actions", cell: browse },
  ].filter(Boolean), usage.hasMore && others(usage)[measure] > 0 ? [...rows, others(usage)] : rows, () => "");
}
