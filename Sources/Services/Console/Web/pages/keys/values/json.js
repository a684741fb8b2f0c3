// JSON, laid out as JSON or as YAML. Numbers and strings keep their spelling, and members their order: JSON.parse would round 64-bit numbers.

/** @typedef {string | {isObject: boolean, items: {name?: string, value: Tree}[]}} Tree A string is a scalar as it was written. */

/** Deeper documents are shown as text: their indentation would grow with the square of their length. */
const DEPTH_MAX = 64;

/**
 * @param {string} text
 * @returns {Tree|null} null if the text is not JSON
 */
export function parseJSON(text) {
  if (jsonError(text)) return null;
  const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^\s,:[\]{}]+/gs;
  const root = { isObject: false, items: [] };
  const open = [root];
  let name;
  for (const [token] of text.matchAll(tokens)) {
    const parent = open.at(-1);
    if (token === "]" || token === "}") open.pop();
    else if (parent.isObject && name === undefined) name = token;
    else {
      const value = token === "[" || token === "{" ? { isObject: token === "{", items: [] } : token;
      parent.items.push({ name, value });
      name = undefined;
      if (typeof value !== "string" && open.push(value) > DEPTH_MAX) return null;
    }
  }
  return root.items[0].value;
}

/** @param {string} text @returns {string} why the text is not JSON; empty if it is */
export function jsonError(text) {
  try {
    JSON.parse(text);
    return "";
  } catch (error) {
    return error.message;
  }
}

/**
 * @param {Tree} tree
 * @returns {string}
 */
export function formatJSON(tree, indent = "") {
  if (typeof tree === "string") return tree;
  const [open, close] = tree.isObject ? "{}" : "[]";
  if (tree.items.length === 0) return open + close;
  const inner = `${indent}  `;
  const items = tree.items.map(({ name, value }) => `${inner}${tree.isObject ? `${name}: ` : ""}${formatJSON(value, inner)}`);
  return `${open}\n${items.join(",\n")}\n${indent}${close}`;
}

/**
 * @param {Tree} tree
 * @returns {string} without indentation in its first line
 */
export function formatYAML(tree, indent = "") {
  if (typeof tree === "string") return yamlScalar(tree);
  if (tree.items.length === 0) return tree.isObject ? "{}" : "[]";
  const inner = `${indent}  `;
  const items = tree.items.map(({ name, value }) => {
    if (!tree.isObject) return `- ${formatYAML(value, inner)}`;
    return `${yamlScalar(name)}:${value.items?.length ? `\n${inner}` : " "}${formatYAML(value, inner)}`;
  });
  return items.join(`\n${indent}`);
}

/** A string loses its quotes only if no version of YAML could take it for something else. JSON's escapes are also YAML's. @param {string} token */
function yamlScalar(token) {
  const isPlain = /^"[A-Za-z_/][\w ./@-]*"$/.test(token) && !/ "$|^"(y|n|yes|no|on|off|true|false|null)"$/i.test(token);
  return isPlain ? token.slice(1, -1) : token;
}
