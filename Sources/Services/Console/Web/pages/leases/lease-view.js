// One lease with all its keys.

import { h } from "../../lib/dom.js";
import { hexID, plural } from "../../lib/format.js";
import { paged } from "../../lib/paging.js";
import { href } from "../../lib/router.js";
import { visible } from "../../lib/visible.js";
import { card, emptyState, facts, table } from "../../lib/widgets.js";
import { keyLink, loadLease, lockName, revokeButton, timeLeft } from "./lease.js";

/** @implements {import("./leases.js").View} */
export class LeaseView {
  /** @type {import("./lease.js").Lease | null} */
  #lease = null;
  #context;
  #text;

  /** @param {import("./leases.js").Context} context @param {string} text the id in hexadecimal */
  constructor(context, text) {
    this.#context = context;
    this.#text = text;
  }

  /** @returns {Promise<void>} */
  async load() {
    const [, sign, digits] = this.#text.match(/^(-?)([\da-f]{1,16})$/i) ?? [];
    if (!digits) throw new Error(`The URL specifies the lease "${this.#text}", but an ID has up to 16 hexadecimal digits.`);
    const id = BigInt.asIntN(64, BigInt(`0x${digits}`) * (sign ? -1n : 1n));
    this.#lease = await loadLease(id, this.#context.signal, this.#lease);
  }

  /** @returns {import("../../lib/dom.js").Child} */
  content() {
    if (!this.#lease) {
      const text = ["The lease ", h("code", visible(this.#text)), " has ended, never existed, or has keys that you may not read."];
      return h("div.card", emptyState("clock", "No such lease", text, h("a.button", { href: href("leases") }, "Show all leases")));
    }
    const { id, keys } = this.#lease;
    const { rows, footer } = paged(keys);
    const lockLink = (name) => name && h("a", { href: href("leases", { view: "locks", prefix: name }) }, "Show the lock");
    const columns = [{ title: "Key", cell: keyLink }, { title: "Lock", class: "actions", cell: (key) => lockLink(lockName(key, id)) }];
    return [
      card({ title: `Lease ${hexID(id, 16)}`, actions: revokeButton(this.#context, this.#lease) },
        h("div.card-body", facts([["Time left", timeLeft(this.#lease)], ["Decimal ID", id]]))),
      card({ title: "Keys", note: plural(keys.length, "key") },
        keys.length > 0 ? table(columns, rows, String) : emptyState("key", "This lease has no keys"), footer),
    ];
  }
}
