// Locks and elections. The oldest key below a lock's name holds it, and the others wait in the order of their creation.

import { Code, post } from "../../lib/api.js";
import { compare, concat, fromBase64, prefixRange, toBase64, toBytes } from "../../lib/bytes.js";
import { h } from "../../lib/dom.js";
import { count, plural, UNKNOWN } from "../../lib/format.js";
import { icon } from "../../lib/icons.js";
import { paged } from "../../lib/paging.js";
import { mapConcurrently } from "../../lib/poll.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { badge, card, emptyState, table } from "../../lib/widgets.js";
import { isSecret } from "../keys/values/readings.js";
import { keyLink, leaseLink, loadLease, lockName, revokeButton, timeLeft } from "./lease.js";
import { LeaseSearch } from "./search.js";

/** @typedef {import("./lease.js").Lease} Lease */
/** @typedef {{place: number, key: Uint8Array, value: Uint8Array, revision: string, lease: Lease | null}} Claim */
/** @typedef {{name: Uint8Array, claims: Claim[], total: number}} Lock */

/** Up to so many leases are each asked for their keys. That finds all locks, however many other keys there are. */
const ASKED_LEASES_MAX = 100;
const SHOWN_CLAIMS_MAX = 20;

/** @implements {import("./leases.js").View} */
export class LocksView {
  /** @type {Uint8Array[]} */
  #names = [];
  /** Those of the present page. @type {Lock[]} */
  #locks = [];
  /** The leases that were asked for in this refresh. @type {Map<string, Promise<Lease | null>>} */
  #leases = new Map();
  /** The same of the refresh before. @type {Map<string, Promise<Lease | null>>} */
  #earlier = new Map();
  #context;
  #search;

  /** @param {import("./leases.js").Context} context */
  constructor(context) {
    this.#context = context;
    this.#search = new LeaseSearch(context, ASKED_LEASES_MAX);
  }

  /** @returns {Promise<void>} */
  async load() {
    [this.#earlier, this.#leases] = [this.#leases, new Map()];
    await this.#search.load();
    const keys = this.#search.keys ?? (await mapConcurrently([...this.#search.ids], (id) => this.#keysOf(String(id)))).flat();
    const names = keys.map(({ key, lease }) => lockName(key, lease)).filter(Boolean);
    this.#names = [...new Map(names.map((name) => [toBase64(name), name])).values()].sort(compare);
    this.#locks = (await mapConcurrently(paged(this.#names).rows, (name) => this.#loadLock(name))).filter((lock) => lock?.total > 0);
  }

  /** @returns {HTMLElement} */
  content() {
    const empty = this.#search.isComplete
      ? emptyState("lock", "No locks are held", "Locks and elections appear here with their holders and waiters.")
      : emptyState("search", "No locks so far", "Search further, or give a prefix.");
    const note = this.#names.length > 0 && `${count(this.#names.length)} held`;
    return card({ title: "Locks and elections", note, actions: this.#search.controls() },
      this.#locks.length > 0 ? this.#locks.map((lock) => this.#lock(lock)) : empty,
      paged(this.#names).footer);
  }

  /** @param {string} id @returns {Promise<Lease | null>} */
  #lease(id) {
    const load = async () => loadLease(id, this.#context.signal, await this.#earlier.get(id)?.catch(() => null));
    if (!this.#leases.has(id)) this.#leases.set(id, load());
    return this.#leases.get(id);
  }

  /** @param {string} id @returns {Promise<{key: Uint8Array, lease: string}[]>} */
  async #keysOf(id) {
    return ((await this.#lease(id))?.keys ?? []).map((key) => ({ key, lease: id }));
  }

  /** @param {Uint8Array} name @returns {Promise<Lock | null>} null if the user may not read the whole queue */
  async #loadLock(name) {
    const request = { ...prefixRange(concat(name, "/")), sort_target: "CREATE", sort_order: "ASCEND", limit: SHOWN_CLAIMS_MAX };
    try {
      const { kvs = [], count: total = 0 } = await post("v3/kv/range", request, { signal: this.#context.signal });
      const claims = await Promise.all(kvs.map(async (row, place) => ({
        place,
        key: fromBase64(row.key),
        value: (await isSecret(fromBase64(row.key), fromBase64(row.value), this.#context.signal)) ? toBytes("(hidden)") : fromBase64(row.value),
        revision: row.create_revision,
        lease: row.lease ? await this.#lease(row.lease) : null,
      })));
      return { name, claims, total: Number(total) };
    } catch (error) {
      if (error.code === Code.permissionDenied) return null;
      throw error;
    }
  }

  /** @param {Lock} lock @returns {HTMLElement} */
  #lock({ name, claims, total }) {
    const columns = [
      { title: "Place", cell: ({ place }) => (place === 0 ? badge("good", "Holder") : badge("neutral", `Waiter ${place}`)) },
      { title: "Lease", cell: ({ key, lease }) => (lease ? leaseLink(lease.id) : keyLink(key)) },
      { title: "Time left", cell: ({ lease }) => (lease ? timeLeft(lease) : UNKNOWN) },
      { title: "Value", class: "fills", cell: ({ value }) => h("div.clip.mono", value.length > 0 ? visible(value, { bytesMax: 200 }) : UNKNOWN) },
      { title: "Since revision", class: "number wide-only", cell: ({ revision }) => count(revision) },
      { title: "Actions", class: "actions", cell: ({ lease }) => lease && revokeButton(this.#context, lease) },
    ];
    return h("section.lock", { "data-key": toBase64(name), "aria-label": `Lock ${escapeBytes(name)}` },
      h("div.row", icon("lock"), h("h3.mono", visible(name, { bytesMax: 200 })), h("span.muted.number", plural(total - 1, "waiter"))),
      table(columns, claims, ({ key }) => toBase64(key)),
      total > claims.length && h("p.card-body.muted", `and ${count(total - claims.length)} more`));
  }
}
