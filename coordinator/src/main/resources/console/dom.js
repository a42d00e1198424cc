/** Creates elements and updates the page in place. Strings always become text nodes, never HTML. */

/**
 * Creates an element. Attributes and children that are null, undefined or false are omitted. The "style" attribute
 * takes an object, because the Content Security Policy allows inline styles only through the CSSOM.
 */
export function h(tag, { style, ...attributes }, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (isPresent(value)) {
      element.setAttribute(name, value === true ? "" : value);
    }
  }
  Object.assign(element.style, style);
  element.append(...children.flat(Infinity).filter(isPresent));
  return element;
}

function isPresent(value) {
  return value !== null && value !== undefined && value !== false;
}

/**
 * Replaces the children of a parent, reusing existing elements so that focus, selection and input survive a refresh.
 * An element with a "data-key" attribute is reused only for the same key, so a button never changes its target.
 */
export function patch(parent, children) {
  const nodes = children
    .flat(Infinity)
    .filter(isPresent)
    .map(child => (child instanceof Node ? child : new Text(child)));
  const keys = new Set(nodes.map(getKey));
  for (const existing of [...parent.childNodes]) {
    if (getKey(existing) !== null && !keys.has(getKey(existing))) {
      existing.remove();
    }
  }
  const existingByKey = new Map([...parent.childNodes].map(existing => [getKey(existing), existing]));
  let cursor = parent.firstChild;
  for (const node of nodes) {
    const key = getKey(node);
    const existing = key === null ? cursor : existingByKey.get(key);
    if (!existing || getKey(existing) !== key || existing.nodeName !== node.nodeName) {
      parent.insertBefore(node, cursor);
      continue;
    }
    if (existing === cursor) {
      cursor = cursor.nextSibling;
    } else {
      parent.insertBefore(existing, cursor);
    }
    update(existing, node);
  }
  while (cursor) {
    const next = cursor.nextSibling;
    cursor.remove();
    cursor = next;
  }
}

function getKey(node) {
  return node.dataset?.key ?? null;
}

function update(existing, replacement) {
  if (existing.nodeType === Node.TEXT_NODE) {
    if (existing.data !== replacement.data) {
      existing.data = replacement.data;
    }
    return;
  }
  for (const { name } of [...existing.attributes]) {
    // Keep a details element open if the user has opened it.
    if (!replacement.hasAttribute(name) && name !== "open") {
      existing.removeAttribute(name);
    }
  }
  for (const { name, value } of replacement.attributes) {
    if (name === "style") {
      existing.style.cssText = value;
    } else if (existing.getAttribute(name) !== value) {
      existing.setAttribute(name, value);
    }
  }
  // A custom element, such as a chart, manages its own children.
  if (existing.updateFrom) {
    existing.updateFrom(replacement);
  } else {
    patch(existing, [...replacement.childNodes]);
  }
}
