// The page of leases and locks: the tabs, the search field, and the refreshing of the view that the address names.

import { h, patch } from "../../lib/dom.js";
import { icon } from "../../lib/icons.js";
import { poll } from "../../lib/poll.js";
import { href, navigate } from "../../lib/router.js";
import { shortcut } from "../../lib/shortcuts.js";
import { escapeBytes, unescapeBytes } from "../../lib/visible.js";
import { errorState, explain, loadingState, notice, pageHeader, tabs } from "../../lib/widgets.js";
import { LeaseView } from "./lease-view.js";
import { ListView } from "./list-view.js";
import { LocksView } from "./locks-view.js";

/**
 * @typedef {object} View
 * @property {() => Promise<void>} load
 * @property {() => import("../../lib/dom.js").Child} content only after `load` has succeeded
 */

/** @typedef {{prefix: Uint8Array, signal: AbortSignal, refresh: () => void}} Context */

/** @param {import("../../lib/router.js").Page} page */
export function show(page) {
  const header = h("div.stack");
  const body = h("div.stack");
  let shown = null;
  page.root.append(header, body);
  page.onParams = () => {
    const identity = href("leases", page.params.with({ page: null }));
    if (shown?.identity === identity) return shown.refresh();
    shown?.controller.abort();
    const controller = new AbortController();
    patch(header, pageHeader("Leases and locks", null, searchForm(page.params)), viewTabs(page.params));
    shown = { identity, controller, refresh: showView(body, page.params, AbortSignal.any([page.signal, controller.signal])) };
  };
  page.onParams();
  shortcut("/", "Search", () => header.querySelector("input").select(), page.signal);
}

/** @param {HTMLElement} body @param {import("../../lib/router.js").Params} params @param {AbortSignal} signal @returns {() => void} refreshes it */
function showView(body, params, signal) {
  const context = { prefix: params.bytes("prefix") ?? new Uint8Array(), signal, refresh };
  const view = params.get("id") != null ? new LeaseView(context, params.get("id")) : new (isLocks(params) ? LocksView : ListView)(context);
  let [isLoaded, waitsForLogin] = [false, false];
  const load = async () => {
    if (waitsForLogin) return;
    await view.load();
    signal.throwIfAborted();
    isLoaded = true;
    patch(body, view.content());
  };
  const onError = (error) => {
    // The user has declined to log in, and is not asked again every few seconds.
    waitsForLogin = Boolean(error.needsLogin);
    if (isLoaded && !waitsForLogin) patch(body, notice("warn", h("strong", "This is out of date. "), explain(error)), view.content());
    else patch(body, h("div.card", errorState(error, refresh)));
  };
  const loadNow = poll(load, { milliseconds: 3000, signal, onError });
  function refresh() {
    waitsForLogin = false;
    loadNow();
  }
  patch(body, h("div.card", loadingState(6)));
  return refresh;
}

/** @param {import("../../lib/router.js").Params} params @returns {boolean} */
function isLocks(params) {
  return params.get("view") === "locks";
}

/** @param {import("../../lib/router.js").Params} params @returns {HTMLElement} */
function viewTabs(params) {
  const prefix = params.bytes("prefix");
  return tabs("Views", [
    { title: "Leases", href: href("leases", { prefix }), isCurrent: !isLocks(params) },
    { title: "Locks and elections", href: href("leases", { view: "locks", prefix }), isCurrent: isLocks(params) },
  ]);
}

/** @param {import("../../lib/router.js").Params} params @returns {HTMLElement} */
function searchForm(params) {
  const onsubmit = (event) => {
    event.preventDefault();
    const text = event.currentTarget.elements.search.value;
    if (/^[-\da-f][\da-f]{14,15}$/i.test(text.trim())) navigate("leases", { id: text.trim() });
    else navigate("leases", { view: params.get("view"), prefix: text ? unescapeBytes(text) : null });
  };
  const [label, value] = ["Key prefix or lease ID", escapeBytes(params.bytes("prefix") ?? "")];
  // The key makes `patch` replace the field when the address has another prefix.
  return h("form.search", { role: "search", "data-key": value, onsubmit }, icon("search"),
    h("input", { name: "search", value, "aria-label": label, placeholder: label, autocomplete: "off", spellcheck: "false" }));
}
