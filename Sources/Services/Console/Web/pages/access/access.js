// The page of users and roles. An administrator sees and changes all; other users see only their own roles.

import { Code, isAbort, post } from "../../lib/api.js";
import { h, patch } from "../../lib/dom.js";
import { count } from "../../lib/format.js";
import { icon } from "../../lib/icons.js";
import { mapConcurrently, poll } from "../../lib/poll.js";
import { authStatus, loadRole, ownRoles } from "../../lib/rights.js";
import { href, navigate } from "../../lib/router.js";
import { canWrite, isSnapshot, userName } from "../../lib/session.js";
import { shortcut } from "../../lib/shortcuts.js";
import { visible } from "../../lib/visible.js";
import { emptyState, errorState, explain, loadingState, notice, pageHeader, tabs } from "../../lib/widgets.js";
import { addRole, rolesCard } from "./roles.js";
import { addUser, usersCard } from "./users.js";

/** @typedef {{name: string, roles: string[]}} User */

/**
 * @typedef {object} Access
 * @property {boolean} isEnabled
 * @property {boolean} isAdmin
 * @property {string} [revision]
 * @property {boolean} mayChange
 * @property {User[]} users
 * @property {import("../../lib/rights.js").Role[] | null} roles null if the console does not know who its user is
 * @property {() => Promise<void>} reload
 * @property {AbortSignal} signal
 */

const TITLE = "Users and roles";
const CHECK_MILLISECONDS = 5000;

/** @param {import("../../lib/router.js").Page} page @returns {Promise<void>} */
export async function show(page) {
  const { root, signal } = page;
  let [access, failure] = [null, null];
  const draw = () => access && patch(root,
    failure && notice("warn", h("strong", "This is out of date. "), explain(failure)),
    access.isAdmin ? everyone(access, page.params) : ownAccess(access));
  async function reload() {
    try {
      [access, failure] = [{ ...(await load(signal)), reload, signal }, null];
      draw();
    } catch (error) {
      [access, failure] = [null, error];
      if (!isAbort(error)) patch(root, pageHeader(TITLE), h("div.card", errorState(error, reload)));
    }
  }
  page.onParams = draw;
  shortcut("/", "Filter by name", () => root.querySelector("input")?.select(), signal);
  patch(root, pageHeader(TITLE), h("div.card", loadingState()));
  await reload();
  if (isSnapshot()) return;
  // Every change to a user or role raises the revision in the status.
  const check = async () => {
    if (!access) return failure.needsLogin ? undefined : reload();
    const { authRevision } = await post("v3/auth/status", {}, { signal, asksForLogin: false });
    if (failure || authRevision !== access.revision) await reload();
  };
  const onError = (error) => {
    // etcd before 3.7 tells the status only to an administrator.
    if (error.code !== Code.permissionDenied) failure = error;
    draw();
  };
  poll(check, { milliseconds: CHECK_MILLISECONDS, signal, onError });
}

/** @param {AbortSignal} signal @returns {Promise<Omit<Access, "reload" | "signal">>} */
async function load(signal) {
  const status = await authStatus({ signal });
  if (!status.isAdmin) return { ...status, mayChange: false, users: [], roles: await ownRoles(signal) };
  const ask = (path, body) => post(`v3/auth/${path}`, body, { signal });
  const [{ users = [] }, { roles = [] }] = await Promise.all([ask("user/list"), ask("role/list")]);
  return {
    ...status,
    mayChange: canWrite(),
    users: await mapConcurrently(users, async (name) => ({ name, roles: (await ask("user/get", { name })).roles ?? [] })),
    roles: await mapConcurrently(roles, (name) => loadRole(name, signal)),
  };
}

/** @param {Access} access @param {import("../../lib/router.js").Params} params @returns {import("../../lib/dom.js").Child} */
function everyone(access, params) {
  const isRoles = params.get("view") === "roles";
  const filter = params.get("name") ?? "";
  const matching = (list) => list.filter(({ name }) => name.toLowerCase().includes(filter.toLowerCase()));
  const oninput = (event) => navigate("access", params.with({ name: event.target.value || null, page: null }), { replace: true });
  const tab = (title, list, view) =>
    ({ title: [title, " ", h("span.muted", count(list.length))], href: href("access", { view }), isCurrent: isRoles === Boolean(view) });
  const shown = matching(isRoles ? access.roles : access.users);
  return [
    pageHeader(TITLE, access.isEnabled && "Authentication is enabled.",
      h("div.search", { role: "search", "data-key": String(isRoles) }, icon("search"),
        h("input", { value: filter, "aria-label": "Filter by name", placeholder: "Filter by name", spellcheck: "false", oninput })),
      h("button", { "aria-label": "Refresh", title: "Refresh", onclick: access.reload }, icon("refresh")),
      access.mayChange &&
        h("button.primary", { onclick: () => (isRoles ? addRole : addUser)(access) }, icon("plus"), isRoles ? "Add role" : "Add user")),
    !access.isEnabled && !isSnapshot() && disabledNotice(access),
    tabs("Views", [tab("Users", access.users, null), tab("Roles", access.roles, "roles")]),
    filter && shown.length === 0
      ? h("div.card", emptyState("search", ["No name contains ", visible(filter)]))
      : (isRoles ? rolesCard : usersCard)(access, shown),
  ];
}

/** @param {Access} access @returns {import("../../lib/dom.js").Child} */
function ownAccess(access) {
  if (!access.roles) return [pageHeader(TITLE), h("div.card", emptyState("lock", "Not permitted", "Only users with the role root see all users."))];
  return [
    pageHeader(TITLE, ["You are ", h("strong", visible(userName())), ". Only users with the role root see the others, and change passwords."]),
    rolesCard(access, access.roles),
  ];
}

/** @param {Access} access @returns {HTMLElement} */
function disabledNotice({ users }) {
  const isPrepared = users.some((user) => user.name === "root" && user.roles.includes("root"));
  return notice("warn", h("strong", "Authentication is disabled. "), "Every client has full access, regardless of roles. To enable authentication, ",
    !isPrepared && "add the user root with the role root, and ", "run ", h("code", "etcdctl auth enable"), ".");
}
