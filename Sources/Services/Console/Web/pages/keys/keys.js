// The keys page: the tree or a search on the left, a key or its prefix on the right. It replaces only the parts whose address has changed.

import { equal } from "../../lib/bytes.js";
import { toast, toastError } from "../../lib/dialog.js";
import { fill, h } from "../../lib/dom.js";
import { freshness } from "../../lib/freshness.js";
import { canWrite, session } from "../../lib/session.js";
import { shortcut } from "../../lib/shortcuts.js";
import { deleteKey, deletePrefix } from "./deletion.js";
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
  /** The key that the tree was last opened at. */
  #revealed = "";
  /** The key that is to be edited when its panel is shown. @type {Uint8Array | null} */
  #toEdit = null;
  #left = h("div.list-holder");
  #right = h("div.panel-holder");
  #folderPanel = h("section.card.panel", { "aria-label": "Prefix" });

  /** @param {import("../../lib/router.js").Page} page */
  constructor(page) {
    this.page = page;
    this.place = new Place(page);
    this.toolbar = new Toolbar(this.place, () => this.#refreshAll());
    this.treeView = new TreeView(this.place);
    const browser = h("section.card.browser", { "aria-label": "Browser" }, this.toolbar.searchForm, this.#left);
    fill(page.root, this.toolbar.elements, h("div.split", browser, this.#right));
    page.onParams = () => this.follow();
    page.hasUnsavedWork = () => Boolean((this.editor ?? this.panel?.editor)?.isChanged);
    const { signal } = page;
    freshness.events.addEventListener("change", () => this.#draw(), { signal });
    freshness.events.addEventListener("renewed", () => this.#refresh(), { signal });
    session.events.addEventListener("change", () => this.#followRights(), { signal });
    this.#addShortcuts();
  }

  follow() {
    const { store, prefix, separator, order, query, key } = this.place;
    // An open form stays when the rights change, so that nothing typed is lost.
    const isNew = (this.place.mayCreate || Boolean(this.editor)) && this.place.get("new") === "1";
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
    this.#reveal();
    if (this.#toEdit && key && equal(this.#toEdit, key)) this.panel?.edit();
    this.#toEdit = null;
    if (hadFocus && !this.page.root.contains(document.activeElement)) (this.search ?? this.treeView).focus();
  }

  #followRights() {
    if (this.place.get("new") === "1" && !this.editor && this.place.mayCreate) return this.follow();
    this.panel?.redraw();
    this.#draw();
  }

  /** Opens the tree at the selected key, once for each key, and again when the tree comes back after a search. */
  async #reveal() {
    const { tree, place: { key, separator } } = this;
    const wanted = key && !this.search ? String(key) : "";
    if (wanted === this.#revealed) return;
    this.#revealed = wanted;
    const { cursor } = this.treeView;
    // A key that was chosen in the tree is in view.
    if (!wanted || (cursor && equal(cursor.name, key))) return;
    await tree.reveal(foldersOf(key, separator).slice(0, OPENED_FOLDERS_MAX), key);
    if (tree === this.tree && wanted === this.#revealed) this.treeView.revealKey();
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
    const { store } = this.place;
    const check = (keys) => (!keys || keys.some((changed) => this.panel && equal(changed, this.panel.key))) && this.panel?.check();
    const tree = (this.tree = new Tree(store, this.place, signal));
    const live = (this.live = new Live(tree, { draw: () => this.#draw(), check }));
    tree.onChange = () => {
      if (signal.aborted) return;
      this.treeView.draw();
      this.#draw();
    };
    this.treeView.setTree(tree);
    this.#revealed = "";
    await tree.loadMore(tree.root);
    if (!signal.aborted) live.start();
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
    if (this.#folderPanel.isConnected) drawFolderPanel(this.#folderPanel, { place, tree, live, onWrite: () => this.#refresh() });
  }

  #refreshAll() {
    this.search?.repeat();
    this.#refresh();
  }

  #refresh() {
    this.tree.refresh(true);
    this.panel?.check();
  }

  /** For a shortcut: the cursor's row while the list has the focus, else the open key. @returns {import("./store.js").Child | null} */
  #subject() {
    const { cursor } = this.search ?? this.treeView;
    return cursor !== undefined ? cursor : this.place.key && { name: this.place.key, isFolder: false };
  }

  /** @param {(key: Uint8Array) => void} act @returns {() => void} */
  #withKey(act) {
    return () => {
      const subject = this.#subject();
      if (subject && !subject.isFolder) act(subject.name);
    };
  }

  /** @param {Uint8Array} key */
  #edit(key) {
    if (this.panel && equal(key, this.panel.key)) return this.panel.edit();
    if (!this.place.mayWrite(key)) return;
    this.#toEdit = key;
    location.assign(this.place.keyHref(key));
  }

  /** @returns {Promise<void>} */
  async #delete() {
    const { place, place: { store, separator }, tree: { signal } } = this;
    const { name, isFolder } = this.#subject() ?? {};
    if (!name || !(isFolder ? place.mayWritePrefix(name) : place.mayWrite(name))) return;
    if (isFolder) return deletePrefix({ store, prefix: name, separator }, () => this.#refresh(), signal);
    if (this.panel && equal(name, this.panel.key)) return this.panel.delete();
    const entry = await store.read(name, { signal });
    if (!entry) throw new Error("This key is gone already.");
    if (await deleteKey(store, entry, signal)) this.#refresh();
  }

  #addShortcuts() {
    const { place } = this;
    const add = (keys, description, run) => shortcut(keys, description, run, this.page.signal);
    add("/", "Search", () => this.toolbar.input.select());
    add("p", "Go to a prefix", () => this.toolbar.askForPrefix());
    add("b", "Browse the list", () => (this.search ?? this.treeView).focus());
    add("↑ ↓ ← →", "Move in the list, close and open a folder", null);
    add("Backspace", "Go up one level", () => location.assign(place.folderHref(parentOf(place.prefix, place.separator))));
    add("h", "History of the key", this.#withKey((key) => location.assign(place.keyHref(key, { tab: "history" }))));
    add("r", "Refresh", () => this.#refreshAll());
    if (!canWrite()) return;
    add("n", "New key", () => place.mayCreate && location.assign(place.keyHref(null, { new: 1 })));
    add("e", "Edit the key", this.#withKey((key) => this.#edit(key)));
    add("Ctrl+Enter", "Save", null);
    add("Delete", "Delete the row under the cursor", () => this.#delete().catch(toastError));
  }
}
