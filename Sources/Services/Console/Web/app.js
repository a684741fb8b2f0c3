// Starts the console: finds out who serves it, gets a session if that is etcdctl, and shows the page of the address.

import { get, onLoginNeeded } from "./lib/api.js";
import { fill, h } from "./lib/dom.js";
import { changeSession } from "./lib/session.js";
import { errorState } from "./lib/widgets.js";
import { showFrame } from "./shell/frame.js";
import { askForLogin } from "./shell/login.js";
import { startPages } from "./shell/pages.js";
import { startPulse } from "./shell/pulse.js";
import { openSession, takeSecret } from "./shell/secret.js";
import { restoreTheme } from "./shell/theme.js";

const root = document.getElementById("app");
const secret = takeSecret();

/** @returns {Promise<void>} */
async function start() {
  try {
    let about = await get("about");
    if (about.needs_secret) {
      await openSession(root, secret);
      about = await get("about");
    }
    changeSession({ about });
  } catch (error) {
    return fill(root, h("main.gate", errorState(error, start)));
  }
  onLoginNeeded(askForLogin);
  showFrame(root);
  startPulse();
  startPages();
}

restoreTheme();
start();
