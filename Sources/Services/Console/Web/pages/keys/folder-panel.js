// Beside the tree while no key is selected: the prefix's totals, and its changes as they happen.

import { toBase64 } from "../../lib/bytes.js";
import { toastError } from "../../lib/dialog.js";
import { h, patch } from "../../lib/dom.js";
import { count, instant, size, UNKNOWN } from "../../lib/format.js";
import { freshness } from "../../lib/freshness.js";
import { icon } from "../../lib/icons.js";
import { href } from "../../lib/router.js";
import { visible } from "../../lib/visible.js";
import { badge, emptyState, facts, table } from "../../lib/widgets.js";
import { deletePrefix } from "./deletion.js";
import { exportPrefix } from "./export.js";
import { importFile } from "./import.js";
import { undoPrefix } from "./undo.js";

const TONES = { created: "good", changed: "accent", deleted: "bad" };

/**
 * @param {HTMLElement} element
 * @param {{place: import("./place.js").Place, tree: import("./tree.js").Tree, live: import("./live.js").Live, onWrite: () => void}} parts
 */
export function drawFolderPanel(element, { place, tree, live, onWrite }) {
  const { prefix, listing } = tree.root;
  const { isV2 } = place.store;
  const isEverything = prefix.length === 0 || (isV2 && prefix.length === 1);
  const isWhole = listing && !listing.isPartial;
  const mayChangeAll = isWhole && place.mayWritePrefix(prefix);
  const mayDelete = mayChangeAll && !isEverything && (isV2 || listing.children.length > 0);
  const context = { onWrite, signal: tree.signal };
  const button = (tag, name, label, act) => h(tag, { "data-key": name, onclick: () => act().catch(toastError) }, icon(name), label);
  const known = (format, value) => (listing ? format(value) : UNKNOWN);
  patch(element,
    h("header.panel-head",
      h("div.panel-title.wrap",
        isEverything ? h("h2", isV2 ? "All v2 keys" : "All keys") : h("h2.mono", visible(prefix)), h("span.grow"),
        !isV2 && h("a.button", { href: href("load", { prefix, separator: place.page.params.bytes("separator") }) }, icon("load"), "Space"),
        !isV2 && [
          isWhole && listing.children.length > 0 && button("button", "download", "Export…", () => exportPrefix(prefix, tree.signal)),
          place.mayCreate && button("button", "file", "Import…", () => importFile(prefix, context)),
          mayChangeAll && button("button", "clock", "Undo…", () => undoPrefix(prefix, live, context)),
        ],
        mayDelete &&
          button("button.danger", "trash", isV2 ? "Delete directory…" : "Delete prefix…", () => deletePrefix(place, onWrite, tree.signal))),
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
  if (freshness.doubt) return emptyState("alert", "Changes cannot be followed", "These keys are possibly old.");
  if (live.tree.root.error) return null;
  if (live.mode === "polling") return emptyState("refresh", "Refreshed from time to time", `${live.reason} A larger folder is read less often.`);
  if (live.changes.length === 0) return emptyState("clock", "No changes yet", "Changes to these keys appear here as they happen.");
  const columns = [
    { title: "Change", cell: ({ kind }) => badge(TONES[kind], kind) },
    { title: "Key", class: "mono", cell: ({ key }) => h("a.clip", { href: place.keyHref(key) }, visible(key, { bytesMax: 200 })) },
    { title: "Revision", class: "number wide-only", cell: ({ revision }) => count(revision) },
    { title: "Seen at", class: "muted", cell: ({ at }) => instant(at) },
  ];
  return table(columns, live.changes, ({ key, revision }) => `${revision} ${toBase64(key)}`);
}
