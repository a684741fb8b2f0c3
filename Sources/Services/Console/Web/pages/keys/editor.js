// Edits a value as text or hex, and saves it unless somebody else was first. Then it shows their change, and keeps the edit.

import { concat, equal } from "../../lib/bytes.js";
import { toastError } from "../../lib/dialog.js";
import { fill, h, ignoreRepeat, patch } from "../../lib/dom.js";
import { count, hexID, size } from "../../lib/format.js";
import { icon } from "../../lib/icons.js";
import { escapeBytes, unescapeBytes } from "../../lib/visible.js";
import { explain, field, notice } from "../../lib/widgets.js";
import { NO_BYTES } from "./prefix.js";
import { compareAndSwap } from "./store.js";
import { fromHex, toHex } from "./values/hex.js";
import { formatJSON, jsonError, parseJSON } from "./values/json.js";
import { diffListing } from "./values/listing.js";
import { isSecret, readValue } from "./values/readings.js";
import { asText, fromEditable, toEditable } from "./values/text.js";

/** @typedef {import("./store.js").Entry} Entry */

/** A text area takes seconds to lay out the digits of a megabyte, so they are edited in parts. */
const HEX_PART_BYTES = 64 << 10;
/** Far more than a member accepts by default. */
const FILE_BYTES_MAX = 10 << 20;

export class Editor {
  /** The bytes before and after the part that the text area has as hex. */
  #around = [NO_BYTES, NO_BYTES];
  /** The text with which the text area was last filled; null while it has hex. @type {string | null} */
  #source = null;
  #isSaving = false;
  /** The text before and after Format. @type {{before: string, after: string} | null} */
  #formatting = null;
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
   * @param {() => void} [options.onConflict] somebody else's change is shown
   * @param {AbortSignal} options.signal
   */
  constructor({ place, entry, key, onClose, onConflict, signal }) {
    Object.assign(this, { place, store: place.store, entry, key, onClose, onConflict, signal, base: entry, original: entry?.value ?? NO_BYTES });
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
    if (this.#source !== null) return fromEditable(this.#area.value, this.#source);
    return concat(this.#around[0], fromHex(this.#area.value), this.#around[1]);
  }

  #key() {
    return this.name ? this.place.normalized(unescapeBytes(this.name.value)) : this.key;
  }

  #isContested() {
    return this.#contested !== null && equal(this.#contested, this.#key());
  }

  /** @param {Uint8Array} value @param {boolean} [asHex] @param {number} [start] of the part, for hex */
  #setValue(value, asHex = false, start = 0) {
    this.#source = asHex ? null : asText(value);
    const end = start + HEX_PART_BYTES;
    this.#around = [value.subarray(0, start), value.subarray(end)];
    this.#area.value = this.#source === null ? toHex(value.subarray(start, end)) : toEditable(this.#source);
    this.#drawBars();
  }

  #drawBars() {
    const isHex = this.#source === null;
    const mode = (title, asHex) =>
      h("button", { type: "button", "aria-pressed": String(isHex === asHex), onclick: () => this.#switch(asHex) }, title);
    const isBroken = !isHex && this.wasJSON && jsonError(this.#area.value);
    const { lease, ttl } = this.base ?? {};
    patch(this.#tools,
      h("div.segments", { role: "group", "aria-label": "Edit as" }, mode("Text", false), mode("Hex", true)),
      h("span.grow.clip.toned.warn", { title: isBroken }, isBroken && "This is no longer valid JSON."),
      isHex && this.#partButtons(),
      this.#isJustFormatted() && h("button.small", { type: "button", "data-key": "unformat", onclick: () => this.#unformat() }, "Undo"),
      !isHex && this.wasJSON && h("button.small", { type: "button", disabled: Boolean(isBroken), onclick: () => this.#format() }, "Format"),
      h("button.small", { type: "button", "data-key": "file", onclick: () => this.#chooseFile() }, "From a file…"));
    patch(this.#foot,
      this.name?.value && !this.place.mayWrite(this.#key()) && h("span.toned.warn", "You may not write this key."),
      h("span.grow.muted.clip", lease ? ["Keeps the lease ", h("code", hexID(lease, 16))] : ttl && "Keeps the time to live"),
      h("button", { type: "button", onclick: () => this.onClose(null) }, "Cancel"),
      h("button.primary",
        { title: !this.#isContested() && "Ctrl+Enter", "aria-busy": String(this.#isSaving), onclick: ignoreRepeat, onkeydown: ignoreRepeat },
        this.#isContested() ? (this.base ? "Save over their change" : "Create it again") : this.entry ? "Save" : "Create"));
  }

  #partButtons() {
    const [before, after] = this.#around;
    if (before.length + after.length === 0) return null;
    const button = (name, label, rest, start) => {
      const onclick = () => this.#switch(true, start);
      return h("button.quiet.small", { type: "button", "aria-label": label, "data-key": name, disabled: rest.length === 0, onclick }, icon(name));
    };
    return [
      button("left", "Previous part", before, () => Math.max(0, before.length - HEX_PART_BYTES)),
      h("small.muted", `Part from byte ${count(before.length)}`),
      button("right", "Next part", after, (value) => value.length - after.length),
    ];
  }

  /** @param {boolean} asHex @param {(value: Uint8Array) => number} [start] of the part */
  #switch(asHex, start = () => 0) {
    try {
      const value = this.#value();
      if (!asHex && asText(value) === null) throw new Error("These bytes are not plain text, so they can only be edited as hex.");
      this.#setValue(value, asHex, start(value));
    } catch (error) {
      toastError(error);
    }
  }

  #format() {
    const before = this.#area.value;
    const tree = parseJSON(before);
    const after = tree && formatJSON(tree) + before.slice(before.trimEnd().length).replace(/[^\n]/g, "");
    if (!tree || after === before || this.#isSaving) return;
    this.#formatting = { before, after };
    this.#area.value = after;
    this.#drawBars();
  }

  /** The browser's own undo knows nothing of a text that a script has set. @returns {boolean} */
  #isJustFormatted() {
    return this.#formatting?.after === this.#area.value;
  }

  #unformat() {
    if (this.#isSaving) return;
    this.#area.value = this.#formatting.before;
    this.#formatting = null;
    this.#area.focus();
    this.#drawBars();
  }

  #chooseFile() {
    const load = async ([file]) => {
      if (file.size > FILE_BYTES_MAX) throw new Error(`The file is ${size(file.size)}. The console accepts at most ${size(FILE_BYTES_MAX)}.`);
      this.#setValue(new Uint8Array(await file.arrayBuffer()));
    };
    h("input", { type: "file", onchange: ({ target }) => load(target.files).catch(toastError) }).click();
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const isShortcut = (event.ctrlKey || event.metaKey) && ["Enter", "s"].includes(event.key);
    // Keys are pressed twice out of habit, so only the button saves over somebody's change.
    if (this.#isContested() && (isShortcut || (event.key === "Enter" && event.target === this.name))) this.#foot.lastChild.focus();
    else if (isShortcut) this.element.requestSubmit();
    else if ((event.ctrlKey || event.metaKey) && event.key === "z" && event.target !== this.name && this.#isJustFormatted()) this.#unformat();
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
      this.onConflict?.();
    } catch (error) {
      fill(this.#problem, notice("bad", explain(error)));
    }
    this.#setSaving(false);
  }

  /** @param {boolean} isSaving */
  #setSaving(isSaving) {
    this.#isSaving = this.#area.readOnly = isSaving;
    this.#drawBars();
  }

  /** @param {Uint8Array} key @param {Entry | null} base @param {Entry | null} current @param {Uint8Array} value */
  async #conflict(key, base, current, value) {
    if (!current) {
      const expiry = base?.lease || base?.ttl ? " If you create it again, it will never expire." : "";
      return notice("warn", h("strong", "Somebody has deleted this key, or it has expired. "), `Nothing was saved, and your edit is below.${expiry}`);
    }
    // Whoever edits a secret has asked to see it.
    const showsSecrets = await isSecret(key, this.original, this.signal);
    const read = (bytes) => readValue(key, bytes, { showsSecrets, signal: this.signal });
    const [before, theirs, yours] = await Promise.all([base?.value ?? NO_BYTES, current.value, value].map(read));
    const what = base ? "Somebody else has changed this key. " : "This key exists already. ";
    const when = `${this.store.isV2 ? "index" : "revision"} ${count(current.revision)}`;
    return [
      notice("warn", h("strong", what), `It was written at ${when}. Nothing was saved, and your edit is below.`),
      base && h("details", { open: true }, h("summary", "What they changed"), diffListing(before, theirs, 1)),
      h("details", { open: !base }, h("summary", "What saving over it would change"), diffListing(theirs, yours, 1)),
    ];
  }
}
