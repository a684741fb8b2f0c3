// The dialog that all changes of users and roles share.

import { post } from "../../lib/api.js";
import { dialog, toast } from "../../lib/dialog.js";

/**
 * Asks, says what was done, and reloads the page's data. That is also done after a failure, because a change can have several steps.
 * @param {import("./access.js").Access} access
 * @param {Parameters<typeof dialog>[0]} options `onSubmit` returns the message
 * @returns {Promise<void>}
 */
export async function change(access, options) {
  let wasTried = false;
  const onSubmit = (values) => {
    wasTried = true;
    return options.onSubmit(values);
  };
  const message = await dialog({ namesCluster: true, ...options, onSubmit, signal: access.signal });
  if (message) toast(message);
  if (wasTried) await access.reload();
}

/** @param {string} path such as "user/add" @param {object} body @returns {Promise<any>} */
export function callAuth(path, body) {
  return post(`v3/auth/${path}`, body);
}
