// Who has watches open, on each member.

import { get } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { count, hexID, plural } from "../../lib/format.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { badge, card, explain, table } from "../../lib/widgets.js";
import { keepFresh } from "./refresh.js";

const ROWS_MAX = 50;

const COLUMNS = [
  { title: "Address", class: "name", cell: (row) => h("div.clip", visible(row.client)) },
  { title: "User", class: "name", cell: (row) => h("div.clip", row.user ? visible(row.user) : h("span.muted", "Without a login")) },
  { title: "Streams", class: "number", cell: (row) => count(row.streams) },
  { title: "Watches", class: "number", cell: (row) => count(row.watches) },
  { title: "Behind", class: "number", cell: (row) => (Number(row.slow_watches) ? badge("warn", count(row.slow_watches)) : "0") },
  { title: "Unsent events", class: "number", cell: (row) => count(row.pending_events) },
];

/** @param {import("./load.js").View} view */
export function showWatches({ root, signal }) {
  keepFresh(root, async (options) => (await get("watches", options)).members.map(memberCard), signal);
}

/** @param {object} member */
function memberCard({ id, name, clients, watchers, error }) {
  const total = clients?.watches ?? watchers;
  const rows = clients?.busiest.slice(0, ROWS_MAX) ?? [];
  const rest = Number(clients?.clients ?? 0) - rows.length;
  const nothing = clients ? "No client has a watch open." : error ? explain(new Error(error)) : "This member does not say who has them.";
  return card({ title: name ? escapeBytes(name) : hexID(id), note: total != null && plural(total, "watch", "watches") },
    rows.length ? table(COLUMNS, rows, (row) => `${row.client} ${row.user}`) : h("p.card-body.muted", nothing),
    rest > 0 && h("footer.muted", `and ${plural(rest, "client")} with fewer watches`));
}
