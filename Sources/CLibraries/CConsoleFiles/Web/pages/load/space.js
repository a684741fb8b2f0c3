// Which prefixes take the space: a treemap and a table. Summing visits every key, so it is done once, and again only on request.

import { isAbort } from "../../lib/api.js";
import { startsWith } from "../../lib/bytes.js";
import { fill, h } from "../../lib/dom.js";
import { count, percent, plural, size } from "../../lib/format.js";
import { icon } from "../../lib/icons.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { badge, card, emptyState, errorState, loadingState, meter, table } from "../../lib/widgets.js";
import { pathLinks, shortName } from "../keys/prefix.js";
import { storeV3 } from "../keys/store-v3.js";
import { Treemap } from "./treemap.js";

/** @typedef {import("./load.js").View} View */
/** @typedef {import("../keys/store.js").Listing} Listing */

const CHILDREN_MAX = 50;
const GRANDCHILDREN_MAX = 300;
/** The largest children have colours of their own. All further ones share the last. */
const LAST_COLOUR = 6;

/** @param {View} view */
export function showSpace(view) {
  const { root, params, prefix, separator, address, signal } = view;
  const measure = params.get("by") === "keys" ? "keys" : "size";
  const link = (title, name) => h("a", { href: address({ by: name === "keys" ? name : null }), "aria-current": measure === name && "true" }, title);
  const body = h("div.load-view", h("div.card", loadingState(8)));
  fill(root,
    h("div.row.path-bar",
      pathLinks(prefix, separator, (step) => address({ prefix: step.length ? step : null })), h("span.grow"),
      h("nav.segments", { "aria-label": "Measure" }, link("Size", "size"), link("Keys", "keys")),
      h("button.quiet.small", { "aria-label": "Refresh", title: "Refresh", onclick: load }, icon("refresh"))),
    body);
  load();

  async function load() {
    const list = (limit, depth) => storeV3.list(prefix, { separator, order: measure, limit, depth }, signal);
    try {
      const listing = await list(CHILDREN_MAX, 1);
      if (listing.children.length === 0) return fill(body, h("div.card", emptyState("load", "No keys here", "Keys appear here by their size.")));
      const treemap = new Treemap(signal);
      treemap.setTiles(tiles(view, listing, [], measure));
      const note = [`${size(listing.size)} in ${plural(listing.keys, "key")} at revision ${count(listing.revision)}, without their history`];
      const actions = listing.isPartial && badge("warn", "Only what you may read");
      fill(body, card({ title: "Space by prefix", note, actions }, treemap.element), h("div.card", shares(view, listing, measure)));
      if (!listing.children.some((child) => child.isFolder)) return;
      treemap.setTiles(tiles(view, listing, (await list(GRANDCHILDREN_MAX, 2)).children, measure));
    } catch (error) {
      if (!isAbort(error)) fill(body, h("div.card", errorState(error, load)));
    }
  }
}

/** A folder leads further into the treemap, and a key to its value. @param {View} view */
function target({ address, keysAddress }, { name, isFolder }) {
  return isFolder ? address({ prefix: name }) : keysAddress(name, false);
}

/** @param {Listing} listing @returns {{count: number, keys: bigint, size: bigint}} the children that are not listed, together */
function others({ children, ...totals }) {
  const rest = (measure) => children.reduce((left, child) => left - BigInt(child[measure]), BigInt(totals[measure]));
  return { count: Number(totals.count) - children.length, keys: rest("keys"), size: rest("size") };
}

/** @param {View} view @param {Listing} listing @returns {import("./treemap.js").Tile[]} */
function tiles(view, listing, grandchildren, measure) {
  const amount = (child) => (measure === "size" ? size(child.size) : plural(child.keys, "key"));
  const tile = (child, parent) => ({
    weight: Number(child[measure]), label: shortName(child.name, parent, view.separator), amount: amount(child), href: target(view, child),
    title: `${escapeBytes(child.name.subarray(0, 300))}\n${size(child.size)} in ${plural(child.keys, "key")}`,
  });
  const listed = listing.children.map((child, index) => ({
    ...tile(child, view.prefix), colour: Math.min(index, LAST_COLOUR),
    parts: grandchildren.filter(({ name }) => child.isFolder && startsWith(name, child.name)).map((part) => tile(part, child.name)),
  }));
  const rest = others(listing);
  return rest.count > 0 ? [...listed, { weight: Number(rest[measure]), label: `${count(rest.count)} others`, amount: amount(rest) }] : listed;
}

/** @param {View} view @param {Listing} listing @returns {HTMLElement} */
function shares(view, listing, measure) {
  const rest = others(listing);
  const rows = listing.children.map((child, index) => ({ ...child, colour: Math.min(index, LAST_COLOUR) }));
  const share = (row) => Number(row[measure]) / Number(listing[measure]);
  const name = (row) => h("div.row",
    h("span.swatch", { "data-colour": row.colour }),
    row.name ? h("a.mono.clip", { href: target(view, row) }, visible(row.name, { bytesMax: 200 })) : h("span.muted", `${count(row.count)} others`));
  const browse = (row) => row.isFolder && h("a.button.quiet.small", { href: view.keysAddress(row.name, true) }, "Browse");
  return table([
    { title: "Prefix or key", class: "name", cell: name },
    { title: "Share", class: "share", cell: (row) => h("div.row", meter(share(row)), h("span.number", percent(share(row)))) },
    { title: "Size", class: "number", cell: (row) => size(row.size) },
    { title: "Keys", class: "number", cell: (row) => count(row.keys) },
    { title: "Browse", class: "actions", cell: browse },
  ], rest.count > 0 ? [...rows, rest] : rows, () => "");
}
