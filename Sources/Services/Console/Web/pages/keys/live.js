// Keeps the page up to date at a bounded cost to the member: by one watch while changes are few, and otherwise by polling.

import { stream } from "../../lib/api.js";
import { fromBase64, prefixRange } from "../../lib/bytes.js";
import { freshness } from "../../lib/freshness.js";
import { sleep } from "../../lib/poll.js";
import { isSnapshot, session } from "../../lib/session.js";

/** @typedef {{key: Uint8Array, revision: bigint, kind: "created" | "changed" | "deleted", at: number}} Change */

/** The pause after listings is so many times their cost, which keeps them at 0.4 % of a core. */
const PAUSE_PER_COST = 250;
const PAUSE_MILLISECONDS = { watching: 500, polling: 3000 };
/** A watch that exceeds this is given up. */
const WATCH_LIMIT = { events: 100, bytes: 2 << 20, milliseconds: 5000 };
const RETRY_MILLISECONDS = { busy: 60_000, broken: 3000, held: 3000 };
/** A watch whose creation is not confirmed in this time is held back on its way. */
const CONFIRMATION_MILLISECONDS = 3000;
/** A quiet watch and a dead connection look the same, so a watch is made anew after this time. nginx ends a quiet one after 60 s. */
const RENEWAL_MILLISECONDS = 45_000;
/** A change that waits longer for its listing is worth telling. */
const DELAY_MILLISECONDS = 3000;
const CHANGES_KEPT = 50;
const REASONS = {
  busy: "There are too many changes to follow one by one.",
  refused: "You may not watch all keys with this prefix.",
  broken: "The watch has ended, and is tried again.",
  held: "Changes are not arriving: a proxy may be buffering them.",
  lent: "Changes are not followed one by one while earlier ones are listed.",
  v2: "The v2 keys are not watched.",
};

export class Live {
  /** @type {"starting" | "watching" | "polling" | "off"} */
  mode = isSnapshot() ? "off" : "starting";
  /** Why it is polling. */
  reason = "";
  /** The latest first. @type {Change[]} */
  changes = [];
  /** The tree lacks a change, and will not be listed again soon. */
  isBehind = false;
  #stream = new AbortController();
  #borrower = null;
  /** The keys that have changed since the listener was told. @type {Uint8Array[] | null} */
  #news = null;

  /**
   * @param {import("./tree.js").Tree} tree
   * @param {object} listener
   * @param {() => void} listener.draw the mode or the changes are different
   * @param {(keys: Uint8Array[] | null) => void} listener.check these keys have changed; null: any may have
   */
  constructor(tree, listener) {
    Object.assign(this, { tree, listener, signal: tree.signal });
  }

  /** To be called when the tree's root is loaded, so that a login has happened. */
  start() {
    if (this.mode === "off") return;
    document.addEventListener("visibilitychange", () => this.#restart(), { signal: this.signal });
    freshness.events.addEventListener("renewed", () => this.#restart(), { signal: this.signal });
    this.#restart();
    this.#refreshForever().catch((error) => this.signal.aborted || reportError(error));
  }

  /**
   * A browser has six connections to a host for all its tabs, so the page has one stream. `work` gets it until `signal` ends.
   * @param {(signal: AbortSignal) => Promise<void>} work is stopped while the tab is hidden, and then started again
   * @param {AbortSignal} signal
   */
  lend(work, signal) {
    this.#borrower = work;
    signal.addEventListener("abort", () => {
      if (this.#borrower !== work) return;
      this.#borrower = null;
      this.#restart();
    });
    this.#restart();
  }

  #restart() {
    this.#stream.abort();
    this.#stream = new AbortController();
    const signal = AbortSignal.any([this.signal, this.#stream.signal]);
    if (document.hidden || signal.aborted) return;
    if (this.tree.store.isV2) return this.#setMode("polling", REASONS.v2);
    if (this.#borrower) this.#setMode("polling", REASONS.lent);
    (this.#borrower ? this.#borrower(signal) : this.#watchForever(signal)).catch((error) => signal.aborted || reportError(error));
  }

  /** @param {Live["mode"]} mode @param {string} [reason] */
  #setMode(mode, reason = "") {
    Object.assign(this, { mode, reason });
    this.listener.draw();
  }

  /** @param {AbortSignal} signal */
  async #watchForever(signal) {
    for (;;) {
      const renewal = AbortSignal.timeout(RENEWAL_MILLISECONDS);
      const end = await this.#watch(AbortSignal.any([signal, renewal])).catch(() => "broken");
      signal.throwIfAborted();
      if (renewal.aborted) continue;
      this.#setMode("polling", REASONS[end]);
      await sleep(RETRY_MILLISECONDS[end] ?? RETRY_MILLISECONDS.busy, signal);
    }
  }

  /** @param {AbortSignal} signal @returns {Promise<"busy" | "refused" | "broken" | "held">} why it has ended */
  async #watch(signal) {
    let isHeld = false;
    const timer = setTimeout(() => {
      isHeld = !signal.aborted;
      if (isHeld) this.#setMode("polling", REASONS.held);
    }, CONFIRMATION_MILLISECONDS);
    const onCreated = () => {
      clearTimeout(timer);
      // A buffer that has filled up passes on the confirmation, and then holds back the next events.
      return !isHeld;
    };
    return this.#follow(onCreated, signal).finally(() => clearTimeout(timer));
  }

  /** @param {() => boolean} onCreated says whether that was in time @param {AbortSignal} signal @returns {Promise<string>} */
  async #follow(onCreated, signal) {
    // In fragments, a huge deletion can be left after its first one. A Go member needs minutes to cut them.
    const request = { ...prefixRange(this.tree.root.prefix), fragment: session.about.served_by === "member" };
    let period = { began: -Infinity };
    for await (const message of stream("v3/watch", { create_request: request }, { signal, asksForLogin: false })) {
      const { events = [] } = message;
      if (message.canceled) return message.cancel_reason?.includes("permission denied") ? "refused" : "broken";
      if (message.created) {
        if (!onCreated()) return "held";
        this.tree.noteChange(null, BigInt(message.header.revision));
        this.listener.check(null);
        this.#setMode("watching");
      }
      if (performance.now() - period.began > WATCH_LIMIT.milliseconds) period = { began: performance.now(), events: 0, bytes: 0 };
      period.events += events.length;
      period.bytes += events.reduce((sum, { kv }) => sum + kv.key.length + (kv.value?.length ?? 0), 0);
      if (period.events > WATCH_LIMIT.events || period.bytes > WATCH_LIMIT.bytes) return "busy";
      for (const event of events) this.#note(event);
    }
    return "broken";
  }

  /** @param {object} event */
  #note({ type, kv }) {
    const kind = type === "DELETE" ? "deleted" : kv.version === "1" ? "created" : "changed";
    const change = { key: fromBase64(kv.key), revision: BigInt(kv.mod_revision), kind, at: Date.now() };
    this.tree.noteChange(change.key, change.revision);
    this.changes = [change, ...this.changes.slice(0, CHANGES_KEPT - 1)];
    (this.#news ??= []).push(change.key);
  }

  /** Changes are drawn at most twice a second. The listings are spaced by what the last ones have cost, also those that the user asked for. */
  async #refreshForever() {
    let [paid, listAt, checkAt] = [0, 0, 0];
    for (;;) {
      const pause = PAUSE_MILLISECONDS[this.mode] ?? 0;
      if (this.tree.cost > paid) listAt = performance.now() + Math.max(pause, (this.tree.cost - paid) * PAUSE_PER_COST);
      paid = this.tree.cost;
      await sleep(PAUSE_MILLISECONDS.watching, this.signal);
      if (document.hidden || this.tree.root.error?.needsLogin) continue;
      if (this.#news) {
        this.listener.check(this.#news);
        this.#news = null;
        this.listener.draw();
      }
      const isPolling = this.mode === "polling" || Boolean(freshness.doubt);
      const isListingDue = performance.now() >= listAt;
      if (this.isBehind !== (this.tree.lacksChanges && listAt - performance.now() > (this.isBehind ? 0 : DELAY_MILLISECONDS))) {
        this.isBehind = !this.isBehind;
        this.listener.draw();
      }
      if (isPolling && (this.tree.store.isV2 ? isListingDue : performance.now() >= checkAt)) {
        checkAt = performance.now() + PAUSE_MILLISECONDS.polling;
        this.listener.check(null);
      }
      if (!isListingDue) continue;
      await this.tree.refresh(isPolling);
      // A listing that fails has no cost, and must not be repeated at once either.
      if (isPolling || this.tree.root.error) listAt = performance.now() + PAUSE_MILLISECONDS.polling;
    }
  }
}
