// Repeated and concurrent work that ends with its page.

import { isAbort } from "./api.js";
import { freshness } from "./freshness.js";

/**
 * Runs `work` now, and again `milliseconds` after each run. It pauses while the tab is hidden, and goes on after errors. When the cluster
 * can be read again, it runs at once.
 * @param {() => Promise<void>} work
 * @param {{milliseconds: number, signal: AbortSignal, onError: (error: Error) => void}} options
 * @returns {() => void} starts the next run without waiting
 */
export function poll(work, { milliseconds, signal, onError }) {
  let [timer, isRunning, isWanted] = [0, false, false];
  async function run() {
    clearTimeout(timer);
    isWanted = isRunning;
    if (isRunning || signal.aborted || document.hidden) return;
    isRunning = true;
    try {
      await work();
    } catch (error) {
      if (!isAbort(error) && !signal.aborted) onError(error);
    }
    isRunning = false;
    timer = setTimeout(run, isWanted ? 0 : milliseconds);
  }
  document.addEventListener("visibilitychange", run, { signal });
  freshness.events.addEventListener("renewed", run, { signal });
  queueMicrotask(run);
  return run;
}

/** @param {number} milliseconds @param {AbortSignal} [signal] @returns {Promise<void>} rejects when the signal is aborted */
export function sleep(milliseconds, signal) {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const abort = () => reject(signal.reason);
    signal?.addEventListener("abort", abort, { once: true });
    setTimeout(() => {
      signal?.removeEventListener("abort", abort);
      resolve();
    }, milliseconds);
  });
}

/** Like `map`, with four calls at a time. @template T, R @param {T[]} items @param {(item: T) => Promise<R>} call @returns {Promise<R[]>} */
export async function mapConcurrently(items, call) {
  const results = [];
  const queue = items.entries();
  const work = async () => {
    for (const [index, item] of queue) results[index] = await call(item);
  };
  await Promise.all(Array.from({ length: 4 }, work));
  return results;
}
