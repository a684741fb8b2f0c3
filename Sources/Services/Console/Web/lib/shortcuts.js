// Keyboard shortcuts. They do nothing while the user types or a dialog is open.

import { dialog } from "./dialog.js";
import { h } from "./dom.js";

/** @type {Set<{keys: string, description: string, run: (() => void) | null}>} */
const shortcuts = new Set();
let previous = { key: "", at: 0 };

/**
 * Adds a shortcut, and its line in the help.
 * @param {string} keys a key such as "/", or two in a row such as "g k"
 * @param {string} description
 * @param {(() => void) | null} run null only lists a key that an element handles itself
 * @param {AbortSignal} [signal] removes it
 */
export function shortcut(keys, description, run, signal) {
  const entry = { keys, description, run };
  shortcuts.add(entry);
  signal?.addEventListener("abort", () => shortcuts.delete(entry));
}

/** Lists the shortcuts that apply now. */
export function showShortcuts() {
  const line = ({ keys, description }) => h("div", h("dt", description), h("dd", keys.split(" ").map((key) => h("kbd", key))));
  dialog({ title: "Keyboard shortcuts", body: h("dl.shortcuts", [...shortcuts].map(line)) });
}

document.addEventListener("keydown", (event) => {
  if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.target.closest?.("input, textarea, select") || document.querySelector("dialog[open]")) return;
  const find = (keys) => [...shortcuts].find((entry) => entry.run && entry.keys === keys);
  const found = (event.timeStamp - previous.at < 2000 && find(`${previous.key} ${event.key}`)) || find(event.key);
  previous = { key: found ? "" : event.key, at: event.timeStamp };
  if (!found) return;
  event.preventDefault();
  found.run();
});
