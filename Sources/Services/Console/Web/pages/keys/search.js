// A search on the server. It comes in parts, so that it can show its progress and be cancelled.

import { isAbort, post } from "../../lib/api.js";
import { equal, fromBase64, toBase64 } from "../../lib/bytes.js";
import { fill, h, patch } from "../../lib/dom.js";
import { count, plural } from "../../lib/format.js";
import { freshness } from "../../lib/freshness.js";
import { isSnapshot } from "../../lib/session.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { asOf, badge, emptyState, errorState, explain, loadingState, meter } from "../../lib/widgets.js";
import { RowList } from "./row-list.js";
import { isCompacted, storeV3 } from "./store-v3.js";
import { isSecret } from "./values/readings.js";

/** The search pauses after so many more matches. */
const MATCHES_AT_ONCE = 500;
/** So much of an excerpt is shown before the match. */
const LEAD_BYTES = 16;
const NO_PROGRESS = { start: undefined, revision: undefined, searched: 0, remaining: 0, isPartial: false, isComplete: false };

export class Search {
  #matches = [];
  #progress = { ...NO_PROGRESS };
  /** When the search began, and the revision that it began with. @type {{at: number, revision: string} | null} */
  #began = null;
  #running = null;
  #error = null;
  /** Whether a match is in a secret; null while that is not known. @type {WeakMap<object, boolean | null>} */
  #secrecy = new WeakMap();
  /** Values are read one after the other, so that they hold up nothing else. */
  #examining = Promise.resolve();
  #head = h("div.search-options");
  #state = h("div.list-state");
  #age = h("div.search-age");
  #foot = h("footer");
  #list = new RowList({ role: "listbox", label: "Matches", rowHeight: 46, identify: (match) => match.key, draw: (match) => this.#row(match) });
  element = h("div.list", this.#head, this.#state, this.#list.element, this.#age, this.#foot);

  /** @param {import("./place.js").Place} place @param {AbortSignal} signal */
  constructor(place, signal) {
    Object.assign(this, { place, signal, query: place.query, prefix: place.prefix });
    freshness.events.addEventListener("renewed", () => this.repeat(), { signal });
    this.#run();
  }

  /** Like that of the tree. @returns {import("./store.js").Child | null | undefined} */
  get cursor() {
    const match = this.#list.activeRow;
    return !this.#list.hasFocus ? undefined : match ? { name: fromBase64(match.key), isFolder: false } : null;
  }

  /** Searches again, at the present revision. */
  repeat() {
    if (this.#running) return;
    [this.#matches, this.#progress, this.#began] = [[], { ...NO_PROGRESS }, null];
    this.#run();
  }

  focus() {
    this.#list.element.focus();
  }

  async #run() {
    const running = (this.#running = new AbortController());
    const wanted = this.#matches.length + MATCHES_AT_ONCE;
    this.#error = null;
    try {
      while (!this.#progress.isComplete && this.#matches.length < wanted) {
        this.draw();
        await this.#nextPart(wanted - this.#matches.length, AbortSignal.any([this.signal, running.signal]));
      }
    } catch (error) {
      if (!isAbort(error)) this.#error = error;
    }
    this.#running = null;
    this.draw();
  }

  /** @param {number} limit @param {AbortSignal} signal */
  async #nextPart(limit, signal) {
    const { text, target, matchesCase } = this.query;
    const { start, revision, searched } = this.#progress;
    const request = { prefix: toBase64(this.prefix), text: toBase64(text), target: target.toUpperCase(), ignore_case: !matchesCase };
    try {
      const answer = await post("v3/usage/search", { ...request, limit, start, revision }, { signal });
      this.#began ??= { at: Date.now(), revision: answer.revision };
      this.#matches = this.#matches.concat(answer.matches ?? []);
      this.#progress = {
        start: answer.next, revision: answer.revision, searched: searched + Number(answer.searched ?? 0), remaining: Number(answer.remaining ?? 0),
        isPartial: answer.partial, isComplete: !answer.next,
      };
    } catch (error) {
      if (!revision || !isCompacted(error)) throw error;
      // The rest is searched at the present revision.
      this.#progress.revision = undefined;
    }
  }

  draw() {
    const { searched, remaining, isPartial, isComplete } = this.#progress;
    const found = plural(this.#matches.length, "match", "matches");
    const onclick = () => (this.#running ? this.#running.abort() : this.#run());
    patch(this.#head, this.#options());
    fill(this.#state, this.#matches.length === 0 && this.#emptyState());
    this.#list.setRows(this.#matches);
    patch(this.#age, this.#began && !this.#running && !isSnapshot() && asOf(this.#began, () => this.repeat()));
    patch(this.#foot,
      h("span.grow", { role: "status" }, this.#error && this.#matches.length ? explain(this.#error)
        : isComplete ? `${found} in ${plural(searched, "key")}` : `${found} in ${count(searched)} of ${plural(searched + remaining, "key")}`),
      isPartial && badge("warn", "Only what you may read"),
      !isComplete && [meter(searched / (searched + remaining)), h("button.small", { onclick }, this.#running ? "Cancel" : "Continue")]);
  }

  #options() {
    const { target, matchesCase } = this.query;
    const link = (name, title) =>
      h("a", { href: this.place.href({ in: name === "both" ? null : name }), "aria-current": target === name && "true" }, title);
    const onchange = (event) => location.assign(this.place.href({ case: event.target.checked ? 1 : null }));
    return [
      h("nav.segments", { "aria-label": "Search in" }, link("both", "Both"), link("keys", "Keys"), link("values", "Values")),
      h("label.row.muted", h("input", { type: "checkbox", checked: matchesCase, onchange }), "Match case"),
    ];
  }

  #emptyState() {
    if (this.#error) return errorState(this.#error, () => this.#run());
    if (this.#running) return loadingState(6);
    if (!this.#progress.isComplete) return emptyState("search", "The search was cancelled", "Nothing was found up to there.");
    const where = { both: "No key or value", keys: "No key", values: "No value" }[this.query.target];
    const scope = this.prefix.length ? " under this prefix" : "";
    return emptyState("search", "Nothing found", [`${where}${scope} has “`, visible(this.query.text), "”."]);
  }

  /** @param {object} match */
  #row(match) {
    const key = fromBase64(match.key);
    const isSelected = Boolean(this.place.key && equal(key, this.place.key));
    if (match.in_value && !this.#secrecy.has(match)) this.#examine(match);
    const secrecy = this.#secrecy.get(match);
    const place = !match.in_value ? "In the key" : secrecy ? "In the value of a secret" : "In the value";
    const excerpt = secrecy === false ? this.#marked(fromBase64(match.excerpt), LEAD_BYTES) : place;
    const title = escapeBytes(key.subarray(0, 300));
    return h("a.match", { role: "option", href: this.place.keyHref(key), "aria-selected": String(isSelected), title },
      h("div.clip.mono", this.#marked(key.subarray(0, 1024), Infinity)),
      h("div.clip.muted", { class: secrecy === false && "mono" }, excerpt));
  }

  /** Only the whole value tells whether its excerpt may be shown. If it cannot be read, the excerpt is not shown. @param {object} match */
  #examine(match) {
    const [key, excerpt, searchedAt, { signal }] = [fromBase64(match.key), fromBase64(match.excerpt), this.#progress.revision, this];
    const read = async (at) => {
      const entry = await storeV3.read(key, { at, signal });
      return entry?.revision === BigInt(match.mod_revision) ? entry.value : null;
    };
    this.#secrecy.set(match, null);
    this.#examining = this.#examining.then(async () => {
      // The revision of the search may be compacted by now, so the present one comes first.
      const value = excerpt.length === Number(match.value_size) ? excerpt : (await read()) ?? (await read(searchedAt));
      if (value) this.#secrecy.set(match, await isSecret(key, value, signal));
      this.#list.draw();
    }).catch(() => {});
  }

  /** Marks the first place at which the text is, and cuts what is more than `lead` bytes before it. @param {Uint8Array} bytes @param {number} lead */
  #marked(bytes, lead) {
    const { text, matchesCase } = this.query;
    const fold = (byte) => (!matchesCase && byte >= 0x41 && byte <= 0x5a ? byte + 0x20 : byte);
    const start = bytes.findIndex((_, index) => text.every((byte, offset) => fold(byte) === fold(bytes[index + offset])));
    if (start < 0) return piece(bytes);
    let from = Math.max(0, start - lead);
    while (from < start && (bytes[from] & 0xc0) === 0x80) from++;
    const end = start + text.length;
    return [from > 0 && "…", piece(bytes.subarray(from, start)), h("mark", piece(bytes.subarray(start, end))), piece(bytes.subarray(end))];
  }
}

/** A space at the end of a piece is not at the end of a name, and needs no mark. @param {Uint8Array} bytes */
function piece(bytes) {
  const start = Math.max(0, bytes.findIndex((byte) => byte !== 0x20));
  const end = bytes.findLastIndex((byte) => byte !== 0x20) + 1;
  return h("span.bytes", " ".repeat(start), visible(bytes.subarray(start, end)), " ".repeat(bytes.length - end));
}
