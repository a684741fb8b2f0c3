// Finds leases, and the keys that have them.
//
// The API lists all leases, but only their ids, and only to a user who may read all their keys. So the search for a prefix, for locks among many
// leases, and for a user with fewer rights goes through the keys that the user may read, a part at a time.

import { post } from "../../lib/api.js";
import { compare, concat, fromBase64, prefixRange, toBase64 } from "../../lib/bytes.js";
import { h } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { authStatus, ownRoles, rangeOf, readableRanges } from "../../lib/rights.js";
import { session } from "../../lib/session.js";
import { asOf } from "../../lib/widgets.js";

/** @typedef {import("../../lib/rights.js").KeyRange} KeyRange */

const REQUEST_KEYS = 5000;
const PART_KEYS = 50_000;
/** A list or a search of this size is cheap enough to repeat at every refresh. */
const REPEATED_MAX = 2000;

export class LeaseSearch {
  /** In order. @type {BigInt64Array} */
  ids = new BigInt64Array();
  /** The keys with a lease; null if the ids came from the list. @type {{key: Uint8Array, lease: string}[] | null} */
  keys = null;
  /** Whether the user may read only some keys. @type {boolean | null} */
  isLimited = null;
  /** @type {KeyRange[]} */
  #ranges = [];
  /** What is still to be searched. @type {KeyRange[]} */
  #remaining = [];
  #searched = 0;
  #beganAt = 0;
  /** What the user has asked for. @type {"again" | "further" | null} */
  #wanted = "again";
  #context;
  #listedMax;

  /** @param {import("./leases.js").Context} context @param {number} listedMax with more leases, the keys are searched instead */
  constructor(context, listedMax) {
    this.#context = context;
    this.#listedMax = listedMax;
  }

  /** @returns {boolean} */
  get isComplete() {
    return this.#remaining.length === 0;
  }

  /** @returns {Promise<void>} */
  async load() {
    if (this.isLimited == null) await this.#findRanges();
    const wanted = this.#wanted ?? (this.#isLive() ? "again" : null);
    if (wanted === "again") this.#beganAt = Date.now();
    if (wanted === "again" && !(await this.#list())) await this.#search(this.#ranges, [], 0);
    if (wanted === "further") await this.#search(this.#remaining, this.keys, this.#searched);
    if (this.#wanted === wanted) this.#wanted = null;
  }

  /** Says how far the search has come, unless it is complete and up to date. @returns {HTMLElement | false} */
  controls() {
    const button = (label, wanted) => h("button.small", { "data-key": wanted, onclick: (event) => this.#ask(wanted, event.currentTarget) }, label);
    return !this.#isLive() && h("div.row",
      asOf({ at: this.#beganAt }),
      !this.isComplete && [h("span.muted", `Among the first ${plural(this.#searched, "key")}`), button("Search further", "further")],
      button("Look for new ones", "again"));
  }

  /** @param {"again" | "further"} wanted @param {HTMLElement} button */
  #ask(wanted, button) {
    button.setAttribute("aria-busy", "true");
    this.#wanted = wanted;
    this.#context.refresh();
  }

  /** @returns {boolean} */
  #isLive() {
    return (this.keys ? this.#searched : this.ids.length) <= REPEATED_MAX;
  }

  /** @returns {Promise<void>} */
  async #findRanges() {
    const { prefix, signal } = this.#context;
    const { isAdmin } = await authStatus({ signal });
    const roles = isAdmin ? null : await ownRoles(signal);
    const scope = rangeOf(prefixRange(prefix));
    this.#ranges = roles ? readableRanges(roles).map((range) => intersection(range, scope)).filter(Boolean) : [scope];
    this.isLimited = !isAdmin;
  }

  /** @returns {Promise<boolean>} false if the list is of no use */
  async #list() {
    if (this.isLimited || session.about.has_namespace || this.#context.prefix.length > 0 || this.keys) return false;
    const { leases = [] } = await post("v3/lease/leases", {}, { signal: this.#context.signal });
    this.ids = BigInt64Array.from(leases, (lease) => BigInt(lease.ID)).sort();
    return leases.length <= this.#listedMax;
  }

  /** @param {KeyRange[]} ranges @param {{key: Uint8Array, lease: string}[]} found so far @param {number} searched so far @returns {Promise<void>} */
  async #search(ranges, found, searched) {
    const [remaining, keys, goal] = [[...ranges], [...found], searched + PART_KEYS];
    while (remaining.length > 0 && searched < goal) {
      const { start, end } = remaining.shift();
      const request = { key: toBase64(start), range_end: toBase64(end ?? "\0"), keys_only: true, limit: REQUEST_KEYS };
      const { kvs = [], more } = await post("v3/kv/range", request, { signal: this.#context.signal });
      keys.push(...kvs.filter((row) => row.lease).map((row) => ({ key: fromBase64(row.key), lease: row.lease })));
      searched += kvs.length;
      if (more) remaining.unshift({ start: concat(fromBase64(kvs.at(-1).key), "\0"), end });
    }
    [this.#remaining, this.keys, this.#searched] = [remaining, keys, searched];
    this.ids = BigInt64Array.from(new Set(keys.map((row) => row.lease)), BigInt).sort();
  }
}

/** @param {KeyRange} a @param {KeyRange} b @returns {KeyRange | null} */
function intersection(a, b) {
  const start = compare(a.start, b.start) > 0 ? a.start : b.start;
  const end = !b.end || (a.end && compare(a.end, b.end) < 0) ? a.end : b.end;
  return !end || compare(start, end) < 0 ? { start, end } : null;
}
