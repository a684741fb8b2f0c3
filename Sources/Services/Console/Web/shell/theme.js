// Light or dark. The browser stores the choice.

import { store, stored } from "../lib/storage.js";

const THEMES = ["system", "light", "dark"];

/** @returns {string} */
export function theme() {
  return document.documentElement.dataset.theme;
}

/** Applies the stored choice. */
export function restoreTheme() {
  document.documentElement.dataset.theme = THEMES.includes(stored("theme")) ? stored("theme") : "system";
}

/** Goes on to the next theme. */
export function switchTheme() {
  document.documentElement.dataset.theme = THEMES[(THEMES.indexOf(theme()) + 1) % THEMES.length];
  store("theme", theme());
}
