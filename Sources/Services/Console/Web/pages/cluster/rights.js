// The user's rights on the whole cluster. A non-root right is a permission to read exactly one key
// (docs/reference/security-details.md, "Rights for non-root users").

import { toBase64, toBytes } from "../../lib/bytes.js";
import { authStatus, ownRoles } from "../../lib/rights.js";
import { session } from "../../lib/session.js";

export class Rights {
  /** Null while it is not known. @type {boolean | null} */
  isRoot = null;
  /** The member has not told, as when it is cut off. */
  hasFailed = false;
  /** Null for a user who is known only to the server, which then has to decide. @type {import("../../lib/rights.js").Permission[] | null} */
  #permissions = [];
  #signal;
  #onChange;

  /** @param {AbortSignal} signal @param {() => void} onChange */
  constructor(signal, onChange) {
    [this.#signal, this.#onChange] = [signal, onChange];
  }

  /** @param {"snapshot" | "maintain" | "monitor"} right @returns {boolean} */
  has(right) {
    const key = toBase64(toBytes(`__etcd/right/${right}`));
    return this.isRoot === true || (this.#permissions?.some((one) => one.key === key && !one.range_end && one.permType !== "WRITE") ?? true);
  }

  /** Asks for a login if one is needed. @returns {Promise<boolean>} false if it is worth trying again */
  async learn() {
    try {
      const { isAdmin } = await authStatus({ signal: this.#signal });
      const roles = isAdmin ? [] : await ownRoles(this.#signal);
      [this.isRoot, this.#permissions] = [isAdmin, roles?.flatMap((role) => role.permissions) ?? null];
      // A proxy with a namespace refuses what concerns the whole cluster.
      if (session.about.has_namespace) [this.isRoot, this.#permissions] = [false, []];
    } catch (error) {
      if (error.needsLogin) return true;
      // A learner does not answer these calls. The server still refuses what the user may not do.
      if (error.message.endsWith("for learner")) this.isRoot ??= true;
      this.hasFailed = true;
      return false;
    }
    this.#onChange();
    return true;
  }
}
