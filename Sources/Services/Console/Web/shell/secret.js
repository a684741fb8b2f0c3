// The one-time secret with which `etcdctl ui` admits a browser.

import { Code, post } from "../lib/api.js";
import { fill, h } from "../lib/dom.js";
import { changeSession } from "../lib/session.js";
import { field, notice } from "../lib/widgets.js";

/** Takes the secret out of the address, so that it gets into no bookmark. @returns {string | null} */
export function takeSecret() {
  const secret = secretIn(location.hash);
  if (secret) history.replaceState(null, "", location.pathname);
  return secret;
}

/**
 * Exchanges the secret for a session. Without a valid one, it asks until it gets one.
 * @param {HTMLElement} root
 * @param {string | null} secret
 * @returns {Promise<void>}
 */
export async function openSession(root, secret) {
  for (let failure = null; ; secret = await askForSecret(root, failure)) {
    if (!secret) continue;
    try {
      return changeSession({ key: (await post("session", { secret }, { asksForLogin: false })).session });
    } catch (error) {
      failure = error.code === Code.unavailable
        ? "etcdctl does not answer. Start it again."
        : "This secret is wrong, or has been used. Use the newest address.";
    }
  }
}

/** @param {string} text @returns {string | null} */
function secretIn(text) {
  return text.match(/#secret=([^&\s]+)/)?.[1] ?? null;
}

/** @param {HTMLElement} root @param {string | null} failure @returns {Promise<string | null>} */
function askForSecret(root, failure) {
  const asking = new AbortController();
  return new Promise((resolve) => {
    const input = h("input.mono", { required: true, autocomplete: "off", spellcheck: "false", placeholder: `${location.origin}/ui/#secret=…` });
    const onsubmit = (event) => {
      event.preventDefault();
      resolve(secretIn(input.value) ?? input.value.trim());
    };
    addEventListener("hashchange", () => resolve(takeSecret()), { signal: asking.signal });
    fill(root, h("main.gate", h("form.card.stack", { onsubmit },
      h("img", { src: "icon.svg", alt: "", width: 32, height: 32 }),
      h("h1", "Open the address from your terminal"),
      h("p.muted", "Each address that ", h("code", "etcdctl ui"), " prints works once. It has printed a new one: open it, or paste it here."),
      field("Address or secret", input),
      failure && h("div", { role: "alert" }, notice("bad", failure)),
      h("button.primary", "Open the console"))));
    input.focus();
  }).finally(() => asking.abort());
}
