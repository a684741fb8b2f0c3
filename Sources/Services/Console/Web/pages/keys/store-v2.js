// The keys of the v2 API. The methods are described in store.js. A directory's name ends in a slash here, like a prefix.

import { ApiError, Code, confirmCluster, send } from "../../lib/api.js";
import { compare, toBase64, toBytes, toText } from "../../lib/bytes.js";
import { dialog } from "../../lib/dialog.js";
import { h } from "../../lib/dom.js";
import { session } from "../../lib/session.js";
import { field } from "../../lib/widgets.js";

const Refusal = { notFound: 100, compareFailed: 101, notADirectory: 104, exists: 105, unauthorized: 110 };
const PREVIEW_KEYS = 8;

/** The v2 API has users of its own. Their login ends with the console's. @type {{user: string, password: string, beside: object} | null} */
let ownLogin = null;

/** @type {import("./store.js").Store} */
export const storeV2 = {
  isV2: true,

  // The API has no pages: the whole directory comes at once.
  async list(prefix, { order }, signal) {
    const began = performance.now();
    const node = await readNode(prefix, {}, signal);
    const children = (node && !node.dir ? [node] : node?.nodes ?? []).map(toChild);
    children.sort((a, b) => (order === "size" && (b.size ?? 0) - (a.size ?? 0)) || compare(a.name, b.name));
    // A password is hashed for each request, so the time on the clock is the best measure.
    return { children, hasMore: false, count: children.length, revision: 0n, cost: performance.now() - began };
  },

  async read(key, { signal } = {}) {
    const node = await readNode(key, {}, signal);
    if (!node || node.dir) return null;
    return {
      key, value: toBytes(node.value), revision: BigInt(node.modifiedIndex), created: BigInt(node.createdIndex),
      ttl: node.expiration && Math.max(1, node.ttl ?? 0), isInexact: node.value.includes("\ufffd"),
    };
  },

  async swap(key, value, base) {
    if (value && toText(value) === null) throw new Error("The v2 API holds only text, and this value is not UTF-8.");
    // A write without a TTL would remove it, so it gets the time that is left now.
    const ttl = value && base?.ttl && (await this.read(key))?.ttl;
    const guard = base ? { prevIndex: base.revision } : { prevExist: false };
    try {
      await (value ? call("PUT", key, { ...guard, ...(ttl && { ttl }) }, { form: { value: toText(value) } }) : call("DELETE", key, guard));
      return { isDone: true };
    } catch (error) {
      if (![Refusal.notFound, Refusal.compareFailed, Refusal.exists].includes(error.refusal)) throw error;
      const current = await this.read(key);
      if (!current && !base) throw new Error("A directory has this name.");
      return { isDone: false, current };
    }
  },

  async preview(prefix, _separator, signal) {
    const below = (node) => [node, ...(node.nodes ?? []).flatMap(below)];
    const top = await readNode(prefix, { recursive: true }, signal);
    const nodes = top ? below(top) : [];
    const children = nodes.filter((node) => !node.dir).map(toChild);
    return {
      children: children.slice(0, PREVIEW_KEYS), count: children.length, keys: children.length,
      size: children.reduce((sum, child) => sum + child.size, 0),
      versions: new Set(nodes.map((node) => `${node.key} ${node.modifiedIndex}`)),
    };
  },

  // The API cannot guard the deletion of a directory, so it is compared just before.
  async deletePrefix(prefix, preview) {
    const now = await this.preview(prefix);
    if (preview && !now.versions.isSubsetOf(preview.versions)) return null;
    await call("DELETE", prefix, { recursive: true });
    return { deleted: now.keys };
  },
};

/** @param {object} node @returns {import("./store.js").Child} */
function toChild({ key, dir, value }) {
  return dir ? { name: toBytes(`${key}/`), isFolder: true } : { name: toBytes(key), isFolder: false, size: toBytes(key + value).length };
}

/** @param {Uint8Array} key @param {object} query @param {AbortSignal} [signal] @returns {Promise<object | null>} */
async function readNode(key, query, signal) {
  try {
    return (await call("GET", key, query, { signal })).node;
  } catch (error) {
    if (error.refusal === Refusal.notFound || error.refusal === Refusal.notADirectory) return null;
    throw error;
  }
}

/**
 * @param {string} method
 * @param {Uint8Array} key
 * @param {object} query
 * @param {{form?: object, signal?: AbortSignal}} [options]
 * @throws {ApiError} whose `refusal` is the v2 API's own code
 */
async function call(method, key, query, { form, signal } = {}) {
  // A user of the v2 API may have no login for v3.
  if (method !== "GET") await confirmCluster(undefined, signal).catch((error) => error.needsLogin || Promise.reject(error));
  const login = ownLogin?.beside === session.login ? ownLogin : session.login;
  const headers = { "X-Etcd-Login": login ? `Basic ${toBase64(`${login.user}:${login.password}`)}` : "none" };
  const body = form && new URLSearchParams(form);
  const response = await send(`v2/keys/${path(key)}?${new URLSearchParams(query)}`, { method, headers, body, signal });
  const answer = await response.text().then(parseExactly).catch(() => null);
  signal?.throwIfAborted();
  if (!answer) throw new ApiError(Code.unknown, `the server answered with status ${response.status}`);
  if (response.ok) return answer;
  const code = answer.code ?? (response.status >= 500 ? Code.unavailable : Code.failedPrecondition);
  throw Object.assign(new ApiError(code, [answer.message, answer.cause].filter(Boolean).join(": ")), { refusal: answer.errorCode });
}

/** The browser would resolve `.` and `..`, and so leave the v2 API. @param {Uint8Array} key @returns {string} */
function path(key) {
  const names = toText(key)?.split("/").filter(Boolean);
  if (!names || names.includes(".") || names.includes("..")) throw new Error("A v2 key is UTF-8, and has no level named “.” or “..”.");
  // A role's pattern `/a/*` covers the directory only with its slash.
  return names.map(encodeURIComponent).join("/") + (names.length && toText(key).endsWith("/") ? "/" : "");
}

/** Indexes are 64-bit JSON numbers. Inside a string the quotes would be escaped, so no value matches. @param {string} text */
function parseExactly(text) {
  return JSON.parse(text.replace(/([{,]"(?:modified|created)Index":)(\d+)/g, '$1"$2"'));
}

/** @param {Error} error @returns {boolean} */
export function needsV2Login(error) {
  return error.refusal === Refusal.unauthorized;
}

/** @returns {Promise<boolean | null>} whether a user and password were given */
export function askForV2Login() {
  return dialog({
    title: "Log in to the v2 API",
    body: [
      h("p.muted", "The v2 API has users of its own."),
      field("User", h("input", { name: "user", required: true, autocomplete: "username" })),
      field("Password", h("input", { name: "password", type: "password", autocomplete: "current-password" })),
    ],
    action: "Log in",
    onSubmit: async ({ user, password }) => {
      ownLogin = { user, password, beside: session.login };
    },
  });
}
