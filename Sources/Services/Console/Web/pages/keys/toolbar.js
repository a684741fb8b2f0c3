// Above the tree: the path, the search field, and whether the page is live.

import { dialog } from "../../lib/dialog.js";
import { h, patch } from "../../lib/dom.js";
import { freshness } from "../../lib/freshness.js";
import { icon } from "../../lib/icons.js";
import { href } from "../../lib/router.js";
import { session } from "../../lib/session.js";
import { escapeBytes, unescapeBytes } from "../../lib/visible.js";
import { field } from "../../lib/widgets.js";
import { pathLinks } from "./prefix.js";

const SEPARATOR_BYTES_MAX = 64;

export class Toolbar {
  #head = h("header.page-header");
  #path = h("div.row.path-bar");
  #query = "";
  input = h("input", { type: "search", "aria-label": "Search", spellcheck: "false", oninput: () => this.input.value || this.#search() });
  searchForm = h("form.search-field", { role: "search", onsubmit: (event) => this.#search(event) }, icon("search"), this.input, h("kbd", "/"));
  elements = [this.#head, this.#path];

  /** @param {import("./place.js").Place} place @param {() => void} onRefresh */
  constructor(place, onRefresh) {
    Object.assign(this, { place, onRefresh });
  }

  /** @param {import("./live.js").Live} live */
  draw(live) {
    const { place } = this;
    const { isV2 } = place.store;
    const api = (title, name) => h("a", { href: href("keys", { api: name }), "aria-current": isV2 === Boolean(name) && "true" }, title);
    patch(this.#head,
      h("h1", "Keys"), session.about.has_v2 && h("nav.segments", { "aria-label": "API" }, api("v3", null), api("v2", "v2")), h("span.grow"),
      place.mayCreate && h("a.button.primary", { href: place.keyHref(null, { new: 1 }) }, icon("plus"), "New key"));
    const [tone, label, reason] = live.mode === "off" ? [] : freshness.doubt ? ["bad", "Possibly old"] : live.tree.root.error ? []
      : freshness.isLate ? ["warn", "Not confirmed", "The server last confirmed this data more than four seconds ago."] : {
        starting: ["neutral", "Connecting"],
        watching: live.isBehind ? ["warn", "List delayed", "A large folder is counted less often. Values are up to date."] : ["good", "Live"],
        polling: ["neutral", "Polling", live.reason],
      }[live.mode];
    patch(this.#path,
      pathLinks(place.prefix, place.separator, (prefix) => place.folderHref(prefix)),
      h("button.quiet.small", { "data-key": "go", onclick: () => this.askForPrefix() }, "Go to…"), h("span.grow"),
      label && h("span.row.muted.live", { title: reason }, h("span.dot", { class: tone }), label),
      label && h("button.quiet.small", { "aria-label": "Refresh", title: "Refresh", onclick: this.onRefresh }, icon("refresh")));
    this.searchForm.hidden = isV2;
    this.input.placeholder = place.prefix.length ? "Search under this prefix" : "Search all keys and values";
    const query = place.query ? escapeBytes(place.query.text) : "";
    if (query !== this.#query) this.input.value = this.#query = query;
  }

  /** @param {SubmitEvent} [event] */
  #search(event) {
    event?.preventDefault();
    location.assign(this.place.href({ q: this.input.value ? unescapeBytes(this.input.value) : null }));
  }

  async askForPrefix() {
    const { place } = this;
    const input = (name, bytes) => h("input.mono", { name, value: escapeBytes(bytes), spellcheck: "false", autocomplete: "off" });
    const hint = place.store.isV2 ? "A directory or a key." : "Any key prefix. In a large folder, add the first letters of a name.";
    const onSubmit = async (values) => {
      const separator = unescapeBytes(values.separator ?? "");
      if (separator.length > SEPARATOR_BYTES_MAX) throw new Error(`The separator has ${separator.length} bytes; at most 64 are possible.`);
      const prefix = place.normalized(unescapeBytes(values.prefix));
      return place.keyHref(null, { q: null, prefix, separator: separator.length && values.separator !== "/" ? separator : null });
    };
    const body = [
      field("Prefix", input("prefix", place.prefix), hint),
      !place.store.isV2 && field("Separator", input("separator", place.separator), "The separator that divides keys into folders, such as / or :"),
    ];
    const address = await dialog({ title: "Go to a prefix", body, action: "Go", onSubmit, signal: place.page.signal });
    if (address) location.assign(address);
  }
}
