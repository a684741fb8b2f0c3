// The selected key: its facts, and its value, its history or the editor.

import { isAbort } from "../../lib/api.js";
import { dialog, toast } from "../../lib/dialog.js";
import { fill, h, patch } from "../../lib/dom.js";
import { count, duration, hexID, size } from "../../lib/format.js";
import { freshness, hasChangedSince } from "../../lib/freshness.js";
import { icon } from "../../lib/icons.js";
import { href } from "../../lib/router.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { badge, copyButton, emptyState, errorState, explain, facts, loadingState, notice, tabs } from "../../lib/widgets.js";
import { deleteKey } from "./deletion.js";
import { Editor } from "./editor.js";
import { saveFile } from "./export.js";
import { History } from "./history.js";
import { isUncertain } from "./store.js";
import { hasMatch, valueListing } from "./values/listing.js";
import { readValue } from "./values/readings.js";

const RETRY_MILLISECONDS = 3000;

export class KeyPanel {
  /** Undefined until it is loaded; null if there is no such key. @type {import("./store.js").Entry | null | undefined} */
  entry;
  showsSecrets = false;
  /** @type {Editor | null} */
  editor = null;
  /** Of the entry's value. @type {import("./values/readings.js").Reading | null} */
  #reading = null;
  /** @type {{view: History, controller: AbortController} | null} */
  #history = null;
  #loads = 0;
  #firstLoad;
  #retry = 0;
  /** Why the last attempt to read the key has failed. @type {Error | null} */
  #error = null;
  /** The cluster's revision when the key was last read. */
  #checkedAt = freshness.cluster?.revision;
  #head = h("header.panel-head");
  #bar = h("div.value-bar");
  #value = h("div.value-body");
  #valueView = h("div.value", this.#bar, this.#value);
  #body = h("div.panel-body", loadingState());
  element = h("section.card.panel", { "aria-label": "Key", tabindex: -1 }, this.#head, this.#body);

  /**
   * @param {object} options
   * @param {import("./place.js").Place} options.place
   * @param {import("./live.js").Live} options.live
   * @param {() => void} options.onWrite the user has changed a key
   * @param {AbortSignal} options.signal
   */
  constructor({ place, live, onWrite, signal }) {
    Object.assign(this, { place, live, onWrite, signal, key: place.key, store: place.store });
    this.#drawHead();
    this.#firstLoad = this.#load();
    // The watch may be dead without a sign.
    const onPulse = () => {
      if (hasChangedSince(this.#checkedAt ?? 0) && !this.store.isV2 && !this.#error && live.mode === "watching") this.check();
      this.#drawHead();
    };
    freshness.events.addEventListener("change", onPulse, { signal });
  }

  /** @param {Uint8Array} value @returns {Promise<import("./values/readings.js").Reading>} */
  read(value) {
    return readValue(this.key, value, this);
  }

  /** Loads the value again only if the key has changed. A failure leaves what is shown; the watch tells a change once, so it is tried again. */
  async check() {
    await this.#firstLoad;
    this.#checkedAt = freshness.cluster?.revision;
    if (this.entry === undefined) return this.#error && isUncertain(this.#error) ? this.#load() : undefined;
    try {
      const now = await this.store.read(this.key, { keysOnly: true, signal: this.signal });
      this.#error = null;
      if (now?.revision !== this.entry?.revision) await this.#load();
    } catch (error) {
      if (isAbort(error)) return;
      this.#error = error;
      clearTimeout(this.#retry);
      if (isUncertain(error)) this.#retry = setTimeout(() => document.hidden || this.check(), RETRY_MILLISECONDS);
    }
    this.#drawHead();
  }

  /** The user's rights have changed. */
  redraw() {
    if (this.entry && !this.#showsHistory()) this.#drawHead();
    else this.#draw();
  }

  /** The address has changed, with the user's consent if an edit is lost by that. */
  follow() {
    this.editor = null;
    this.#draw();
  }

  async #load() {
    const load = ++this.#loads;
    try {
      const entry = await this.store.read(this.key, { signal: this.signal });
      const reading = entry && (await this.read(entry.value));
      if (load !== this.#loads) return;
      [this.entry, this.#reading, this.#error] = [entry, reading, null];
      this.#draw();
    } catch (error) {
      this.#error = error;
      if (!isAbort(error) && !this.editor) this.#setBody(errorState(error, () => this.#load()));
    }
  }

  #draw() {
    this.#drawHead();
    if (this.entry === undefined) return;
    if (this.editor) return this.#setBody(this.editor.element);
    if (this.#showsHistory()) {
      const controller = new AbortController();
      this.#history ??= { controller, view: new History(this, AbortSignal.any([this.signal, controller.signal])) };
      this.#history.view.update();
      return this.#setBody(this.#history.view.element);
    }
    this.#history?.controller.abort();
    this.#history = null;
    this.#setBody(this.entry ? this.#drawValue() : this.#missing());
  }

  /** @param {HTMLElement} element */
  #setBody(element) {
    if (element.parentNode === this.#body) return;
    const hadFocus = this.#body.contains(document.activeElement);
    fill(this.#body, element);
    if (hadFocus) this.element.focus();
  }

  #showsHistory() {
    return this.place.get("tab") === "history" && !this.store.isV2;
  }

  #drawHead() {
    const { entry, editor, key, place } = this;
    const mayChange = place.mayWrite(key) && entry && !editor;
    patch(this.#head,
      h("div.panel-title",
        h("h2.mono", visible(key)), copyButton(escapeBytes(key), "Copy the key"),
        entry !== undefined && (freshness.doubt || this.#error) && badge("warn", "Possibly old"), h("span.grow"),
        mayChange && h("button", { "data-key": "edit", onclick: () => this.edit() }, icon("edit"), "Edit"),
        mayChange && h("button.danger", { "aria-label": "Delete the key", title: "Delete the key", onclick: () => this.delete() }, icon("trash")),
        h("a.button.quiet", { href: place.keyHref(null), "aria-label": "Close the key", title: "Close" }, icon("close"))),
      entry && !editor && this.#facts(entry),
      entry && this.#error && !freshness.doubt && notice("warn", "It could not be read again. ", explain(this.#error)),
      editor && editor.base?.revision !== entry?.revision && entry?.revision !== editor.entry.revision &&
        notice("accent", "The key has changed since you began. Saving will show how."),
      !editor && !this.store.isV2 && tabs("Views of the key", [
        { title: "Value", href: place.keyHref(key), isCurrent: !this.#showsHistory() },
        { title: "History", href: place.keyHref(key, { tab: "history" }), isCurrent: this.#showsHistory() },
      ]));
  }

  /** @param {import("./store.js").Entry} entry */
  #facts({ value, revision, created, version, lease, ttl }) {
    const unit = this.store.isV2 ? "index" : "revision";
    return facts([
      ["Value", size(value.length)],
      [`Changed at ${unit}`, count(revision)],
      ["Created at", count(created)],
      Boolean(version) && ["Version", count(version)],
      Boolean(lease) && ["Lease", h("a.mono", { href: href("leases", { id: hexID(lease, 16) }) }, hexID(lease, 16))],
      Boolean(ttl) && ["Time to live", duration(ttl)],
    ]);
  }

  #drawValue() {
    const reading = this.#reading;
    const { views, object, isMasked, value } = reading;
    const query = this.place.query?.target === "keys" ? null : this.place.query;
    // A search is for the stored bytes, which a view may lay out differently.
    const view = views.find(({ name }) => name === this.place.get("view"))
      ?? views.find((view) => query && hasMatch(reading, view, query)) ?? views[0];
    const link = ({ name, title }) => h("a", { href: this.place.href({ view: name }), "aria-current": name === view.name && "true" }, title);
    patch(this.#bar,
      h("nav.segments", { "aria-label": "Show as" }, views.map(link)),
      h("span.grow.clip", object?.kind && badge("neutral", visible(`${object.api_version} ${object.kind}`.trim(), { bytesMax: 100 }))),
      !isMasked && view.text && copyButton(view.text(), "Copy the value as it is shown"),
      !isMasked && h("button.quiet.small", { "aria-label": "Download the value", title: "Download", onclick: () => download(this.key, value) },
        icon("download")),
      // Last, so that it stays under the pointer when the other buttons appear.
      this.secretButton(reading));
    const scrolled = this.#value.firstChild?.scrollTop ?? 0;
    fill(this.#value, valueListing(reading, view, query));
    this.#value.firstChild.scrollTop = scrolled;
    return this.#valueView;
  }

  #missing() {
    const { place, key } = this;
    return emptyState("key", "There is no such key", "It was deleted, has expired, or was never written.", h("div.row.state-actions",
      !this.store.isV2 && h("a.button", { href: place.keyHref(key, { tab: "history" }) }, icon("clock"), "Look in the history"),
      place.mayWrite(key) && h("a.button", { href: place.href({ new: 1 }) }, icon("plus"), "Create it")));
  }

  /** @param {import("./values/readings.js").Reading} reading @returns {HTMLElement | null} */
  secretButton({ object }) {
    const onclick = () => {
      this.showsSecrets = !this.showsSecrets;
      this.#load();
    };
    return object?.is_secret ? h("button.small", { "data-key": "secret", onclick }, icon("lock"), this.showsSecrets ? "Mask" : "Reveal") : null;
  }

  async edit() {
    await this.#firstLoad;
    if (!this.place.mayWrite(this.key) || !this.entry || this.editor) return;
    if (this.entry.isInexact) return toast("The v2 API replaces bytes that are not UTF-8, so saving could damage this value.", "bad");
    const body = h("p", "The editor shows the secret's data unmasked.");
    if (this.#reading.isMasked && !(await dialog({ title: "Edit a secret?", body, action: "Reveal and edit", signal: this.signal }))) return;
    const onClose = (saved) => {
      if (this.editor === editor) this.editor = null;
      if (!saved) return this.#draw();
      toast("Saved.");
      // The form stays until the new value is there, so that the old one is never shown or edited again.
      this.#load().then(this.onWrite);
    };
    const onConflict = () => this.#load();
    const editor = (this.editor = new Editor({ place: this.place, entry: this.entry, key: this.key, onClose, onConflict, signal: this.signal }));
    this.#draw();
    editor.focus();
  }

  async delete() {
    if (!this.place.mayWrite(this.key) || !this.entry || this.editor) return;
    if (await deleteKey(this.store, this.entry, this.signal)) this.onWrite();
  }
}

/** @param {Uint8Array} key @param {Uint8Array} value */
function download(key, value) {
  saveFile(escapeBytes(key).split("/").at(-1).replace(/[^\w.-]+/g, "_").slice(0, 100) || "value", [value]);
}
