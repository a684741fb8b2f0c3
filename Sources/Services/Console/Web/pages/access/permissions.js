// Permissions in words, and the form that makes one.

import { compare, equal, prefixEnd, prefixRange, toBase64 } from "../../lib/bytes.js";
import { fill, h } from "../../lib/dom.js";
import { rangeOf } from "../../lib/rights.js";
import { unescapeBytes, visible } from "../../lib/visible.js";
import { field, notice } from "../../lib/widgets.js";

/** @typedef {import("../../lib/rights.js").Permission} Permission */
/** @typedef {import("../../lib/dom.js").Child} Child */

const TYPES = { READ: "Read", WRITE: "Write", READWRITE: "Read and write" };
const SCOPES = { prefix: "Keys with a prefix", key: "One key", range: "A range of keys", all: "All keys" };

/** Such as "Read keys that start with /a/". @param {Permission} permission @returns {Child} */
export function describe(permission) {
  const { start, end } = rangeOf(permission);
  const key = (bytes) => h("code.key-name", visible(bytes));
  const type = `${TYPES[permission.permType ?? "READ"]} `;
  if (!permission.range_end) return [type, "the key ", key(start)];
  if (!end) return compare(start, Uint8Array.of(0)) <= 0 ? [type, "all keys"] : [type, "all keys from ", key(start), " on"];
  if (equal(end, prefixEnd(start))) return [type, "keys that start with ", key(start)];
  return [type, "keys from ", key(start), " up to but not including ", key(end)];
}

/** The inputs for `permissionFrom`, with a line that says what they mean. @param {Permission[]} held by the role @returns {HTMLElement} */
export function permissionFields(held) {
  const select = (name, options) => h("select", { name }, Object.entries(options).map(([value, title]) => h("option", { value }, title)));
  const input = (name) => h("input.mono", { name, autocomplete: "off", spellcheck: "false", autofocus: name === "key" });
  const [type, scope, key, end] = [select("type", TYPES), select("scope", SCOPES), input("key"), input("end")];
  const keyField = field("Key or prefix", key, "Write other bytes as \\xff, and a backslash as \\\\.");
  const endField = field("End of the range", end, "The first key that is not in it.");
  const meaning = h("div.stack", { role: "status" });
  const oninput = () => {
    [keyField.hidden, endField.hidden] = [scope.value === "all", scope.value !== "range"];
    const values = { type: type.value, scope: scope.value, key: key.value, end: end.value };
    fill(meaning, !mistakeIn(values) && effect(permissionFrom(values), held));
  };
  oninput();
  return h("div.stack", { oninput }, h("div.pair", field("Access", type), field("Applies to", scope)), keyField, endField, meaning);
}

/** A role has one permission for a range, so a grant can take a right away. @param {Permission} wanted @param {Permission[]} held @returns {Child} */
function effect(wanted, held) {
  const replaced = held.find(({ key, range_end: end }) => key === wanted.key && end === wanted.range_end);
  const isLoss = replaced && wanted.permType !== "READWRITE" && wanted.permType !== (replaced.permType ?? "READ");
  const loss = `This takes away a right to ${wanted.permType === "READ" ? "write" : "read"}. `;
  return [notice("accent", describe(wanted)), isLoss && notice("warn", h("strong", loss), "It replaces: ", describe(replaced))];
}

/** @param {Record<string, string>} values @returns {Permission} */
export function permissionFrom(values) {
  if (mistakeIn(values)) throw new Error(mistakeIn(values));
  const key = unescapeBytes(values.scope === "all" ? "" : values.key);
  if (values.scope === "all" || values.scope === "prefix") return { permType: values.type, ...prefixRange(key) };
  return { permType: values.type, key: toBase64(key), range_end: values.scope === "range" ? toBase64(unescapeBytes(values.end)) : undefined };
}

/** @param {Record<string, string>} values @returns {string | null} */
function mistakeIn({ scope, key, end }) {
  if (scope !== "all" && !key) return 'Give a key or a prefix, or choose "All keys".';
  if (scope === "range" && compare(unescapeBytes(key), unescapeBytes(end)) >= 0) return `The end "${end}" must come after the key "${key}".`;
  return null;
}
