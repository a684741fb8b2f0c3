// Light or dark. The choice is the only thing that the console stores in the browser.

const THEMES = ["system", "light", "dark"];
const STORAGE_KEY = "etcd-console-theme";

/** @returns {string} */
export function theme() {
  return document.documentElement.dataset.theme;
}

/** Applies the stored choice. */
export function restoreTheme() {
  const stored = withStorage((storage) => storage.getItem(STORAGE_KEY));
  document.documentElement.dataset.theme = THEMES.includes(stored) ? stored : "system";
}

/** Goes on to the next theme. */
export function switchTheme() {
  document.documentElement.dataset.theme = THEMES[(THEMES.indexOf(theme()) + 1) % THEMES.length];
  withStorage((storage) => storage.setItem(STORAGE_KEY, theme()));
}

/** @template T @param {(storage: Storage) => T} use @returns {T | null} null if the browser forbids storage */
function withStorage(use) {
  try {
    return use(localStorage);
  } catch {
    return null;
  }
}
