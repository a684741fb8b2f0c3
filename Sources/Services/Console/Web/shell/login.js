// The login. It is a dialog above the page, so that an expired token costs no unsaved work.

import { logIn } from "../lib/api.js";
import { dialog } from "../lib/dialog.js";
import { h, patch } from "../lib/dom.js";
import { freshness } from "../lib/freshness.js";
import { awaitRights } from "../lib/rights.js";
import { changeSession, session } from "../lib/session.js";
import { field } from "../lib/widgets.js";
import { placeNotice } from "./banner.js";
import { mayLeave, showPage } from "./pages.js";

/** The open dialog, which all waiting calls share. @type {Promise<boolean> | null} */
let pending = null;

/** @returns {Promise<boolean>} whether the user has logged in */
export function askForLogin() {
  pending ??= showLogin().finally(() => (pending = null));
  return pending;
}

/** Forgets the login, and all that was loaded with it. @returns {Promise<void>} */
export async function logOut() {
  if (!(await mayLeave())) return;
  changeSession({ login: null });
  document.getElementById("toasts").replaceChildren();
  showPage();
}

/** @returns {Promise<boolean>} */
async function showLogin() {
  const earlier = session.login?.user;
  const user = h("input", { name: "user", required: true, autocomplete: "username", autocapitalize: "off", spellcheck: "false", value: earlier });
  const password = h("input", { name: "password", type: "password", required: true, autocomplete: "current-password", autofocus: Boolean(earlier) });
  const reason = earlier ? "Your login has expired. Log in to continue where you left off." : "This cluster has authentication enabled.";
  // The dialog covers the banner and its links.
  const trouble = h("div.stack");
  const drawTrouble = () => {
    patch(trouble, placeNotice(), freshness.doubt && h("p.muted", "A login needs a member that reaches a quorum."));
    trouble.hidden = trouble.children.length === 0;
  };
  drawTrouble();
  freshness.events.addEventListener("change", drawTrouble);
  const isDone = await dialog({
    title: earlier ? "Log in again" : "Log in",
    body: [
      h("p.muted", reason), trouble,
      field("User", user), field("Password", password, "The login lasts until you close or reload this tab."),
    ],
    action: "Log in",
    onSubmit: (values) => logIn(values.user, values.password).then(awaitRights, (error) => {
      password.select();
      throw error.message.startsWith("authentication failed") ? new Error("The user or the password is wrong.") : error;
    }),
  });
  freshness.events.removeEventListener("change", drawTrouble);
  if (isDone && earlier && earlier !== session.login.user) showPage();
  return Boolean(isDone);
}
