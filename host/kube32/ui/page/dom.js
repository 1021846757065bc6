// Makes and fills elements. Text from the cluster only ever becomes text: nothing here reads HTML.

// An element with attributes, `on...` listeners and children. An attribute that is false or missing is left out.
export const el = (name, ...content) => fill(document.createElement(name), ...content);
export const svg = (name, ...content) => fill(document.createElementNS("http://www.w3.org/2000/svg", name), ...content);

function fill(element, attributes = {}, ...children) {
  for (const [key, value] of Object.entries(attributes)) {
    if (key.startsWith("on")) element.addEventListener(key.slice(2), value);
    else if (value !== false && value != null) element.setAttribute(key, value === true ? "" : value);
  }
  element.append(...children);
  return element;
}

export const $ = (selector, root = document) => root.querySelector(selector);

// Sets the text only if it differs, so that screen readers and selections are left in peace.
export function write(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

// Brings children into this order. Who stands right already is not touched, and keeps the focus.
export function arrange(parent, children) {
  const focused = document.activeElement;
  children.forEach((child, at) => {
    if (parent.children[at] !== child) parent.insertBefore(child, parent.children[at] ?? null);
  });
  while (parent.children.length > children.length) parent.lastElementChild.remove();
  if (focused?.isConnected && focused !== document.activeElement) focused.focus({ preventScroll: true });
}

export const some = (number, one, many = `${one}s`) => `${number} ${number === 1 ? one : many}`;
