// The keys page: the tree or a search on the left, a key or its prefix on the right. It replaces only the parts whose address has changed.

import { equal } from "../../lib/bytes.js";
import { toast, toastError } from "../../lib/dialog.js";
import { fill, h } from "../../lib/dom.js";
import { canWrite } from "../../lib/session.js";
import { shortcut } from "../../lib/shortcuts.js";
import { deletePrefix } from "./deletion.js";
import { Editor } from "./editor.js";
import { drawFolderPanel } from "./folder-panel.js";
import { KeyPanel } from "./key-panel.js";
import { Live } from "./live.js";
import { Place } from "./place.js";
import { foldersOf, parentOf } from "./prefix.js";
import { Search } from "./search.js";
import { Toolbar } from "./toolbar.js";
import { TreeView } from "./tree-view.js";
import { Tree } from "./tree.js";

/** So many folders on the way to a bookmarked key are opened. */
const OPENED_FOLDERS_MAX = 16;

/** @param {import("../../lib/router.js").Page} page */
export function show(page) {
  new KeysPage(page).follow();
}

class KeysPage {
  /** @type {Map<string, {identity: string, controller: AbortController}>} */
  #parts = new Map();
  /** @type {Search | null} */
  search = null;
  /** @type {KeyPanel | null} */
  panel = null;
  /** Of a new key. @type {Editor | null} */
  editor = null;
  #left = h("div.list-holder");
  #right = h("div.panel-holder");
  #folderPanel = h("section.card.panel", { "aria-label": "Prefix" });

  /** @param {import("../../lib/router.js").Page} page */
  constructor(page) {
    this.page = page;
    this.place = new Place(page);
    this.toolbar = new Toolbar(this.place, () => this.#refresh());
    this.treeView = new TreeView(this.place);
    const browser = h("section.card.browser", { "aria-label": "Browser" }, this.toolbar.searchForm, this.#left);
    fill(page.root, this.toolbar.elements, h("div.split", browser, this.#right));
    page.onParams = () => this.follow();
    page.hasUnsavedWork = () => Boolean((this.editor ?? this.panel?.editor)?.isChanged);
    this.#addShortcuts();
  }

  follow() {
    const { store, prefix, separator, order, query, key } = this.place;
    const isNew = canWrite() && this.place.get("new") === "1";
    const hadFocus = this.page.root.contains(document.activeElement);
    const treeIdentity = [store.isV2, prefix, separator, order].join("|");
    this.#renew("tree", treeIdentity, (signal) => this.#startTree(signal));
    this.#renew("left", query ? [treeIdentity, ...Object.values(query)].join("|") : "", (signal) => {
      this.search = query && new Search(this.place, signal);
      fill(this.#left, (this.search ?? this.treeView).element);
    });
    const isKept = !this.#renew("right", [treeIdentity, key, isNew && location.hash].join("|"), (signal) => this.#startPanel(isNew, signal));
    if (isKept) this.panel?.follow();
    (this.search ?? this.treeView).draw();
    this.#draw();
    if (hadFocus && !this.page.root.contains(document.activeElement)) (this.search ?? this.treeView).focus();
  }

  /**
   * Ends a part and starts it anew, unless its identity is the same.
   * @param {string} name
   * @param {string} identity
   * @param {Function} start
   * @returns {boolean} whether it did
   */
  #renew(name, identity, start) {
    if (this.#parts.get(name)?.identity === identity) return false;
    this.#parts.get(name)?.controller.abort();
    const controller = new AbortController();
    this.#parts.set(name, { identity, controller });
    start(AbortSignal.any([this.page.signal, controller.signal]));
    return true;
  }

  /** @param {AbortSignal} signal */
  async #startTree(signal) {
    const { store, key, separator } = this.place;
    const check = (keys) => (!keys || keys.some((changed) => this.panel && equal(changed, this.panel.key))) && this.panel?.check();
    const tree = (this.tree = new Tree(store, this.place, signal));
    const live = (this.live = new Live(tree, { draw: () => this.#draw(), check }));
    tree.onChange = () => {
      if (signal.aborted) return;
      this.treeView.draw();
      this.#draw();
    };
    this.treeView.setTree(tree);
    await tree.start(key ? foldersOf(key, separator).slice(0, OPENED_FOLDERS_MAX) : []);
    if (signal.aborted) return;
    this.treeView.revealKey();
    live.start();
  }

  /** @param {boolean} isNew @param {AbortSignal} signal */
  #startPanel(isNew, signal) {
    const { place, live } = this;
    const onClose = (saved) => {
      this.editor = null;
      if (saved) toast("Created.");
      if (saved) this.#refresh();
      if (!signal.aborted) location.assign(place.keyHref(saved ?? place.key));
    };
    this.editor = isNew ? new Editor({ place, entry: null, key: place.key ?? place.prefix, onClose, signal }) : null;
    this.panel = !isNew && place.key ? new KeyPanel({ place, live, onWrite: () => this.#refresh(), signal }) : null;
    const form = isNew && h("section.card.panel", { "aria-label": "New key" }, h("header", h("h2", "New key")), this.editor.element);
    fill(this.#right, form || (this.panel?.element ?? this.#folderPanel));
    this.editor?.focus();
  }

  #draw() {
    const { place, tree, live } = this;
    this.toolbar.draw(live);
    const onDelete = () => deletePrefix(place, () => this.#refresh(), tree.signal).catch(toastError);
    if (this.#folderPanel.isConnected) drawFolderPanel(this.#folderPanel, { place, tree, live, onDelete });
  }

  #refresh() {
    this.tree.refresh(true);
    this.panel?.check();
  }

  #addShortcuts() {
    const { place } = this;
    const add = (keys, description, run) => shortcut(keys, description, run, this.page.signal);
    add("/", "Search", () => this.toolbar.input.select());
    add("p", "Go to a prefix", () => this.toolbar.askForPrefix());
    add("b", "Browse the list", () => (this.search ?? this.treeView).focus());
    add("↑ ↓ ← →", "Move in the list, close and open a folder", null);
    add("Backspace", "Go up one level", () => location.assign(place.folderHref(parentOf(place.prefix, place.separator))));
    add("h", "History of the key", () => place.key && location.assign(place.keyHref(place.key, { tab: "history" })));
    add("r", "Refresh", () => this.#refresh());
    if (!canWrite()) return;
    add("n", "New key", () => location.assign(place.keyHref(null, { new: 1 })));
    add("e", "Edit the key", () => this.panel?.edit());
    add("Ctrl+Enter", "Save", null);
    add("Delete", "Delete the key", () => this.panel?.delete());
  }
}
