// Modal dialogs and toasts. The browser keeps the focus in a dialog, closes it on Escape, and then gives the focus back.

import { isAbort } from "./api.js";
import { fill, h, ignoreRepeat, patch } from "./dom.js";
import { clusterName, freshness, isReplaced } from "./freshness.js";
import { icon } from "./icons.js";
import { explain, notice } from "./widgets.js";

/** @typedef {import("./dom.js").Child} Child */

let dialogCount = 0;

/**
 * Opens a dialog with a form. It stays open while `onSubmit` runs, and shows what that throws.
 * @template T
 * @param {object} options
 * @param {Child} options.title
 * @param {Child} options.body
 * @param {string} [options.action] the main button's label; without it, the dialog can only be closed
 * @param {(values: Record<string, string>) => Promise<T>} [options.onSubmit] gets the values of the named inputs
 * @param {boolean} [options.isDangerous] the main button is red, and does not have the focus at first
 * @param {boolean} [options.namesCluster] it says which cluster is meant, and is void once another answers; a dangerous one does by default
 * @param {string} [options.mustType] a word that the user has to type first
 * @param {boolean} [options.isInterruptible] it can be closed while `onSubmit` runs
 * @param {boolean} [options.isWide]
 * @param {string} [options.closeLabel]
 * @param {AbortSignal} [options.signal] closes the dialog, or keeps it from opening
 * @returns {Promise<T | true | null>} what `onSubmit` returned, or true if nothing; null if the user cancelled
 */
export function dialog({
  title, body, action, onSubmit, isDangerous, namesCluster = isDangerous, mustType, isInterruptible, isWide, closeLabel, signal,
}) {
  if (signal?.aborted) return Promise.resolve(null);
  let [result, isBusy] = [null, false];
  const isVoid = () => Boolean(namesCluster && submit) && isReplaced();
  const failure = h("div", { role: "alert" });
  const close = h("button", { type: "button", onclick: () => element.close() }, closeLabel ?? (action ? "Cancel" : "Close"));
  const submit = action && h("button",
    { class: isDangerous ? "danger solid" : "primary", disabled: Boolean(mustType), onclick: ignoreRepeat }, action);
  const typed = mustType && h("label.field", h("span", "Type ", h("code", mustType), " to confirm"),
    h("input", { autocomplete: "off", oninput: (event) => (submit.disabled = isVoid() || event.target.value !== mustType) }));
  const heading = h("h2", { id: `dialog-${++dialogCount}` }, title);
  const cluster = namesCluster && h("p.dialog-cluster");
  const nameCluster = () => cluster && patch(cluster, icon("cluster"), h("span", `On ${clusterName()}`));
  const form = h("form", { onsubmit, onkeydown: ignoreRepeat },
    heading, cluster, h("div.dialog-body", body, typed, failure), h("footer", close, submit));
  const element = h("dialog", { class: isWide && "wide", "aria-labelledby": heading.id, oncancel: () => !close.disabled }, form);

  /** @param {SubmitEvent} event */
  async function onsubmit(event) {
    event.preventDefault();
    if (isBusy || !submit || isVoid()) return;
    setBusy(true);
    fill(failure);
    try {
      result = (await onSubmit?.(Object.fromEntries(new FormData(form)))) ?? true;
      element.close();
    } catch (error) {
      if (!element.open) toastError(error);
      else if (!isVoid()) fill(failure, notice("bad", explain(error)));
    }
    setBusy(false);
  }

  /** @param {boolean} busy */
  function setBusy(busy) {
    isBusy = busy;
    close.disabled = busy && !isInterruptible;
    submit.setAttribute("aria-busy", String(busy));
  }

  function followCluster() {
    if (!isVoid()) return nameCluster();
    submit.disabled = true;
    patch(failure, notice("bad", h("strong", "This question is void. "),
      "The cluster was restored or replaced since the page was loaded. Reload the page, and begin again."));
  }

  nameCluster();
  followCluster();
  freshness.events.addEventListener("change", followCluster);
  document.body.append(element);
  element.showModal();
  const firstButton = isDangerous || !submit || closeLabel === "Close" ? close : submit;
  (form.querySelector("[autofocus]") ?? form.querySelector("input, select, textarea") ?? firstButton).focus();
  signal?.addEventListener("abort", () => element.close());
  return new Promise((resolve) => {
    element.onclose = () => {
      freshness.events.removeEventListener("change", followCluster);
      element.remove();
      resolve(result);
    };
  });
}

/** Says briefly that something has happened. A failure stays until it is dismissed. @param {Child} message @param {"good" | "bad"} [tone] */
export function toast(message, tone = "good") {
  const dismiss = h("button.quiet.small", { "aria-label": "Dismiss", onclick: () => element.remove() }, icon("close"));
  const element = h("div.toast", { class: tone }, icon(tone === "good" ? "check" : "alert"), h("div.grow", message), dismiss);
  const toasts = document.getElementById("toasts");
  toasts.append(element);
  if (toasts.children.length > 3) toasts.firstChild.remove();
  if (tone === "good") setTimeout(() => element.remove(), 6000);
}

/** For `catch`. @param {Error} error */
export function toastError(error) {
  if (!isAbort(error)) toast(explain(error), "bad");
}
