// Shows the page that the address names, and ends the one before it.

import { isAbort } from "../lib/api.js";
import { dialog } from "../lib/dialog.js";
import { fill, h } from "../lib/dom.js";
import { awaitRights } from "../lib/rights.js";
import { currentRoute, href } from "../lib/router.js";
import { emptyState, errorState, loadingState } from "../lib/widgets.js";
import { ROUTES } from "./routes.js";

/** @type {{name: string, address: string, page: import("../lib/router.js").Page, controller: AbortController} | null} */
let shown = null;
/** @type {Map<string, {link: HTMLLinkElement, loaded: Promise<void>}>} */
const styleSheets = new Map();

/** Follows the address from now on. */
export function startPages() {
  addEventListener("hashchange", followAddress);
  addEventListener("beforeunload", (event) => shown.page.hasUnsavedWork?.() && event.preventDefault());
  showPage();
}

/** Shows the present page anew, with nothing left of what it had loaded. @returns {Promise<void>} */
export async function showPage() {
  const { name: given, params } = currentRoute();
  const name = given || ROUTES[0].name;
  const route = ROUTES.find((route) => route.name === name);
  const controller = new AbortController();
  const root = h("div.page", { class: route && `page-${name}` }, loadingState());
  const page = { root, params, signal: controller.signal, onParams: null, hasUnsavedWork: null };
  const main = document.querySelector("main");
  if (shown && !document.querySelector("dialog[open]")) main.focus({ preventScroll: true });
  shown?.controller.abort();
  shown = { name, address: location.href, page, controller };
  fill(main, root);
  scrollTo(0, 0);
  if (!route) return fill(root, emptyState("search", "There is no such page", null, h("a.button", { href: href("cluster") }, "Go to the cluster")));
  const [module] = await Promise.all([import(`../pages/${name}/${name}.js`).catch(reportError), useStyleSheet(name), awaitRights()]);
  if (page.signal.aborted) return;
  // A browser does not try again to import a module that failed to load.
  if (!module) return fill(root, errorState(new Error("The server did not send the files of this page."), () => location.reload()));
  try {
    fill(root);
    await module.show(page);
  } catch (error) {
    if (!isAbort(error)) fill(root, errorState(error, showPage));
  }
}

/** Asks before unsaved work is lost. @returns {Promise<boolean>} */
export async function mayLeave() {
  if (!shown.page.hasUnsavedWork?.()) return true;
  const body = h("p", "What you have changed here is not saved.");
  const options = { action: "Discard", closeLabel: "Keep editing", isDangerous: true, namesCluster: false };
  return Boolean(await dialog({ title: "Discard your changes?", body, ...options }));
}

/** @returns {Promise<void>} */
async function followAddress() {
  if (location.href === shown.address) return;
  // A new address of etcdctl was opened in this tab.
  if (location.hash.startsWith("#secret=")) return location.reload();
  if (!(await mayLeave())) return location.replace(shown.address);
  const { name, params } = currentRoute();
  if (name !== shown.name || !shown.page.onParams) return showPage();
  shown.address = location.href;
  shown.page.params = params;
  shown.page.onParams();
}

/** Only the present page's style sheet applies, so that pages can use the same class names. @param {string} name @returns {Promise<void>} */
function useStyleSheet(name) {
  if (!styleSheets.has(name)) {
    const link = document.head.appendChild(h("link", { rel: "stylesheet", href: `pages/${name}/${name}.css` }));
    styleSheets.set(name, { link, loaded: new Promise((resolve) => (link.onload = link.onerror = resolve)) });
  }
  for (const [owner, { link }] of styleSheets) link.media = owner === name ? "all" : "not all";
  return styleSheets.get(name).loaded;
}
