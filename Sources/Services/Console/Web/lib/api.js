// Calls under /ui/api. A call that needs a login waits for one and is then repeated, so its caller loses nothing.
// A read of keys that no quorum confirms is repeated as a serializable one, and the page is marked as possibly old.
// Right before each change, a read checks that the cluster is still the one that the page has shown.

import { checkFreshness, expectSameCluster, freshness, isReplaced, setDoubt } from "./freshness.js";
import { changeSession, session } from "./session.js";

/**
 * @typedef {object} Options
 * @property {AbortSignal} [signal] give the page's to every read, so that leaving the page ends it
 * @property {boolean} [asksForLogin] false: fail instead of asking
 * @property {boolean} [mustBeCurrent] fail instead of reading keys that may be old; for a read on which a write depends
 */

/** gRPC's status codes. */
export const Code = {
  unknown: 2, invalidArgument: 3, deadlineExceeded: 4, notFound: 5, permissionDenied: 7, resourceExhausted: 8, failedPrecondition: 9,
  outOfRange: 11, unimplemented: 12, unavailable: 14, unauthenticated: 16,
};

/** A member can answer these from its own data. */
const READS_OF_KEYS = /^v3\/(kv\/range|usage\/(children|search))$/;
/** A member without a leader is told to refuse these at once, and to end a watch. */
const NEEDS_LEADER = /^v3\/(kv|usage\/(children|search)|watch|lease|auth)\b/;
/** What goes through the cluster's log, except for alarms: no read may be possible while one is raised. */
const CHANGES = /^v3\/(kv\/(txn|compaction)|lease\/revoke|cluster\/member\/(?!list)|auth\/(user|role)\/(?!get|list))/;
/** What a reverse proxy answers when its server is gone. */
const GATEWAY_STATUSES = [502, 503, 504];

export class ApiError extends Error {
  /** @param {number} code @param {string} message */
  constructor(code, message) {
    super(message.replace(/^etcdserver: /, ""));
    this.code = code;
  }

  /** @returns {boolean} */
  get needsLogin() {
    return /^(auth: )?(user name is empty|invalid auth token|revision (of auth store|in header) is old)$/.test(this.message);
  }

  /** @returns {boolean} */
  get isOfLearner() {
    return this.message === "rpc not supported for learner";
  }

  /** The server has answered that it could not get a quorum's word in time. @returns {boolean} */
  get lacksQuorum() {
    return this.code === Code.deadlineExceeded || /^(no leader|leader changed|request timed out)/.test(this.message);
  }
}

/** Asks the user to log in, and says whether that happened. @type {() => Promise<boolean>} */
let askForLogin = async () => false;

/** @param {() => Promise<boolean>} ask */
export function onLoginNeeded(ask) {
  askForLogin = ask;
}

/** Whether an error only says that its caller lost interest. @param {Error} error @returns {boolean} */
export function isAbort(error) {
  return error.name === "AbortError";
}

/** @param {string} path such as "cluster" @param {Options} [options] @returns {Promise<any>} */
export function get(path, options = {}) {
  return withLogin(options, async () => readJSON(await send(path, { signal: options.signal })));
}

/** @param {string} path such as "v3/kv/range" @param {object} [body] @param {Options} [options] @returns {Promise<any>} */
export function post(path, body = {}, options = {}) {
  const call = (body, signal) => withLogin(options, async () => {
    if (CHANGES.test(path)) await confirmCluster(body.compare?.[0]?.key, signal);
    // A search goes on at the revision at which it began.
    if (READS_OF_KEYS.test(path) && !body.serializable && !path.endsWith("search")) return readCurrent(path, body, signal);
    return readJSON(await sendJSON(path, body, { signal }));
  });
  if (!READS_OF_KEYS.test(path)) return call(body, options.signal);
  return options.mustBeCurrent ? call(body, options.signal).finally(refuseIfReplaced) : readKeys(call, body, options.signal);
}

/**
 * Fails if another cluster answers than the one that the page has shown, or if the revision has gone back.
 * @param {string} [key] one that the user may read, in base64
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
export async function confirmCluster(key = "AA==", signal) {
  refuseIfReplaced();
  await readCurrent("v3/kv/range", { key, count_only: true }, signal)
    // An empty transaction needs no permission.
    .catch((error) => (error.code === Code.permissionDenied ? readCurrent("v3/kv/txn", {}, signal) : Promise.reject(error)))
    // A member that holds different data refuses reads, and has to be removed.
    .catch((error) => error.message === "corrupt cluster" || Promise.reject(error));
  refuseIfReplaced();
}

function refuseIfReplaced() {
  if (!isReplaced()) return;
  throw new ApiError(Code.failedPrecondition, "the cluster is no longer the one that this page has shown. Reload the page, and begin again");
}

/** A linearizable read. @param {string} path @param {object} body @param {AbortSignal} [signal] @returns {Promise<any>} */
async function readCurrent(path, body, signal) {
  const check = expectSameCluster();
  const answer = await readJSON(await sendJSON(path, body, { signal }));
  check(answer.header);
  return answer;
}

/** @param {(body: object, signal?: AbortSignal) => Promise<any>} call @param {object} body @param {AbortSignal} [signal] @returns {Promise<any>} */
async function readKeys(call, body, signal) {
  if (!freshness.doubt) {
    const waiting = new AbortController();
    const giveUp = () => waiting.abort();
    freshness.events.addEventListener("doubt", giveUp);
    try {
      return await call(body, AbortSignal.any([waiting.signal, signal].filter(Boolean)));
    } catch (error) {
      if (signal?.aborted || !(error.lacksQuorum || isAbort(error))) throw error;
      if (!freshness.doubt) setDoubt("unconfirmed");
      checkFreshness();
    } finally {
      freshness.events.removeEventListener("doubt", giveUp);
    }
  }
  return call({ ...body, serializable: true }, signal);
}

/** Sends a file as it is. @param {string} path @param {Blob} file @param {Options} [options] @returns {Promise<any>} */
export async function upload(path, file, { signal } = {}) {
  return readJSON(await send(path, { method: "POST", headers: { "Content-Type": "application/octet-stream" }, body: file, signal }));
}

/**
 * The messages of a streaming call, without their `result` wrapper. Leaving the loop ends the call. A browser has only six connections to a server.
 * @param {string} path such as "v3/watch"
 * @param {object} body
 * @param {Options} [options]
 * @returns {AsyncGenerator<any>}
 */
export async function* stream(path, body, options = {}) {
  const response = await withLogin(options, async () => {
    const response = await sendJSON(path, body, options);
    return response.ok ? response : readJSON(response);
  });
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  try {
    for (let rest = ""; ; ) {
      const { value, done } = await reader.read().catch(connectionBroke);
      if (done && rest) connectionBroke(new Error());
      if (done) return;
      const lines = value.split("\n");
      lines[0] = rest + lines[0];
      rest = lines.pop();
      for (const line of lines.filter(Boolean)) {
        const { result, error } = JSON.parse(line);
        if (error) throw new ApiError(error.code, error.message);
        yield result;
      }
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}

/**
 * One request, whatever its status, for an API with errors of its own such as v2. The field Authorization is left to a reverse proxy.
 * @param {string} path
 * @param {RequestInit} [init]
 * @returns {Promise<Response>}
 */
export async function send(path, init = {}) {
  const token = path.startsWith("v2/") || path === "v3/auth/authenticate" ? null : session.login?.token;
  const all = { "X-Etcd-Console": session.key, "X-Etcd-Page": location.origin, [path.startsWith("v3/") ? "Grpc-Metadata-Token" : "Token"]: token };
  Object.assign(all, init.headers);
  const headers = Object.entries(all).filter(([, value]) => value != null);
  try {
    const response = await fetch(`api/${path}`, { cache: "no-store", ...init, headers });
    if (GATEWAY_STATUSES.includes(response.status) && !response.headers.get("Content-Type")?.includes("json")) throw new Error();
    if (!session.isOnline) changeSession({ isOnline: true });
    if (response.status === 403 && path === "v3/kv/txn") session.events.dispatchEvent(new Event("denied"));
    return response;
  } catch (error) {
    if (init.signal?.aborted && (init.signal.reason.name !== "TimeoutError" || path === "v3/watch")) throw error;
    if (session.isOnline) changeSession({ isOnline: false });
    throw new ApiError(Code.unavailable, "the console's server does not answer");
  }
}

/** @param {string} user @param {string} password @returns {Promise<void>} */
export async function logIn(user, password) {
  const { token } = await readJSON(await sendJSON("v3/auth/authenticate", { name: user, password }, {}));
  changeSession({ login: { user, password, token } });
}

/** @param {string} path @param {object} body @param {Options} options @returns {Promise<Response>} */
function sendJSON(path, body, { signal }) {
  const headers = { "Content-Type": "application/json", "Grpc-Metadata-Hasleader": NEEDS_LEADER.test(path) && !body.serializable ? "true" : null };
  return send(path, { method: "POST", headers, body: JSON.stringify(body), signal });
}

/** @param {Response} response @returns {Promise<any>} */
async function readJSON(response) {
  const text = await response.text().catch(connectionBroke);
  let json;
  try {
    json = JSON.parse(text);
  } catch {
    const tooLarge = "the request is too large for the reverse proxy: raise its limit, which is client_max_body_size in nginx";
    if (response.status === 413) throw new ApiError(Code.resourceExhausted, tooLarge);
    throw new ApiError(Code.unknown, `the server answered with status ${response.status}: ${text.trim().slice(0, 200)}`);
  }
  if (response.ok) return json;
  const { code = Code.unknown, message = `status ${response.status}` } = json.error?.message ? json.error : json;
  throw new ApiError(code, message);
}

/** @param {Error} error @returns {never} */
function connectionBroke(error) {
  throw isAbort(error) ? error : new ApiError(Code.unavailable, "the connection broke before the answer was complete");
}

/** @template T @param {Options} options @param {() => Promise<T>} call @returns {Promise<T>} */
async function withLogin({ signal, asksForLogin = true }, call) {
  for (let attempt = 1; ; attempt++) {
    const login = session.login;
    try {
      return await call();
    } catch (error) {
      if (!error.needsLogin || attempt === 4) throw error;
      const isRenewed = session.login !== login || (await renew(error)) || (asksForLogin && (await askForLogin()));
      signal?.throwIfAborted();
      if (!isRenewed) throw error;
      if (session.login?.user !== login?.user && login) throw new ApiError(Code.permissionDenied, "another user has logged in meanwhile");
    }
  }
}

/**
 * Every change to a user or role outdates all signed tokens; such a token is renewed without asking. One that has expired is not.
 * @param {ApiError} error
 * @returns {Promise<boolean>}
 */
async function renew(error) {
  if (!session.login || !error.message.endsWith("is old")) return false;
  return logIn(session.login.user, session.login.password).then(() => true, () => false);
}
