// Edits a value as text or hex, and saves it unless somebody else was first. Then it shows their change, and keeps the edit.

import { equal } from "../../lib/bytes.js";
import { toastError } from "../../lib/dialog.js";
import { fill, h, patch } from "../../lib/dom.js";
import { count, hexID } from "../../lib/format.js";
import { escapeBytes, unescapeBytes } from "../../lib/visible.js";
import { explain, field, notice } from "../../lib/widgets.js";
import { NO_BYTES } from "./prefix.js";
import { compareAndSwap } from "./store.js";
import { fromHex, toHex } from "./values/hex.js";
import { formatJSON, jsonError, parseJSON } from "./values/json.js";
import { diffListing } from "./values/listing.js";
import { readValue } from "./values/readings.js";
import { asText, fromEditable, toEditable } from "./values/text.js";

/** @typedef {import("./store.js").Entry} Entry */

export class Editor {
  /** The text with which the text area was last filled; null while it has hex. @type {string | null} */
  #source = null;
  #isSaving = false;
  /** The key that somebody else has written or deleted first. @type {Uint8Array | null} */
  #contested = null;
  #area = h("textarea.mono", { "aria-label": "Value", spellcheck: "false", autocapitalize: "off", oninput: () => this.#drawBars() });
  #tools = h("div.value-bar");
  #problem = h("div.stack.editor-problem", { role: "alert" });
  #foot = h("footer");

  /**
   * @param {object} options
   * @param {import("./place.js").Place} options.place
   * @param {Entry | null} options.entry null: a new key, whose name is asked for
   * @param {Uint8Array} options.key
   * @param {(saved: Uint8Array | null) => void} options.onClose gets the key if it was saved
   * @param {AbortSignal} options.signal
   */
  constructor({ place, entry, key, onClose, signal }) {
    Object.assign(this, { place, store: place.store, entry, key, onClose, signal, base: entry, original: entry?.value ?? NO_BYTES });
    this.wasJSON = /^\s*[[{]/.test(asText(this.original)) && !jsonError(asText(this.original));
    this.name = entry ? null : h("input.mono", { required: true, spellcheck: "false", value: escapeBytes(key), oninput: () => this.#drawBars() });
    const onsubmit = (event) => {
      event.preventDefault();
      this.#save();
    };
    this.element = h("form.editor", { onsubmit, onkeydown: (event) => this.#onKey(event) },
      this.name && h("div.editor-name", field("Key", this.name, "Write bytes that are not text as \\xff, and a backslash as \\\\.")),
      this.#problem, this.#tools, this.#area, this.#foot);
    this.#setValue(this.original);
  }

  focus() {
    const input = this.name ?? this.#area;
    input.focus();
    input.setSelectionRange(...Array(2).fill(this.name ? input.value.length : 0));
    input.scrollTop = 0;
  }

  /** @returns {boolean} */
  get isChanged() {
    try {
      return !equal(this.#value(), this.original);
    } catch {
      return true;
    }
  }

  /** @returns {Uint8Array} @throws {SyntaxError} */
  #value() {
    return this.#source === null ? fromHex(this.#area.value) : fromEditable(this.#area.value, this.#source);
  }

  #key() {
    return this.name ? this.place.normalized(unescapeBytes(this.name.value)) : this.key;
  }

  #isContested() {
    return this.#contested !== null && equal(this.#contested, this.#key());
  }

  #setValue(value, asHex = false) {
    this.#source = asHex ? null : asText(value);
    this.#area.value = this.#source === null ? toHex(value) : toEditable(this.#source);
    this.#drawBars();
  }

  #drawBars() {
    const isHex = this.#source === null;
    const mode = (title, asHex) => h("button", { type: "button", "aria-pressed": String(isHex === asHex), onclick: () => this.#switch(asHex) }, title);
    const isBroken = !isHex && this.wasJSON && jsonError(this.#area.value);
    const { lease, ttl } = this.base ?? {};
    patch(this.#tools,
      h("div.segments", { role: "group", "aria-label": "Edit as" }, mode("Text", false), mode("Hex", true)),
      h("span.grow.clip.toned.warn", { title: isBroken }, isBroken && "This is no longer valid JSON."),
      !isHex && this.wasJSON && h("button.small", { type: "button", disabled: Boolean(isBroken), onclick: () => this.#format() }, "Format"),
      h("button.small", { type: "button", "data-key": "file", onclick: () => this.#chooseFile() }, "From a file…"));
    patch(this.#foot,
      h("span.grow.muted.clip", lease ? ["Keeps the lease ", h("code", hexID(lease, 16))] : ttl && "Keeps the time to live"),
      h("button", { type: "button", onclick: () => this.onClose(null) }, "Cancel"),
      h("button.primary", { title: "Ctrl+Enter", "aria-busy": String(this.#isSaving) },
        this.#isContested() ? (this.base ? "Save over their change" : "Create it again") : this.entry ? "Save" : "Create"));
  }

  #switch(asHex) {
    try {
      const value = this.#value();
      if (!asHex && asText(value) === null) throw new Error("These bytes are not plain text, so they can only be edited as hex.");
      this.#setValue(value, asHex);
    } catch (error) {
      toastError(error);
    }
  }

  #format() {
    const tree = parseJSON(this.#area.value);
    if (tree) this.#area.value = formatJSON(tree);
  }

  #chooseFile() {
    const onchange = ({ target }) => target.files[0]?.arrayBuffer().then((data) => this.#setValue(new Uint8Array(data)), toastError);
    h("input", { type: "file", onchange }).click();
  }

  #onKey(event) {
    if ((event.ctrlKey || event.metaKey) && ["Enter", "s"].includes(event.key)) this.element.requestSubmit();
    else if (event.key === "Escape" && !this.isChanged) this.onClose(null);
    else return;
    event.preventDefault();
  }

  async #save() {
    if (this.#isSaving) return;
    if (this.entry && !this.isChanged && !this.#contested) return this.onClose(null);
    this.#setSaving(true);
    try {
      const [key, value] = [this.#key(), this.#value()];
      const base = this.entry || this.#isContested() ? this.base : null;
      const outcome = await compareAndSwap(this.store, key, value, base);
      if (outcome.isDone) return this.onClose(key);
      fill(this.#problem, await this.#conflict(key, base, outcome.current, value));
      // Only now that the user can see their change may the next attempt replace it.
      [this.base, this.#contested] = [outcome.current, key];
    } catch (error) {
      fill(this.#problem, notice("bad", explain(error)));
    }
    this.#setSaving(false);
  }

  #setSaving(isSaving) {
    this.#isSaving = this.#area.readOnly = isSaving;
    this.#drawBars();
  }

  /** @param {Uint8Array} key @param {Entry | null} base @param {Entry | null} current @param {Uint8Array} value */
  async #conflict(key, base, current, value) {
    if (!current) return notice("warn", h("strong", "Somebody has deleted this key, or it has expired. "), "Nothing was saved. Your edit is below.");
    const read = (bytes) => readValue(key, bytes, { showsSecrets: Boolean(this.entry), signal: this.signal });
    const [before, theirs, yours] = await Promise.all([base?.value ?? NO_BYTES, current.value, value].map(read));
    const what = base ? "Somebody else has changed this key. " : "This key exists already. ";
    const when = `${this.store.isV2 ? "index" : "revision"} ${count(current.revision)}`;
    return [
      notice("warn", h("strong", what), `It was written at ${when}. Nothing was saved, and your edit is below.`),
      base && h("details", { open: true }, h("summary", "What they changed"), diffListing(before, theirs)),
      h("details", { open: !base }, h("summary", "What saving over it would change"), diffListing(theirs, yours)),
    ];
  }
}
