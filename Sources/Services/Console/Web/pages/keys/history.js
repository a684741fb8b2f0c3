// A key's history: its versions, what each has changed, and the way back to one.

import { isAbort, post } from "../../lib/api.js";
import { equal } from "../../lib/bytes.js";
import { dialog, toast, toastError } from "../../lib/dialog.js";
import { fill, h, patch } from "../../lib/dom.js";
import { count, size } from "../../lib/format.js";
import { isSnapshot } from "../../lib/session.js";
import { badge, emptyState, errorState, explain, loadingState, notice } from "../../lib/widgets.js";
import { NO_BYTES } from "./prefix.js";
import { isCompacted, storeV3 } from "./store-v3.js";
import { compareAndSwap } from "./store.js";
import { diffListing, valueListing } from "./values/listing.js";
import { Versions } from "./versions.js";

/** @typedef {import("./store.js").Entry} Entry */
/** @typedef {import("./versions.js").Version} Version */

const VERSIONS_AT_ONCE = 20;
/** After so long without a deletion the list no longer says that it is looking. One that comes later is still added. */
const SILENCE_MILLISECONDS = 1500;
const COMPARISONS = { previous: "Changes", present: "Against now", value: "Value" };

export class History {
  #limit = VERSIONS_AT_ONCE;
  #found = null;
  /** Of the search for deletions. @type {"unasked" | "running" | "silent" | Error} */
  #search = "unasked";
  #timer = 0;
  #listings = 0;
  /** Stands for what the detail shows, so that it is not drawn again for nothing. */
  #shown = "";
  #list = h("nav.versions", { "aria-label": "Versions" });
  #bar = h("div.value-bar");
  #detail = h("div.value-body", loadingState());
  element = h("div.history", this.#list, h("div.history-detail", this.#bar, this.#detail));

  /** @param {import("./key-panel.js").KeyPanel} panel @param {AbortSignal} signal */
  constructor(panel, signal) {
    Object.assign(this, { panel, signal, place: panel.place, key: panel.key, versions: new Versions(panel.key, signal) });
  }

  /** To be called at first, and when the key or the address has changed. */
  async update() {
    if (!this.panel.entry && this.#search === "unasked" && !isSnapshot()) this.#findDeletions();
    const listing = ++this.#listings;
    try {
      const found = await this.versions.list(this.panel.entry, this.#limit);
      if (listing !== this.#listings) return;
      this.#found = found;
      await this.#draw();
    } catch (error) {
      this.#shown = "";
      if (!isAbort(error)) fill(this.#detail, errorState(error, () => this.update()));
    }
  }

  #findDeletions() {
    const settle = (state) => {
      clearTimeout(this.#timer);
      this.#search = state;
      if (state === "running") this.#timer = setTimeout(() => settle("silent"), SILENCE_MILLISECONDS);
      if (!this.signal.aborted) this.update();
    };
    this.#search = "running";
    const work = (signal) => this.versions.watchDeletions(() => settle("running"), signal).catch((error) => isAbort(error) || settle(error));
    this.panel.live.lend(work, this.signal);
  }

  async #draw() {
    const { versions } = this.#found;
    const revision = this.place.revision ?? versions.find(({ version }) => version)?.revision;
    const selected = versions.find((version) => version.revision === revision) ?? (revision && { revision, version: 1n, readAt: revision });
    const links = versions.map((version) => this.#link(version, version === selected));
    patch(this.#list, h("h3.muted", "Revision"), links, h("div.versions-end", this.#end()));
    const comparison = Object.hasOwn(COMPARISONS, this.place.get("view")) ? this.place.get("view") : "previous";
    const shown = [revision, comparison, this.panel.entry?.revision, this.panel.showsSecrets, !selected && this.#search,
      this.place.mayWrite(this.key)].join();
    if (shown === this.#shown) return;
    this.#shown = shown;
    const [bar, detail] = await this.#describe(selected, comparison);
    if (shown !== this.#shown) return;
    patch(this.#bar, bar);
    fill(this.#detail, detail);
  }

  /** @param {Version} version @param {boolean} isSelected */
  #link({ revision, version }, isSelected) {
    const isPresent = revision === this.panel.entry?.revision;
    const earlier = version ? h("span.muted", version === 1n ? "Created" : `Version ${count(version)}`) : badge("bad", "Deleted");
    const attributes = { href: this.place.href({ revision }), "data-key": revision, "aria-current": isSelected && "true" };
    return h("a", attributes, h("span.grow", h("span.unseen", "Revision "), count(revision), " "), isPresent ? badge("accent", "Now") : earlier);
  }

  #end() {
    const button = (label, act) => {
      const onclick = () => {
        act();
        this.update();
      };
      return h("button.small", { onclick }, label);
    };
    if (this.#found.end === "more") return button("Show older", () => (this.#limit += VERSIONS_AT_ONCE));
    if (this.#found.end === "compacted") return "Older revisions are compacted.";
    if (isSnapshot()) return ["Versions before a deletion are listed by ", h("code", "etcdutl inspect history"), "."];
    if (this.#search === "unasked") return button("Look further back", () => this.#findDeletions());
    if (this.#search === "running") return "Looking for deletions…";
    if (this.#search instanceof Error) return [h("p", explain(this.#search)), button("Try again", () => this.#findDeletions())];
    const { compactedAt } = this.versions;
    return compactedAt ? `Revisions before ${count(compactedAt)} are compacted.` : "Nothing older was found.";
  }

  /**
   * @param {Version | undefined} selected
   * @param {string} comparison
   * @returns {Promise<[bar: import("../../lib/dom.js").Child, detail: HTMLElement]>}
   */
  async #describe(selected, comparison) {
    if (!selected && this.#search === "running") return [null, loadingState()];
    if (!selected) return [null, emptyState("clock", "No earlier value", "None was found. After a compaction, only a backup has it.")];
    const at = `revision ${count(selected.revision)}`;
    if (!selected.version) return [null, emptyState("trash", `Deleted at ${at}`, "Choose the version before it to bring the key back.")];
    const entry = selected.readAt ? await this.#readAt(selected.readAt) : this.panel.entry;
    if (entry === undefined) return [null, emptyState("clock", "This revision is compacted", `Only a backup has the key as it was at ${at}.`)];
    if (!entry) return [null, emptyState("clock", "No such version", `The key did not exist at ${at}.`)];

    const present = this.panel.entry;
    const other = { present, previous: comparison === "previous" && entry.version > 1n && (await this.#readAt(entry.revision - 1n)) }[comparison];
    const [reading, otherReading] = await Promise.all([this.panel.read(entry.value), other && this.panel.read(other.value)]);
    const link = ([name, title]) => h("a", { href: this.place.href({ view: name }), "aria-current": name === comparison && "true" }, title);
    const bar = [
      h("nav.segments", { "aria-label": "Show" }, Object.entries(COMPARISONS).filter(([name]) => present || name !== "present").map(link)),
      h("span.grow"),
      this.panel.secretButton(otherReading?.object?.is_secret ? otherReading : reading),
      this.place.mayWrite(this.key) && entry.revision !== present?.revision &&
        h("button.small", { "data-key": "back", onclick: () => this.#goBack(entry).catch(toastError) }, "Go back to this…"),
    ];
    const caption = !other ? `The value at ${at}, ${size(entry.value.length)}`
      : comparison === "present" ? `From ${at} to now` : `From revision ${count(other.revision)} to ${count(entry.revision)}`;
    const pair = comparison === "present" ? [reading, otherReading] : [otherReading, reading];
    return [bar, [h("p.listing-caption", caption), other ? diffListing(...pair) : valueListing(reading, reading.views[0])]];
  }

  /** @param {bigint} at @returns {Promise<Entry | null | undefined>} undefined if the revision is compacted */
  async #readAt(at) {
    try {
      return await storeV3.read(this.key, { at, signal: this.signal });
    } catch (error) {
      if (!isCompacted(error)) throw error;
    }
  }

  /** Writes the old value as a new version. @param {Entry} old */
  async #goBack(old) {
    let base = this.panel.entry;
    const lease = old.lease && (await isAlive(old.lease)) ? old.lease : 0n;
    const preview = h("div.stack");
    const drawPreview = async () => {
      const [now, then] = await Promise.all([base?.value ?? NO_BYTES, old.value].map((value) => this.panel.read(value)));
      fill(preview,
        h("p", base ? "The earlier value is written as a new version." : "The key is created again with its earlier value.",
          base?.lease ? " The key keeps its present lease." : !base && lease ? " It gets its earlier lease." : ""),
        !base && old.lease !== lease && notice("warn", "The key had a lease that has ended. The restored key will have no lease, so it will never expire."),
        base && !equal(now.value, then.value) ? diffListing(now, then) : valueListing(then, then.views[0]));
    };
    await drawPreview();
    const onSubmit = async () => {
      const outcome = await compareAndSwap(storeV3, this.key, old.value, base, lease);
      if (outcome.isDone) return;
      base = outcome.current;
      await drawPreview();
      throw new Error("Somebody else has changed the key meanwhile, so nothing was written. The preview now compares with their change.");
    };
    const title = `Go back to revision ${count(old.revision)}?`;
    if (!(await dialog({ title, body: preview, action: "Go back", namesCluster: true, isWide: true, onSubmit, signal: this.signal }))) return;
    toast(`The key has the value of revision ${count(old.revision)} again.`);
    this.panel.onWrite();
    location.assign(this.place.keyHref(this.key));
  }
}

/** @param {bigint} lease @returns {Promise<boolean>} */
async function isAlive(lease) {
  return BigInt((await post("v3/lease/timetolive", { ID: String(lease) })).TTL ?? 0) >= 0n;
}
