// The busiest prefixes, users and addresses, summed over the members.

import { Code, post } from "../../lib/api.js";
import { fromBase64, toBase64 } from "../../lib/bytes.js";
import { fill, h } from "../../lib/dom.js";
import { duration, plural, short, size } from "../../lib/format.js";
import { visible } from "../../lib/visible.js";
import { card, emptyState, meter, notice, table } from "../../lib/widgets.js";
import { foldersOf, pathLinks } from "../keys/prefix.js";
import { keepFresh } from "./refresh.js";

const ROWS_MAX = 15;
const WINDOWS = [{ seconds: 10, title: "10 s" }, { seconds: 60, title: "1 min" }, { seconds: 300, title: "5 min" }];

/** @param {import("./load.js").View} view */
export function showTraffic(view) {
  const { root, params, prefix, separator, address, signal } = view;
  const chosen = WINDOWS.find(({ seconds }) => String(seconds) === params.get("seconds")) ?? WINDOWS[1];
  const link = (window) => h("a", { href: address({ seconds: window.seconds }), "aria-current": window === chosen && "true" }, window.title);
  const body = h("div.load-view");
  fill(root,
    h("div.row.path-bar",
      pathLinks(prefix, separator, (step) => address({ prefix: step.length ? step : null })), h("span.grow"),
      h("nav.segments", { "aria-label": "Period" }, WINDOWS.map(link))),
    body);

  const request = { prefix: toBase64(prefix), separator: toBase64(separator), seconds: chosen.seconds, limit: ROWS_MAX };
  const onError = (error) => {
    if (error.code !== Code.unimplemented) throw error;
    return h("div.card", emptyState("load", "These members do not count their traffic", "Upstream etcd does not collect these statistics."));
  };
  keepFresh(body, (options) => post("top", request, options).then((top) => lists(view, top), onError), signal);
}

/** @param {import("./load.js").View} view @param {object} top a TopResponse */
function lists(view, top) {
  const seconds = Math.max(1, Number(top.milliseconds ?? 0) / 1000);
  const note = `Last ${duration(seconds)}${top.estimated ? ", estimated from samples" : ""}`;
  const list = (title, column, rows, name, listNote, nothing = "No reads or writes in this period.") =>
    card({ title, note: listNote }, rows?.length ? rates(rows, column, name, seconds) : h("p.card-body.muted", nothing));
  const plain = (row) => [visible(fromBase64(row.name), { bytesMax: 200 }), row.is_prefix && "*"];
  const scope = view.prefix.length > 0 && "Of all keys";
  return [
    top.members_answered < top.members &&
      notice("warn", `Only ${top.members_answered} of ${plural(top.members, "member")} answered. The clients of the others are missing here.`),
    list("Busiest prefixes", "Prefix or key", top.prefixes, (row) => prefixLink(view, row), note),
    top.partial ? notice("neutral", "This covers only the keys that you may read. Users and addresses are shown only to root.") : [
      list("Busiest users", "User", top.users, plain, scope, "No client with a login has read or written in this period."),
      list("Busiest addresses", "Address", top.addresses, plain, scope),
    ],
  ];
}

/** A folder leads to the traffic below it, and anything else to the keys. @param {import("./load.js").View} view @param {object} row */
function prefixLink({ prefix, separator, address, keysAddress }, row) {
  const name = fromBase64(row.name);
  const isFolder = foldersOf(name, separator).at(-1)?.length === name.length;
  const href = row.is_prefix && isFolder && name.length > prefix.length ? address({ prefix: name }) : keysAddress(name, Boolean(row.is_prefix));
  return h("a.mono", { href }, visible(name, { bytesMax: 200 }), row.is_prefix && !isFolder && "*");
}

/** @param {object[]} rows @param {string} title @param {Function} name @param {number} seconds */
function rates(rows, title, name, seconds) {
  const operations = (row) => Number(row.reads ?? 0) + Number(row.writes ?? 0);
  const most = Math.max(...rows.map(operations));
  const rate = (column, field, format) =>
    ({ title: column, class: "number", cell: (row) => (Number(row[field] ?? 0) ? format(Number(row[field]) / seconds) : h("span.muted", "–")) });
  const bytes = (value) => `${value < 1 ? "<1 B" : size(value)}/s`;
  const often = (value) => (value < 0.01 ? "<0.01" : short(value));
  return table([
    { title, class: "name", cell: (row) => h("div.clip", name(row)) },
    { title: "Operations", class: "share", cell: (row) => meter(operations(row) / most) },
    rate("Reads/s", "reads", often), rate("Writes/s", "writes", often), rate("Read", "read_bytes", bytes), rate("Written", "write_bytes", bytes),
  ], rows, (row) => `${row.is_prefix} ${row.name}`);
}
