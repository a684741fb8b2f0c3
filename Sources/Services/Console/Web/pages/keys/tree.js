// The folders that are open, with the children that have been loaded. It knows nothing of elements.

import { isAbort } from "../../lib/api.js";
import { compare, concat, equal, startsWith, toBase64 } from "../../lib/bytes.js";

/** @typedef {import("./store.js").Child} Child */

/**
 * @typedef {object} Folder
 * @property {Uint8Array} prefix
 * @property {import("./store.js").Listing | null} listing with the children of all loaded pages
 * @property {Map<string, Folder>} open those of its children that are open, by their name in base64
 * @property {bigint} changedAt the revision of the last known change below it
 * @property {Child} [from] the listing begins after this name, because a key far down was asked for
 * @property {Error | null} error
 * @property {Promise<void> | null} loading
 */

/**
 * @typedef {object} Row
 * @property {Folder} parent
 * @property {number} depth
 * @property {Child} [child] missing in the last row of a folder that has more, is loading or has failed
 * @property {boolean} [isStart] it stands for the children before `from`
 * @property {number} [position] among its parent's children
 * @property {Folder} [folder] if the child is open
 */

const PAGE_CHILDREN = 200;
/** So many children are loaded to reach a key. The listing then begins at the key instead. */
const SOUGHT_CHILDREN_MAX = 1000;

/** @param {Uint8Array} prefix @returns {Folder} */
const newFolder = (prefix) => ({ prefix, listing: null, open: new Map(), changedAt: 0n, error: null, loading: null });

export class Tree {
  /** The server's work for the listings so far, in milliseconds. */
  cost = 0;
  onChange = () => {};

  /**
   * @param {import("./store.js").Store} store
   * @param {{prefix: Uint8Array, separator: Uint8Array, order: string}} place
   * @param {AbortSignal} signal
   */
  constructor(store, { prefix, separator, order }, signal) {
    Object.assign(this, { store, separator, order, signal });
    this.root = newFolder(prefix);
  }

  /** @param {Folder} [parent] @returns {Row[]} */
  rows(parent = this.root, depth = 0, rows = []) {
    if (parent.from) rows.push({ parent, depth, isStart: true });
    parent.listing?.children.forEach((child, position) => {
      const folder = child.isFolder && parent.open.size > 0 ? parent.open.get(toBase64(child.name)) : undefined;
      rows.push({ parent, depth, child, position, folder });
      if (folder) this.rows(folder, depth + 1, rows);
    });
    if (!parent.listing || parent.listing.hasMore || parent.error) rows.push({ parent, depth });
    return rows;
  }

  /** Opens or closes a folder. @param {Row} row */
  toggle({ parent, child }) {
    if (!parent.open.delete(toBase64(child.name))) this.loadMore(this.#open(parent, child.name));
    this.onChange();
  }

  /** Opens the folders on the way to a key, and loads its row. @param {Uint8Array[]} prefixes the outermost first @param {Uint8Array} key */
  async reveal(prefixes, key) {
    let folder = this.root;
    for (const prefix of prefixes.filter(({ length }) => length > this.root.prefix.length)) {
      await this.#seek(folder, prefix);
      folder = this.#open(folder, prefix);
    }
    await this.#seek(folder, key);
  }

  /** Lists a folder from its first child again. @param {Folder} folder @param {Child} [from] or from after this one */
  async restart(folder, from) {
    while (folder.loading) await folder.loading;
    folder.from = from;
    await this.#load(folder, [], 1);
  }

  /** @param {Folder} folder @param {Uint8Array} name of a child */
  async #seek(folder, name) {
    const isByName = this.order === "name";
    if (folder.from && compare(name, folder.from.name) <= 0) await this.restart(folder);
    if (!folder.listing) await this.loadMore(folder);
    const isReached = (child) => (isByName ? compare(child.name, name) >= 0 : equal(child.name, name));
    const isMissing = () => !folder.error && folder.listing.hasMore && !folder.listing.children.some(isReached);
    while (folder.loading) await folder.loading;
    if (isMissing() && folder.listing.children.length < SOUGHT_CHILDREN_MAX) await this.#load(folder, folder.listing.children, SOUGHT_CHILDREN_MAX);
    if (!isMissing() || !isByName) return;
    const justBefore = concat(name.subarray(0, -1), name.at(-1) === 0 ? "" : Uint8Array.of(name.at(-1) - 1, 0xff));
    await this.restart(folder, { name: justBefore, isFolder: false });
  }

  /** @returns {boolean} whether a change is known that the listings lack */
  get lacksChanges() {
    return [...this.#folders()].some((folder) => folder.listing && folder.changedAt > folder.listing.revision);
  }

  /** Loads the next page, unless one is on its way. @param {Folder} folder @returns {Promise<void>} */
  loadMore(folder) {
    const loaded = folder.listing?.children ?? [];
    return folder.loading ?? this.#load(folder, loaded, loaded.length + 1);
  }

  /** @param {Uint8Array | null} key null: any may have changed @param {bigint} revision */
  noteChange(key, revision) {
    for (const folder of this.#folders()) if (!key || startsWith(key, folder.prefix)) folder.changedAt = revision;
  }

  /** Reads the open folders again, as far as they were loaded. @param {boolean} all false: only those with known changes */
  async refresh(all) {
    for (const folder of this.#folders()) {
      while (folder.loading) await folder.loading;
      const isStale = all || folder.error || (folder.listing && folder.changedAt > folder.listing.revision);
      if (isStale && !folder.error?.needsLogin) await this.#load(folder, [], folder.listing?.children.length || 1);
    }
  }

  /** @param {Folder} parent @param {Uint8Array} prefix */
  #open(parent, prefix) {
    if (!parent.open.has(toBase64(prefix))) parent.open.set(toBase64(prefix), newFolder(prefix));
    return parent.open.get(toBase64(prefix));
  }

  /** @param {Folder} [folder] */
  *#folders(folder = this.root) {
    yield folder;
    for (const child of folder.open.values()) yield* this.#folders(child);
  }

  /** Continues after `kept` until the folder has `wanted` children or no more. @param {Folder} folder @param {Child[]} kept @param {number} wanted */
  #load(folder, kept, wanted) {
    const load = async () => {
      let [children, listing] = [kept, null];
      do {
        const limit = Math.ceil((wanted - children.length) / PAGE_CHILDREN) * PAGE_CHILDREN;
        const after = children.at(-1) ?? folder.from;
        listing = await this.store.list(folder.prefix, { separator: this.separator, order: this.order, limit, after }, this.signal);
        this.cost += listing.cost;
        children = children.concat(listing.children);
      } while (listing.hasMore && children.length < wanted);
      // The pages may be of different revisions. The oldest says whether a change is missing.
      folder.listing = { ...listing, children: withoutRepeats(children), revision: kept.length ? folder.listing.revision : listing.revision };
      folder.error = null;
    };
    folder.loading = load().catch((error) => (folder.error = error)).then(() => {
      folder.loading = null;
      if (!folder.error || !isAbort(folder.error)) this.onChange();
    });
    return folder.loading;
  }
}

/** A child whose size has changed between two pages can be on both. @param {Child[]} children @returns {Child[]} */
function withoutRepeats(children) {
  return [...new Map(children.map((child) => [toBase64(child.name), child])).values()];
}
