// Addresses such as #/keys?prefix=/a/. A parameter can hold any bytes.

import { joined, toBytes } from "./bytes.js";

/** @typedef {Record<string, Uint8Array | string | number | bigint | null | undefined>} Values null and undefined are left out */

/**
 * What the function `show` of a page's module gets.
 * @typedef {object} Page
 * @property {HTMLElement} root empty, to be filled
 * @property {Params} params always those of the present address
 * @property {AbortSignal} signal aborted when the page is left
 * @property {(() => void) | null} onParams if the page sets it, it is called when only the parameters change; otherwise the page is shown anew
 * @property {(() => boolean) | null} hasUnsavedWork if the page sets it and it returns true, the user is asked before the address changes
 */

export class Params {
  /** @type {Map<string, Uint8Array>} */
  #values = new Map();

  /** @param {string} query */
  constructor(query) {
    for (const pair of query.split("&").filter(Boolean)) {
      const [name, ...value] = pair.split("=");
      const parts = value.join("=").split(/%([\da-f]{2})/i);
      this.#values.set(name, joined(parts.map((part, index) => (index % 2 ? Uint8Array.of(parseInt(part, 16)) : part))));
    }
  }

  /** @param {string} name @returns {Uint8Array | null} */
  bytes(name) {
    return this.#values.get(name) ?? null;
  }

  /** @param {string} name @returns {string | null} */
  get(name) {
    return this.#values.has(name) ? new TextDecoder("utf-8", { ignoreBOM: true }).decode(this.#values.get(name)) : null;
  }

  /** All parameters, with some changed. @param {Values} changes @returns {Values} */
  with(changes) {
    return { ...Object.fromEntries(this.#values), ...changes };
  }
}

/** @returns {{name: string, params: Params}} */
export function currentRoute() {
  const [, name, query] = location.hash.match(/^#?\/?([^?]*)\??(.*)$/s);
  return { name, params: new Params(query) };
}

/** For a link's `href`. @param {string} name @param {Values} [values] @returns {string} */
export function href(name, values = {}) {
  const pairs = Object.entries(values).filter(([, value]) => value != null).map(([key, value]) => `${key}=${encode(value)}`);
  return `#/${name}${pairs.length ? "?" : ""}${pairs.join("&")}`;
}

/** Goes to an address. @param {string} name @param {Values} [values] @param {{replace?: boolean}} [options] `replace` adds nothing to the history */
export function navigate(name, values, { replace = false } = {}) {
  if (replace) location.replace(href(name, values));
  else location.assign(href(name, values));
}

/** @param {Uint8Array | string | number | bigint} value @returns {string} */
function encode(value) {
  return Array.from(value instanceof Uint8Array ? value : toBytes(String(value)), (byte) => {
    const character = String.fromCharCode(byte);
    return /[\w/.:~@,-]/.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }).join("");
}
