// Downloads a snapshot. The browser gets the file only when all of it has arrived.

import { Code, post, stream } from "../../lib/api.js";
import { fromBase64 } from "../../lib/bytes.js";
import { dialog, toast } from "../../lib/dialog.js";
import { h, patch } from "../../lib/dom.js";
import { size } from "../../lib/format.js";
import { freshness } from "../../lib/freshness.js";
import { commands, meter } from "../../lib/widgets.js";
import { placeNotice } from "../../shell/banner.js";

/** The last message is the SHA-256 of the database, which a restore checks. */
const CHECKSUM_BYTES = 32;
/** So much is collected before it becomes a blob, which the browser can keep on disk. */
const PART_BYTES = 8 << 20;

/** @param {AbortSignal} leaving @returns {Promise<void>} */
export async function downloadSnapshot(leaving) {
  const name = `etcd-${new Date().toISOString().replace(/[-:]|\.\d+/g, "")}.db`;
  const warning = h("div.stack");
  const progress = h("div.stack");
  const controller = new AbortController();
  const onProgress = (received, total) => patch(progress, meter(received / total), h("p.muted", `${size(received)} of ${size(total)}`));
  // The dialog covers the banner and its links to the other members.
  const warn = () => {
    patch(warning, freshness.doubt && placeNotice());
    warning.hidden = !freshness.doubt;
  };
  freshness.events.addEventListener("change", warn, { signal: controller.signal });
  warn();
  const file = await dialog({
    title: "Download a snapshot",
    body: [
      warning,
      h("p", "The file has the keys, leases and users of one member, unencrypted. It is saved only when all of it has arrived. To check it:"),
      commands(`etcdutl snapshot status ${name}`),
      progress,
    ],
    action: "Download",
    isInterruptible: true,
    signal: leaving,
    onSubmit: async () => {
      await requireQuorum(controller.signal);
      return receive(controller.signal, onProgress).finally(() => patch(progress));
    },
  });
  controller.abort();
  if (!file) return;
  const url = URL.createObjectURL(file);
  h("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
  toast(`The snapshot is complete: ${name}, ${size(file.size)}.`);
}

/** A member sends a snapshot without asking the others. After a linearizable read, it has every acknowledged write. @param {AbortSignal} signal */
async function requireQuorum(signal) {
  await post("v3/kv/range", { key: "AA==", count_only: true }, { signal, mustBeCurrent: true }).catch((error) => {
    // Permissions are checked after the quorum has answered.
    if (error.code === Code.permissionDenied) return;
    if (!error.lacksQuorum) throw error;
    throw new Error("No quorum confirms this data, so nothing was saved. Download it from a healthy member. "
      + "If there is none, etcdctl snapshot save --consistency=s saves what this member has.");
  });
}

/** @param {AbortSignal} signal @param {(received: number, total: number) => void} onProgress @returns {Promise<Blob>} */
async function receive(signal, onProgress) {
  const parts = [];
  let [pieces, received, stored, total] = [[], 0, 0, null];
  try {
    for await (const message of stream("v3/maintenance/snapshot", {}, { signal })) {
      const bytes = fromBase64(message.blob);
      total ??= bytes.length + Number(message.remaining_bytes ?? 0) + CHECKSUM_BYTES;
      pieces.push(bytes);
      received += bytes.length;
      if (received - stored >= PART_BYTES) {
        parts.push(await storedBlob(pieces));
        [pieces, stored] = [[], received];
      }
      onProgress(received, total);
    }
    if (received !== total) throw new Error(`it ended after ${size(received)}`);
    return await storedBlob([...parts, ...pieces]);
  } catch (error) {
    throw signal.aborted || received === 0 ? error : new Error(`The snapshot is incomplete, and nothing was saved: ${error.message}.`);
  }
}

/** A browser that has no room for a blob says so only when it is read. @param {BlobPart[]} parts @returns {Promise<Blob>} */
async function storedBlob(parts) {
  const blob = new Blob(parts, { type: "application/octet-stream" });
  await blob.slice(-1).arrayBuffer().catch(() => Promise.reject(new Error("the browser has no room for it, so use etcdctl snapshot save")));
  return blob;
}
