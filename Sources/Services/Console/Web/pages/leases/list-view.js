// The list of leases. Only those of the present page are asked for their time and keys.

import { h } from "../../lib/dom.js";
import { count, plural } from "../../lib/format.js";
import { paged } from "../../lib/paging.js";
import { mapConcurrently } from "../../lib/poll.js";
import { badge, card, emptyState, table } from "../../lib/widgets.js";
import { keyLink, leaseLink, loadLease, lockName, revokeButton, timeLeft } from "./lease.js";
import { LeaseSearch } from "./search.js";

/** @typedef {import("./lease.js").Lease} Lease */

/** @implements {import("./leases.js").View} */
export class ListView {
  /** @type {Lease[]} */
  #leases = [];
  /** The ids in the search's result that have ended or may not be shown. @type {Set<bigint>} */
  #hidden = new Set();
  #ids = new BigInt64Array();
  #context;
  #search;

  /** @param {import("./leases.js").Context} context */
  constructor(context) {
    this.#context = context;
    this.#search = new LeaseSearch(context, Infinity);
  }

  /** @returns {Promise<void>} */
  async load() {
    const before = this.#search.ids;
    await this.#search.load();
    if (this.#search.ids !== before) this.#hidden.clear();
    const earlier = new Map(this.#leases.map((lease) => [BigInt(lease.id), lease]));
    const loaded = new Map();
    // Leases that turn out to be hidden make room for those of the next page.
    for (;;) {
      this.#ids = this.#hidden.size > 0 ? this.#search.ids.filter((id) => !this.#hidden.has(id)) : this.#search.ids;
      const shown = [...paged(this.#ids).rows];
      const missing = shown.filter((id) => !loaded.has(id));
      if (missing.length === 0) {
        this.#leases = shown.map((id) => loaded.get(id));
        return;
      }
      await mapConcurrently(missing, async (id) => {
        loaded.set(id, await loadLease(id, this.#context.signal, earlier.get(id)));
        if (!loaded.get(id)) this.#hidden.add(id);
      });
    }
  }

  /** @returns {HTMLElement} */
  content() {
    const columns = [
      { title: "Lease", cell: (lease) => leaseLink(lease.id) },
      { title: "Time left", cell: timeLeft },
      { title: "Keys", class: "fills", cell: keysCell },
      { title: "Actions", class: "actions", cell: (lease) => revokeButton(this.#context, lease) },
    ];
    const note = [plural(this.#ids.length, "lease"), this.#search.isLimited && " with keys that you may read"];
    return card({ title: "Leases", note, actions: this.#search.controls() },
      this.#leases.length > 0 ? table(columns, this.#leases, (lease) => lease.id) : this.#empty(),
      paged(this.#ids).footer);
  }

  /** @returns {HTMLElement} */
  #empty() {
    if (!this.#search.isComplete) return emptyState("search", "No leases so far", "Search further, or give a prefix.");
    if (this.#context.prefix.length > 0) return emptyState("search", "No key with this prefix has a lease");
    return emptyState("clock", "No leases", "A lease deletes its keys when its client stops renewing it. Locks and service discovery use them.");
  }
}

/** @param {Lease} lease @returns {HTMLElement} */
function keysCell({ id, keys }) {
  if (keys.length === 0) return h("span.muted", "None");
  return h("div.row",
    h("span.clip", keyLink(keys[0])),
    keys.length > 1 && badge("neutral", `+${count(keys.length - 1)}`),
    keys.some((key) => lockName(key, id)) && badge("accent", "Lock"));
}
