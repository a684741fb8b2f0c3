// The page on space and load. Only the view that is shown asks the cluster.
//
// #/load?tab=traffic|watches &prefix=P&separator=S &by=live|history|keys &each=key &seconds=N

import { fill, h } from "../../lib/dom.js";
import { href } from "../../lib/router.js";
import { isSnapshot } from "../../lib/session.js";
import { pageHeader, tabs } from "../../lib/widgets.js";
import { NO_BYTES, separatorOf } from "../keys/prefix.js";
import { showSpace } from "./space.js";
import { showTraffic } from "./traffic.js";
import { showWatches } from "./watches.js";

/**
 * @typedef {object} View what each view gets
 * @property {HTMLElement} root
 * @property {import("../../lib/router.js").Params} params
 * @property {Uint8Array} prefix
 * @property {Uint8Array} separator
 * @property {(changes: import("../../lib/router.js").Values) => string} address the present one, with changes
 * @property {(name: Uint8Array, isFolder: boolean) => string} keysAddress of a prefix or key on the keys page
 * @property {AbortSignal} signal
 */

const VIEWS = [
  { name: null, title: "Space", show: showSpace },
  { name: "traffic", title: "Traffic", show: showTraffic },
  { name: "watches", title: "Watches", show: showWatches },
];

/** @param {import("../../lib/router.js").Page} page */
export function show({ root, params, signal }) {
  const views = isSnapshot() ? VIEWS.slice(0, 1) : VIEWS;
  const current = views.find(({ name }) => name === params.get("tab")) ?? views[0];
  const address = (changes) => href("load", params.with(changes));
  const keysAddress = (name, isFolder) => href("keys", { [isFolder ? "prefix" : "key"]: name, separator: params.bytes("separator") });
  const body = h("div.load-view");
  const links = views.map((view) => ({ title: view.title, href: address({ tab: view.name }), isCurrent: view === current }));
  fill(root, pageHeader("Space and load"), views.length > 1 && tabs("Views", links), body);
  current.show({ root: body, params, prefix: params.bytes("prefix") ?? NO_BYTES, separator: separatorOf(params), address, keysAddress, signal });
}
