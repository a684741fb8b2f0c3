// Calls under /ui/api. A call that needs a login waits for one and is then repeated, so its caller loses nothing.

import { changeSession, session } from "./session.js";

/**
 * @typedef {object} Options
 * @property {AbortSignal} [signal] give the page's to every read, so that leaving the page ends it
 * @property {boolean} [asksForLogin] false: fail instead of asking
 */

/** gRPC's status codes. */
export const Code = {
  unknown: 2, invalidArgument: 3, deadlineExceeded: 4, notFound: 5, permissionDenied: 7, resourceExhausted: 8, failedPrecondition: 9,
  outOfRange: 11, unimplemented: 12, unavailable: 14, unauthenticated: 16,
};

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
  return withLogin(options, async () => readJSON(await sendJSON(path, body, options)));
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
 * One request, whatever its status, for an API with errors of its own such as v2. `headers` can replace Authorization; null leaves it out.
 * @param {string} path
 * @param {RequestInit} [init]
 * @returns {Promise<Response>}
 */
export async function send(path, init = {}) {
  const all = { "X-Etcd-Console": session.key, Authorization: session.login?.token, ...init.headers };
  const headers = Object.entries(all).filter(([, value]) => value != null);
  try {
    const response = await fetch(`api/${path}`, { cache: "no-store", ...init, headers });
    if (!session.isOnline) changeSession({ isOnline: true });
    return response;
  } catch (error) {
    if (init.signal?.aborted && init.signal.reason.name !== "TimeoutError") throw error;
    if (session.isOnline) changeSession({ isOnline: false });
    throw new ApiError(Code.unavailable, "the console's server does not answer");
  }
}

/** @param {string} user @param {string} password @returns {Promise<void>} */
export async function logIn(user, password) {
  const [headers, body] = [{ "Content-Type": "application/json", Authorization: null }, JSON.stringify({ name: user, password })];
  const { token } = await readJSON(await send("v3/auth/authenticate", { method: "POST", headers, body }));
  changeSession({ login: { user, password, token } });
}

/** @param {string} path @param {object} body @param {Options} options @returns {Promise<Response>} */
function sendJSON(path, body, { signal }) {
  return send(path, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body), signal });
}

/** @param {Response} response @returns {Promise<any>} */
async function readJSON(response) {
  const text = await response.text().catch(connectionBroke);
  let json;
  try {
    json = JSON.parse(text);
  } catch {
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
