// Beside the tree while no key is selected: the prefix's totals, and its changes as they happen.

import { toBase64 } from "../../lib/bytes.js";
import { h, patch } from "../../lib/dom.js";
import { clock, count, size, UNKNOWN } from "../../lib/format.js";
import { icon } from "../../lib/icons.js";
import { href } from "../../lib/router.js";
import { canWrite } from "../../lib/session.js";
import { visible } from "../../lib/visible.js";
import { badge, emptyState, facts, table } from "../../lib/widgets.js";

const TONES = { created: "good", changed: "accent", deleted: "bad" };

/**
 * @param {HTMLElement} element
 * @param {{place: import("./place.js").Place, tree: import("./tree.js").Tree, live: import("./live.js").Live, onDelete: () => void}} parts
 */
export function drawFolderPanel(element, { place, tree, live, onDelete }) {
  const { prefix, listing } = tree.root;
  const { isV2 } = place.store;
  const isEverything = prefix.length === 0 || (isV2 && prefix.length === 1);
  const mayDelete = canWrite() && !isEverything && listing && !listing.isPartial && (isV2 || listing.children.length > 0);
  const known = (format, value) => (listing ? format(value) : UNKNOWN);
  patch(element,
    h("header.panel-head",
      h("div.panel-title",
        isEverything ? h("h2", isV2 ? "All v2 keys" : "All keys") : h("h2.mono", visible(prefix)), h("span.grow"),
        !isV2 && h("a.button", { href: href("load", { prefix, separator: place.page.params.bytes("separator") }) }, icon("load"), "Space"),
        mayDelete && h("button.danger", { onclick: onDelete }, icon("trash"), isV2 ? "Delete directory…" : "Delete prefix…")),
      facts([
        !isV2 && ["Keys", known(count, listing?.keys)],
        !isV2 && ["Size", known(size, listing?.size)],
        ["Directly below", known(count, listing?.count)],
        !isV2 && ["At revision", known(count, listing?.revision)],
      ])),
    h("div.panel-body.changes", changes(place, live)));
}

/** @param {import("./place.js").Place} place @param {import("./live.js").Live} live */
function changes(place, live) {
  if (live.mode === "off" || place.store.isV2) return emptyState("key", "Choose a key", "Its value appears here.");
  if (live.mode === "polling") return emptyState("refresh", "Refreshed from time to time", `${live.reason} A larger folder is read less often.`);
  if (live.changes.length === 0) return emptyState("clock", "No changes yet", "Changes to these keys appear here as they happen.");
  const columns = [
    { title: "Change", cell: ({ kind }) => badge(TONES[kind], kind) },
    { title: "Key", class: "mono", cell: ({ key }) => h("a.clip", { href: place.keyHref(key) }, visible(key, { bytesMax: 200 })) },
    { title: "Revision", class: "number wide-only", cell: ({ revision }) => count(revision) },
    { title: "Seen at", class: "number muted", cell: ({ at }) => clock(at) },
  ];
  return table(columns, live.changes, ({ key, revision }) => `${revision} ${toBase64(key)}`);
}
