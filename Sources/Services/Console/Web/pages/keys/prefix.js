// The levels of a key, cut as the server cuts them, and the path of links through them.

import { toBytes } from "../../lib/bytes.js";
import { h } from "../../lib/dom.js";
import { icon } from "../../lib/icons.js";
import { visible } from "../../lib/visible.js";

export const NO_BYTES = new Uint8Array();
/** A longer path is cut in the middle. */
const LINKS_MAX = 6;

/** @param {import("../../lib/router.js").Params} params @returns {Uint8Array} */
export function separatorOf(params) {
  return params.bytes("separator")?.length ? params.bytes("separator") : toBytes("/");
}

/**
 * A level has at least one byte before its separator, so `/a/b/c` has the folders `/a/` and `/a/b/`.
 * @param {Uint8Array} key
 * @param {Uint8Array} separator
 * @returns {Uint8Array[]} the outermost first
 */
export function foldersOf(key, separator) {
  const folders = [];
  for (let index = 1; index + separator.length <= key.length; index++) {
    if (!separator.every((byte, offset) => key[index + offset] === byte)) continue;
    index += separator.length;
    folders.push(key.subarray(0, index));
  }
  return folders;
}

/** The folder above a prefix. @param {Uint8Array} prefix @param {Uint8Array} separator @returns {Uint8Array} */
export function parentOf(prefix, separator) {
  return foldersOf(prefix, separator).findLast((folder) => folder.length < prefix.length) ?? NO_BYTES;
}

/**
 * A child's name without the whole levels of the prefix. A key that equals its folder keeps the last level.
 * @param {Uint8Array} name @param {Uint8Array} prefix @param {Uint8Array} separator @returns {Uint8Array}
 */
export function shortName(name, prefix, separator) {
  return name.subarray(foldersOf(prefix, separator).findLast((folder) => folder.length < name.length)?.length ?? 0);
}

/** @param {Uint8Array} prefix @param {Uint8Array} separator @param {(prefix: Uint8Array) => string} address @returns {HTMLElement} */
export function pathLinks(prefix, separator, address) {
  const steps = [NO_BYTES, ...foldersOf(prefix, separator)];
  if (steps.at(-1).length < prefix.length) steps.push(prefix);
  const link = (step, index) => {
    if (index > 0 && index < steps.length - LINKS_MAX) return index === 1 && [icon("right"), "…"];
    const label = index === 0 ? "All keys" : visible(step.subarray(steps[index - 1].length));
    const attributes = { href: address(step), class: index > 0 && "mono", "aria-current": index === steps.length - 1 && "location" };
    return [index > 0 && icon("right"), h("a.clip", attributes, label)];
  };
  return h("nav.path", { "aria-label": "Prefix" }, steps.map(link));
}
