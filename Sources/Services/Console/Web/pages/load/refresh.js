// Keeps a view up to date, and shows its failures.

import { h, patch } from "../../lib/dom.js";
import { poll } from "../../lib/poll.js";
import { errorState, loadingState } from "../../lib/widgets.js";

const REFRESH_MILLISECONDS = 5000;

/**
 * The user is asked to log in once, and not at every refresh.
 * @param {HTMLElement} element
 * @param {(options: import("../../lib/api.js").Options) => Promise<import("../../lib/dom.js").Child>} load
 * @param {AbortSignal} signal
 */
export function keepFresh(element, load, signal) {
  let asksForLogin = true;
  const retry = () => {
    asksForLogin = true;
    again();
  };
  const onError = (error) => {
    asksForLogin = false;
    patch(element, h("div.card", errorState(error, retry)));
  };
  patch(element, h("div.card", loadingState(6)));
  const again = poll(async () => patch(element, await load({ signal, asksForLogin })), { milliseconds: REFRESH_MILLISECONDS, signal, onError });
}
