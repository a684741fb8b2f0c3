// The table of users, and the changes to them.

import { logIn } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { icon } from "../../lib/icons.js";
import { paged } from "../../lib/paging.js";
import { href } from "../../lib/router.js";
import { changeSession, session, userName } from "../../lib/session.js";
import { escapeBytes, visible } from "../../lib/visible.js";
import { badge, emptyState, field, notice, table } from "../../lib/widgets.js";
import { callAuth, change } from "./change.js";

/** @typedef {import("./access.js").Access} Access */
/** @typedef {import("./access.js").User} User */
/** @typedef {import("../../lib/dom.js").Child} Child */

/** @param {Access} access @param {User[]} users @returns {HTMLElement} */
export function usersCard(access, users) {
  if (users.length === 0) return h("div.card", emptyState("user", "No users", "A user logs in with a password or a certificate, and has roles."));
  const { rows, footer } = paged(users);
  const columns = [
    { title: "User", class: "name", cell: (user) => [h("strong", visible(user.name)), isSelf(access, user) && h("small.muted", " you")] },
    { title: "Roles", cell: (user) => h("div.row.wrap", user.roles.map(roleChip), user.roles.length === 0 && h("span.muted", "None")) },
    access.mayChange && { title: "Actions", class: "actions", cell: (user) => actions(access, user) },
  ];
  return h("section.card", { "aria-label": "Users" }, table(columns.filter(Boolean), rows, (user) => user.name), footer);
}

/** @param {Access} access @returns {Promise<void>} */
export function addUser(access) {
  const passwords = h("fieldset.stack", passwordFields());
  const onchange = (event) => (passwords.disabled = passwords.hidden = event.target.checked);
  return change(access, {
    title: "Add a user",
    body: [
      field("Name", h("input", { name: "name", required: true, autocomplete: "off", spellcheck: "false" })),
      passwords,
      h("label.row", h("input", { type: "checkbox", name: "noPassword", onchange }), "No password: the user has a client certificate"),
    ],
    action: "Add user",
    onSubmit: async (values) => {
      const credentials = values.noPassword ? { options: { no_password: true } } : { password: checkedPassword(values) };
      await callAuth("user/add", { name: values.name, ...credentials });
      return ["The user ", visible(values.name), " was added, with no roles yet."];
    },
  });
}

/** @param {string} name @returns {HTMLElement} */
function roleChip(name) {
  return name === "root" ? badge("accent", name) : h("a.badge.neutral", { href: href("access", { view: "roles", name }) }, visible(name));
}

/** @param {Access} access @param {User} user @returns {Child} */
function actions(access, user) {
  const name = escapeBytes(user.name);
  const button = (tag, label, run, content) => h(tag, { "aria-label": label, onclick: () => run(access, user) }, content);
  const remove = button("button.small.quiet.danger", `Delete ${name}`, deleteUser, icon("trash"));
  if (isProtected(access, user)) Object.assign(remove, { disabled: true, title: "root cannot be deleted while authentication is enabled" });
  return [
    button("button.small", `Roles of ${name}`, editRoles, "Roles"),
    button("button.small", `Password of ${name}`, setPassword, "Password"),
    remove,
  ];
}

/** @param {Access} access @param {User} user @returns {Promise<void>} */
function editRoles(access, user) {
  const names = [...new Set(["root", ...access.roles.map((role) => role.name), ...user.roles])];
  const lockout = h("label.stack", { hidden: true },
    notice("bad", h("strong", "You lock yourself out. "), "Without the role root you cannot manage users or undo this change."),
    h("span.row", h("input", { type: "checkbox", name: "confirmed" }), "Give up my own role root"));
  const boxes = names.map((name) => h("input", { type: "checkbox", checked: user.roles.includes(name) }));
  boxes[0].disabled = isProtected(access, user);
  boxes[0].onchange = () => (lockout.hidden = boxes[0].checked || !isSelf(access, user));
  const choice = (name, index) => h("label.row", boxes[index], visible(name), index === 0 && h("span.muted", "may do everything"));
  const held = new Set(user.roles);
  return change(access, {
    title: ["Roles of ", visible(user.name)],
    body: [h("div.choices", names.map(choice)), lockout],
    action: "Save",
    onSubmit: async ({ confirmed }) => {
      if (!lockout.hidden && !confirmed) throw new Error("Confirm that you give up your own role root, or keep it.");
      // The role root comes last, because the other changes need it.
      for (const [index, role] of [...names.entries()].reverse()) {
        if (boxes[index].checked === held.has(role)) continue;
        await (held.has(role) ? callAuth("user/revoke", { name: user.name, role }) : callAuth("user/grant", { user: user.name, role }));
        if (!held.delete(role)) held.add(role);
      }
      return ["The roles of ", visible(user.name), " were saved."];
    },
  });
}

/** @param {Access} access @param {User} user @returns {Promise<void>} */
function setPassword(access, user) {
  return change(access, {
    title: ["New password for ", visible(user.name)],
    body: [
      h("p.muted", "Clients of this user have to log in again, with the new password."),
      isSelf(access, user) && !session.login && notice("warn", "etcdctl connects as this user. Restart it with the new password."),
      passwordFields(),
    ],
    action: "Change password",
    onSubmit: async (values) => {
      await callAuth("user/changepw", { name: user.name, password: checkedPassword(values) });
      if (session.login?.user === user.name) await logIn(user.name, values.password);
      return ["The password of ", visible(user.name), " was changed."];
    },
  });
}

/** @param {Access} access @param {User} user @returns {Promise<void>} */
function deleteUser(access, user) {
  return change(access, {
    title: ["Delete the user ", visible(user.name), "?"],
    body: [
      h("p", "Its clients lose their access immediately. Its keys and roles are kept."),
      isSelf(access, user) && notice("bad", h("strong", "You lock yourself out. "), "You are logged in as this user."),
    ],
    action: "Delete",
    isDangerous: true,
    mustType: isSelf(access, user) ? "delete" : undefined,
    onSubmit: async () => {
      await callAuth("user/delete", { name: user.name });
      if (session.login?.user === user.name) changeSession({ login: null });
      return ["The user ", visible(user.name), " was deleted."];
    },
  });
}

/** @returns {HTMLElement[]} */
function passwordFields() {
  const input = (name) => h("input", { name, type: "password", required: true, autocomplete: "new-password" });
  return [field("Password", input("password")), field("Password again", input("again"))];
}

/** @param {Record<string, string>} values @returns {string} */
function checkedPassword({ password, again }) {
  if (password !== again) throw new Error("The two passwords differ.");
  return password;
}

/** @param {Access} access @param {User} user @returns {boolean} */
function isSelf(access, user) {
  return access.isEnabled && user.name === userName();
}

/** The cluster always keeps this administrator. @param {Access} access @param {User} user @returns {boolean} */
function isProtected(access, user) {
  return access.isEnabled && user.name === "root";
}
