// What the page knows about its server and its user. It lives only in memory, so a reload forgets it.

/**
 * @typedef {object} About
 * @property {"member" | "proxy" | "etcdctl" | "snapshot"} served_by
 * @property {string} name
 * @property {string} version
 * @property {boolean} read_only
 * @property {boolean} needs_secret
 * @property {boolean} has_v2
 * @property {boolean} [has_namespace] a proxy puts a prefix before all keys
 * @property {string} user as whom etcdctl calls
 */

export const session = {
  /** @type {About} */
  about: null,
  /** The header X-Etcd-Console: with etcdctl, what the one-time secret was exchanged for. */
  key: "1",
  /** @type {{user: string, password: string, token: string} | null} */
  login: null,
  isOnline: true,
  /** Gets "change" after `changeSession`, and "denied" when a write is not permitted. */
  events: new EventTarget(),
};

/** @param {Partial<typeof session>} changes */
export function changeSession(changes) {
  Object.assign(session, changes);
  session.events.dispatchEvent(new Event("change"));
}

/** Whether this console makes changes at all. Pages ask lib/rights.js, which also knows the user. @returns {boolean} */
export function canWrite() {
  return !session.about.read_only;
}

/** @returns {boolean} */
export function isSnapshot() {
  return session.about.served_by === "snapshot";
}

/** @returns {string} empty if the user is not known */
export function userName() {
  return session.login?.user ?? session.about?.user ?? "";
}
