// What the address says about the keys page, and the addresses that lead on from it.
//
// #/keys?api=v2&prefix=P&separator=S&sort=size|keys &q=TEXT&in=keys|values&case=1 &key=K&view=V&tab=history&revision=N &new=1

import { concat, startsWith, toBytes } from "../../lib/bytes.js";
import { mayWrite, mayWritePrefix, mayWriteUnder } from "../../lib/rights.js";
import { href } from "../../lib/router.js";
import { canWrite, session } from "../../lib/session.js";
import { foldersOf, NO_BYTES, separatorOf } from "./prefix.js";
import { storeV2 } from "./store-v2.js";
import { storeV3 } from "./store-v3.js";

const NO_SELECTION = { key: null, view: null, tab: null, revision: null, new: null };

export class Place {
  /** @param {import("../../lib/router.js").Page} page */
  constructor(page) {
    this.page = page;
  }

  /** @returns {import("./store.js").Store} */
  get store() {
    return this.get("api") === "v2" && session.about.has_v2 ? storeV2 : storeV3;
  }

  /** @returns {Uint8Array | null} */
  get key() {
    return this.page.params.bytes("key")?.length ? this.page.params.bytes("key") : null;
  }

  /** The root of the tree. The selected key is always below it. @returns {Uint8Array} */
  get prefix() {
    const given = this.page.params.bytes("prefix");
    const { key } = this;
    if (key && !(given && startsWith(key, given))) return foldersOf(key, this.separator).at(-1) ?? NO_BYTES;
    return given ?? NO_BYTES;
  }

  /** @returns {Uint8Array} */
  get separator() {
    return this.store.isV2 ? toBytes("/") : separatorOf(this.page.params);
  }

  /** @returns {"name" | "size" | "keys"} */
  get order() {
    return ["size", "keys"].includes(this.get("sort")) ? this.get("sort") : "name";
  }

  /** @returns {{text: Uint8Array, target: string, matchesCase: boolean} | null} */
  get query() {
    const text = this.page.params.bytes("q");
    const target = ["keys", "values"].includes(this.get("in")) ? this.get("in") : "both";
    return text?.length && !this.store.isV2 ? { text, target, matchesCase: this.get("case") === "1" } : null;
  }

  /** @returns {bigint | null} */
  get revision() {
    return /^[1-9]\d*$/.test(this.get("revision")) ? BigInt(this.get("revision")) : null;
  }

  /** The v2 API has users of its own, whose rights the page does not know. @param {Uint8Array} key @returns {boolean} */
  mayWrite(key) {
    return this.store.isV2 ? canWrite() : mayWrite(key);
  }

  /** @param {Uint8Array} prefix @returns {boolean} */
  mayWritePrefix(prefix) {
    return this.store.isV2 ? canWrite() : mayWritePrefix(prefix);
  }

  /** Whether the user may write any key under the tree's prefix. @returns {boolean} */
  get mayCreate() {
    return this.store.isV2 ? canWrite() : mayWriteUnder(this.prefix);
  }

  /** @param {string} name @returns {string | null} */
  get(name) {
    return this.page.params.get(name);
  }

  /** The present address with some changes. @param {import("../../lib/router.js").Values} changes @returns {string} */
  href(changes) {
    return href("keys", this.page.params.with({ prefix: this.prefix, ...changes }));
  }

  /** @param {Uint8Array} prefix @returns {string} */
  folderHref(prefix) {
    return this.href({ ...NO_SELECTION, q: null, prefix: prefix.length ? prefix : null });
  }

  /** @param {Uint8Array | null} key @param {import("../../lib/router.js").Values} [more] @returns {string} */
  keyHref(key, more) {
    return this.href({ ...NO_SELECTION, key, ...more });
  }

  /** The form in which the store lists a name: in v2 every one begins with a slash. @param {Uint8Array} name @returns {Uint8Array} */
  normalized(name) {
    return this.store.isV2 && name.length && !startsWith(name, this.separator) ? concat(this.separator, name) : name;
  }
}
