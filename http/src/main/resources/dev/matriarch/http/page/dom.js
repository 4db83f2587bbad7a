// Elements from values. Whatever users wrote becomes text, never markup.

/** An element. Children are elements and texts; what is false or undefined is left out. */
export function el(name, attributes = {}, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (key === 'grow') {
      element.style.flexGrow = value;
    } else if (value !== false && value !== undefined) {
      element.setAttribute(key, value === true ? '' : value);
    }
  }
  element.append(...children.flat().filter((it) => it !== false && it !== undefined && it !== ''));
  return element;
}

/**
 * Makes the children of an element what they should be, and touches only what differs: the focus, an
 * open part and what a screen reader reads stay where they are. An element with an id never turns
 * into another one.
 */
export function show(parent, ...children) {
  const focused = document.activeElement;
  const refocus = focusOf(focused);
  sync(parent, el('div', {}, ...children));
  if (focused && !focused.isConnected) {
    refocus();
  }
}

/** A function that focuses the element's successor, or else the nearest part around it that still exists. */
export function focusOf(element) {
  const ids = [];
  for (let it = element?.closest('[id]'); it; it = it.parentElement?.closest('[id]')) {
    ids.push(it.id);
  }
  return () => ids.map((id) => document.getElementById(id)).find((it) => it?.matches('button, [tabindex]'))?.focus({ preventScroll: true });
}

/** A link to the web UI of the agent at this address. */
export function pageLink(agent) {
  const href = new URL('/ui/', agent).href;
  return el('a', { href }, href);
}

function sync(parent, wanted) {
  const next = [...wanted.childNodes];
  next.forEach((node, index) => {
    const now = parent.childNodes[index];
    if (!now) {
      parent.append(node);
    } else if (now.nodeName !== node.nodeName || now.id !== node.id) {
      now.replaceWith(node);
    } else if (node.nodeType === Node.TEXT_NODE) {
      if (now.data !== node.data) {
        now.data = node.data;
      }
    } else {
      attributes(now, node);
      sync(now, node);
    }
  });
  while (parent.childNodes.length > next.length) {
    parent.lastChild.remove();
  }
}

function attributes(now, wanted) {
  for (const { name, value } of [...wanted.attributes]) {
    if (name !== 'style' && now.getAttribute(name) !== value) {
      now.setAttribute(name, value);
    }
  }
  for (const { name } of [...now.attributes]) {
    // Whether a part is open is the reader's business.
    if (name !== 'style' && name !== 'open' && !wanted.hasAttribute(name)) {
      now.removeAttribute(name);
    }
  }
  if (now.style.flexGrow !== wanted.style.flexGrow) {
    now.style.flexGrow = wanted.style.flexGrow;
  }
}
