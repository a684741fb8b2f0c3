// The table of roles with their permissions, and the changes to them.

import { h } from "../../lib/dom.js";
import { count, plural } from "../../lib/format.js";
import { icon } from "../../lib/icons.js";
import { paged } from "../../lib/paging.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { emptyState, field, table } from "../../lib/widgets.js";
import { callAuth, change } from "./change.js";
import { describe, permissionFields, permissionFrom } from "./permissions.js";

/** @typedef {import("./access.js").Access} Access */
/** @typedef {import("../../lib/rights.js").Role} Role */
/** @typedef {import("../../lib/dom.js").Child} Child */

const NAMED_USERS_MAX = 5;

/** @param {Access} access @param {Role[]} roles @returns {HTMLElement} */
export function rolesCard(access, roles) {
  if (roles.length === 0) return h("div.card", emptyState("lock", "No roles", "A role lets its users read or write a key, a prefix or a range."));
  const { rows, footer } = paged(roles);
  const columns = [
    { title: "Role", class: "name", cell: (role) => h("strong", visible(role.name)) },
    { title: "Permissions", cell: (role) => permissions(access, role) },
    access.isAdmin && { title: "Users", class: "name", cell: (role) => h("span.muted", userNames(usersOf(access, role)) ?? "None") },
    access.mayChange && { title: "Actions", class: "actions", cell: (role) => role.name !== "root" && actions(access, role) },
  ];
  return h("section.card.roles", { "aria-label": "Roles" }, table(columns.filter(Boolean), rows, (role) => role.name), footer);
}

/** @param {Access} access @returns {Promise<void>} */
export function addRole(access) {
  return change(access, {
    title: "Add a role",
    body: field("Name", h("input", { name: "name", required: true, autocomplete: "off", spellcheck: "false" })),
    action: "Add role",
    onSubmit: async ({ name }) => {
      await callAuth("role/add", { name });
      return ["The role ", visible(name), " was added."];
    },
  });
}

/** @param {Access} access @param {Role} role @returns {Child} */
function permissions(access, role) {
  if (role.name === "root") return "Everything: all keys, the members, users and roles";
  if (role.permissions.length === 0) return h("span.muted", "None");
  return role.permissions.map((permission) => {
    const words = h("span", describe(permission));
    const label = `Revoke from ${escapeBytes(role.name)}: ${words.textContent}`;
    const onclick = () => revoke(access, role, permission);
    const button = h("button.small.quiet.danger", { "aria-label": label, title: "Revoke", onclick }, icon("close"));
    return h("div.permission", { "data-key": `${permission.key} ${permission.range_end}` }, words, access.mayChange && button);
  });
}

/** @param {Access} access @param {Role} role @returns {Child} */
function actions(access, role) {
  const name = escapeBytes(role.name);
  return [
    h("button.small", { "aria-label": `Grant to ${name}`, onclick: () => grant(access, role) }, "Grant"),
    h("button.small.quiet.danger", { "aria-label": `Delete ${name}`, onclick: () => deleteRole(access, role) }, icon("trash")),
  ];
}

/** @param {Access} access @param {Role} role @returns {Promise<void>} */
function grant(access, role) {
  return change(access, {
    title: ["Grant a permission to ", visible(role.name)],
    body: permissionFields(role.permissions),
    action: "Grant",
    onSubmit: async (values) => {
      await callAuth("role/grant", { name: role.name, perm: permissionFrom(values) });
      return "The permission was granted.";
    },
  });
}

/** @param {Access} access @param {Role} role @param {import("../../lib/rights.js").Permission} permission @returns {Promise<void>} */
function revoke(access, role, permission) {
  return change(access, {
    title: ["Revoke a permission from ", visible(role.name), "?"],
    body: [h("p", describe(permission)), affected(access, role)],
    action: "Revoke",
    isDangerous: true,
    onSubmit: async () => {
      await callAuth("role/revoke", { role: role.name, key: permission.key, range_end: permission.range_end });
      return "The permission was revoked.";
    },
  });
}

/** @param {Access} access @param {Role} role @returns {Promise<void>} */
function deleteRole(access, role) {
  return change(access, {
    title: ["Delete the role ", visible(role.name), "?"],
    body: [h("p", `It has ${plural(role.permissions.length, "permission")}.`), affected(access, role)],
    action: "Delete",
    isDangerous: true,
    onSubmit: async () => {
      await callAuth("role/delete", { role: role.name });
      return ["The role ", visible(role.name), " was deleted."];
    },
  });
}

/** @param {Access} access @param {Role} role @returns {HTMLElement} */
function affected(access, role) {
  const users = usersOf(access, role);
  if (users.length === 0) return h("p.muted", "No user has this role.");
  return h("p.muted", `This applies at once to ${plural(users.length, "user")}: `, userNames(users), ".");
}

/** @param {Access} access @param {Role} role @returns {string[]} */
function usersOf(access, role) {
  return access.users.filter((user) => user.roles.includes(role.name)).map((user) => user.name);
}

/** @param {string[]} names @returns {Child} null if there are none */
function userNames(names) {
  if (names.length === 0) return null;
  const more = names.length - NAMED_USERS_MAX;
  return [names.slice(0, NAMED_USERS_MAX).map((name, index) => [index > 0 && ", ", visible(name)]), more > 0 && ` and ${count(more)} more`];
}
