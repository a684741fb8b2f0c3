// Draws the tree. A click on a folder goes into it; its arrow opens it in place.

import { equal, toBase64 } from "../../lib/bytes.js";
import { fill, h, patch } from "../../lib/dom.js";
import { count, plural, size } from "../../lib/format.js";
import { icon } from "../../lib/icons.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { badge, emptyState, errorState, explain, loadingState } from "../../lib/widgets.js";
import { parentOf, shortName } from "./prefix.js";
import { RowList } from "./row-list.js";
import { askForV2Login, needsV2Login } from "./store-v2.js";

/** @typedef {import("./tree.js").Row} Row */

export class TreeView {
  /** @type {import("./tree.js").Tree} */
  #tree;
  #head = h("div.columns");
  #state = h("div.list-state");
  #foot = h("footer");
  #list = new RowList({
    role: "tree", label: "Keys", rowHeight: 28,
    identify: ({ parent, child, isStart }) => (child ? `${child.isFolder} ${toBase64(child.name)}` : `end ${isStart} ${toBase64(parent.prefix)}`),
    draw: (row) => (row.child ? this.#childRow(row) : row.isStart ? this.#startRow(row) : this.#endRow(row)),
    onKey: (key, row) => this.#onKey(key, row),
  });
  element = h("div.list", this.#head, this.#state, this.#list.element, this.#foot);

  /** @param {import("./place.js").Place} place */
  constructor(place) {
    this.place = place;
  }

  /** @param {import("./tree.js").Tree} tree */
  setTree(tree) {
    this.#tree = tree;
    this.#list.setRows([]);
    this.#list.moveTo(0);
    this.draw();
  }

  focus() {
    this.#list.element.focus();
  }

  /** The child under the cursor, while the list has the focus. @returns {import("./store.js").Child | null | undefined} null: another kind of row */
  get cursor() {
    return this.#list.hasFocus ? this.#list.activeRow?.child ?? null : undefined;
  }

  /** Scrolls to the selected key, if it is among the loaded rows. */
  revealKey() {
    const index = this.#list.rows.findIndex((row) => this.#isSelected(row));
    if (index < 0) return;
    // The row before it shows that there is one.
    if (!this.#list.hasFocus) this.#list.moveTo(index - 1);
    this.#list.moveTo(index);
  }

  draw() {
    const { root } = this.#tree;
    const { listing } = root;
    const hasRows = listing?.children.length > 0 || Boolean(root.from);
    patch(this.#head, this.#sortLink("name", "Name"), !this.place.store.isV2 && this.#sortLink("keys", "Keys"), this.#sortLink("size", "Size"));
    fill(this.#state, !hasRows && this.#stateOf(root));
    this.#list.setRows(hasRows ? this.#tree.rows() : []);
    const totals = listing && (listing.keys ? `${plural(listing.keys, "key")} · ${size(listing.size)}` : plural(listing.count, "entry", "entries"));
    patch(this.#foot,
      h("span.grow.clip", totals),
      hasRows && root.error && h("span", { title: root.error.message }, badge("bad", "Out of date")),
      listing?.isPartial && badge("warn", "Only what you may read"));
  }

  /** @param {import("./tree.js").Folder} root */
  #stateOf(root) {
    const retry = () => this.#tree.loadMore(root);
    if (root.error && needsV2Login(root.error)) {
      const logIn = h("button", { onclick: async () => (await askForV2Login()) && retry() }, "Log in to v2");
      return emptyState("lock", "The v2 API refuses this", explain(root.error), logIn);
    }
    if (root.error) return errorState(root.error, retry);
    if (!root.listing) return loadingState(8);
    if (root.prefix.length) return emptyState("folder", "No keys here", "No key begins with this prefix.");
    return emptyState("key", "No keys yet", root.listing.isPartial ? "There are none that you may read." : "Keys appear here as they are written.");
  }

  /** @param {string} order @param {string} title */
  #sortLink(order, title) {
    const attributes = { href: this.place.href({ sort: order === "name" ? null : order }), title: `Sort by ${order}` };
    return h("a", { ...attributes, class: `column-${order}`, "aria-current": this.place.order === order && "true" }, title, icon("down"));
  }

  /** @param {Row} row */
  #isSelected({ child }) {
    return Boolean(child && !child.isFolder && this.place.key && equal(child.name, this.place.key));
  }

  /** @param {Row} row */
  #childRow(row) {
    const { parent, child, folder, depth, position } = row;
    const name = shortName(child.name, parent.prefix, this.#tree.separator);
    const toggle = (event) => {
      event.preventDefault();
      this.#tree.toggle(row);
    };
    const attributes = {
      role: "treeitem", href: child.isFolder ? this.place.folderHref(child.name) : this.place.keyHref(child.name), style: { "--depth": depth },
      "aria-level": depth + 1, "aria-posinset": !parent.from && position + 1, "aria-setsize": parent.listing.count,
      "aria-expanded": child.isFolder && String(Boolean(folder)), "aria-selected": String(this.#isSelected(row)),
    };
    return h("a.tree-row", attributes,
      h("span.twisty", { onclick: child.isFolder && toggle }, child.isFolder && icon(folder ? "down" : "right")),
      icon(child.isFolder ? "folder" : "file"),
      h("span.column-name.clip.mono", { title: escapeBytes(child.name.subarray(0, 300)) }, visible(name, { bytesMax: 200 })),
      child.isFolder && child.keys && h("span.column-keys", count(child.keys)),
      h("span.column-size", child.size !== undefined && size(child.size)));
  }

  /** @param {Row} row */
  #startRow({ parent, depth }) {
    const attributes = { role: "treeitem", "aria-level": depth + 1, style: { "--depth": depth }, onclick: () => this.#tree.restart(parent) };
    return h("div.tree-row.earlier", attributes, h("span.twisty"), "Show this folder from its start");
  }

  /** Coming into view loads the next page. @param {Row} row */
  #endRow({ parent, depth }) {
    if (!parent.error && parent.listing) this.#tree.loadMore(parent);
    const attributes = { role: "treeitem", "aria-level": depth + 1, style: { "--depth": depth }, onclick: () => this.#tree.loadMore(parent) };
    const content = parent.error ? h("span.clip.toned.bad", explain(parent.error)) : h("span.muted", "Loading…");
    return h("div.tree-row", attributes, h("span.twisty"), content);
  }

  /** @param {string} key @param {Row} row */
  #onKey(key, row) {
    const index = (matches) => this.#list.rows.findIndex(matches);
    if (key === "ArrowRight") {
      if (row.folder) this.#list.moveTo(index((other) => other.parent === row.folder));
      else if (row.child?.isFolder) this.#tree.toggle(row);
    } else if (key === "ArrowLeft") {
      if (row.folder) this.#tree.toggle(row);
      else if (row.depth > 0) this.#list.moveTo(index((other) => other.folder === row.parent));
      else location.assign(this.place.folderHref(parentOf(this.place.prefix, this.place.separator)));
    } else {
      return false;
    }
    return true;
  }
}
