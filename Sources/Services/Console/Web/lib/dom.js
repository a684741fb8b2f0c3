// Builds and updates elements. A string always becomes a text node: nothing in the console parses HTML.

/** @typedef {Node | string | number | bigint | false | null | undefined | Child[]} Child */
/** @typedef {Record<string, any>} Attributes */

/** The names of the event handlers that each element was given, so that `patch` can move them. @type {WeakMap<Node, string[]>} */
const handlerNames = new WeakMap();

/**
 * Makes an element: `h("button.primary", { onclick: save, disabled: isBusy }, "Save")`.
 * The attributes may be left out. One that is false, null or undefined is not set; write ARIA's "true" and "false" as strings.
 * `class` adds to the classes of `tag`, `style` is an object of CSS properties, and `data-key` identifies the element for `patch`.
 * @param {string} tag a name, followed by classes with dots
 * @param {...(Attributes | Child)} content
 * @returns {HTMLElement}
 */
export function h(tag, ...content) {
  const [name, ...classes] = tag.split(".");
  return build(document.createElement(name), classes, content);
}

/** Like `h`, for SVG. @param {string} tag @param {...(Attributes | Child)} content @returns {SVGElement} */
export function svg(tag, ...content) {
  const [name, ...classes] = tag.split(".");
  return build(document.createElementNS("http://www.w3.org/2000/svg", name), classes, content);
}

/** Replaces the children of `parent`. @param {Element} parent @param {...Child} children */
export function fill(parent, ...children) {
  parent.replaceChildren(...toNodes(children));
}

/**
 * Makes the children of `parent` look like `children`, and keeps the existing elements where it can. So the focus, selected text, what was typed
 * and scroll positions survive a refresh. The new elements may be discarded: a handler must find its element by `event.currentTarget`.
 * @param {Element} parent
 * @param {...Child} children
 */
export function patch(parent, ...children) {
  const focused = document.activeElement;
  const hadFocus = parent.contains(focused);
  patchChildren(parent, toNodes(children));
  if (!hadFocus || document.activeElement === focused) return;
  (focused.isConnected ? focused : parent.closest("[tabindex]"))?.focus({ preventScroll: true });
}

/**
 * For `onclick` and `onkeydown`. The second half of a double click, or a held Enter, must not agree to what the first has only just brought up.
 * @param {MouseEvent | KeyboardEvent} event
 */
export function ignoreRepeat(event) {
  if (event.detail > 1 || (event.repeat && event.key === "Enter")) event.preventDefault();
}

/** @template {Element} E @param {E} element @param {string[]} classes @param {(Attributes | Child)[]} content @returns {E} */
function build(element, classes, content) {
  const { class: moreClasses, style = {}, value, ...attributes } = content[0]?.constructor === Object ? content.shift() : {};
  const className = [...classes, moreClasses].filter(Boolean).join(" ");
  if (className) element.setAttribute("class", className);
  for (const [name, setting] of Object.entries(style)) element.style.setProperty(name, setting);
  for (const [name, setting] of Object.entries(attributes)) {
    if (setting === false || setting == null) continue;
    if (name.startsWith("on")) {
      element[name] = setting;
      handlerNames.set(element, [...(handlerNames.get(element) ?? []), name]);
    } else {
      element.setAttribute(name, setting === true ? "" : setting);
    }
  }
  element.append(...toNodes(content));
  if (value != null) element.value = value;
  return element;
}

/** @param {Child[]} children @returns {Node[]} */
function toNodes(children) {
  const present = children.flat(Infinity).filter((child) => child !== false && child != null && child !== "");
  return present.map((child) => (child instanceof Node ? child : document.createTextNode(String(child))));
}

/** Elements can stand for each other if this is equal. @param {Node} node @returns {string} */
function identity(node) {
  return `${node.nodeName} ${node.dataset?.key ?? node.classList?.[0] ?? ""}`;
}

/** @param {Element} parent @param {Node[]} wanted */
function patchChildren(parent, wanted) {
  const given = new Set(wanted);
  const spare = Map.groupBy([...parent.childNodes].filter((node) => !given.has(node)), identity);
  const nodes = wanted.map((node) => {
    const old = node.parentNode === parent ? null : spare.get(identity(node))?.shift();
    if (old) patchNode(old, node);
    return old ?? node;
  });
  for (const node of [...spare.values()].flat()) node.remove();
  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  }
}

/** @param {Node} old @param {Node} wanted */
function patchNode(old, wanted) {
  if (!(old instanceof Element)) {
    if (old.nodeValue !== wanted.nodeValue) old.nodeValue = wanted.nodeValue;
    return;
  }
  for (const name of old.getAttributeNames()) {
    const belongsToUser = name === "open";
    if (!wanted.hasAttribute(name) && !belongsToUser) old.removeAttribute(name);
  }
  for (const { name, value } of wanted.attributes) {
    if (old.getAttribute(name) === value) continue;
    // The content security policy forbids the attribute, but not the object model.
    if (name === "style") old.style.cssText = value;
    else old.setAttribute(name, value);
  }
  for (const name of handlerNames.get(old) ?? []) old[name] = null;
  for (const name of handlerNames.get(wanted) ?? []) old[name] = wanted[name];
  handlerNames.set(old, handlerNames.get(wanted) ?? []);
  patchChildren(old, [...wanted.childNodes]);
}
