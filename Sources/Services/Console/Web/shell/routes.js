// The pages. Each is the module pages/NAME/NAME.js, which exports `show(page)`, with the style sheet pages/NAME/NAME.css.

/** @typedef {{name: string, title: string, icon: string, key: string}} Route `key` follows "g" in its shortcut */

/** @type {Route[]} */
export const ROUTES = [
  { name: "cluster", title: "Cluster", icon: "cluster", key: "c" },
  { name: "keys", title: "Keys", icon: "key", key: "k" },
  { name: "load", title: "Space and load", icon: "load", key: "s" },
  { name: "leases", title: "Leases and locks", icon: "clock", key: "l" },
  { name: "access", title: "Users and roles", icon: "user", key: "u" },
];
