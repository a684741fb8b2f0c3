// The little that outlives a reload: the theme, and what was typed for a learner. Never a login, a key or a value.

/** @param {string} name @returns {string | null} null also if the browser forbids storage */
export function stored(name) {
  try {
    return localStorage.getItem(`etcd-console-${name}`);
  } catch {
    return null;
  }
}

/** @param {string} name @param {string | null} text null removes it */
export function store(name, text) {
  try {
    if (text === null) localStorage.removeItem(`etcd-console-${name}`);
    else localStorage.setItem(`etcd-console-${name}`, text);
  } catch {
    // Then it lasts until the reload.
  }
}
