// Builds the document from descriptions of elements. Strings become text nodes, so no name can become markup.
//
// An update changes only what differs. Focus, selected text and scroll position therefore survive every refresh.

const SVG = 'http://www.w3.org/2000/svg';
const SVG_TAGS = new Set(['svg', 'path', 'rect', 'line', 'circle', 'text', 'g']);
const descriptions = new WeakMap();

const isAbsent = (value) => value === null || value === undefined || value === false;

// Describes an element. `name` is a tag with classes, as in `p.quiet`. Attributes that begin with `on` are handlers.
// An element is created again when its attribute `key` changes.
// An absent child keeps its place as empty text, so that its siblings are not created again when it appears.
export function h(name, attributes, ...children) {
  const [tag, ...classes] = name.split('.');
  return {
    tag,
    attributes: { ...attributes, class: [...classes, attributes.class].flat().filter(Boolean).join(' ') || null },
    children: children.flat(Infinity).map((child) => (child?.tag ? child : String(isAbsent(child) ? '' : child))),
  };
}

// Makes the children of `parent` match the descriptions.
export function update(parent, children) {
  const nodes = [...parent.childNodes];
  nodes.slice(children.length).forEach((node) => node.remove());
  children.forEach((child, index) => {
    const present = nodes[index];
    const fits = present && present.localName === child.tag && descriptions.get(present)?.key === child.attributes?.key;
    const node = fits ? present : create(child.tag);
    if (child.tag) {
      setAttributes(node, child.attributes);
      update(node, child.children);
    } else if (node.textContent !== child) {
      node.textContent = child;
    }
    if (!present) parent.append(node);
    else if (present !== node) present.replaceWith(node);
  });
}

function create(tag) {
  if (!tag) return document.createTextNode('');
  return SVG_TAGS.has(tag) ? document.createElementNS(SVG, tag) : document.createElement(tag);
}

function setAttributes(element, attributes) {
  const present = descriptions.get(element) ?? {};
  for (const name of Object.keys({ ...present, ...attributes })) {
    const value = attributes[name];
    if (value === present[name]) continue;
    if (name.startsWith('on')) element[name] = value ?? null;
    else if (isAbsent(value)) element.removeAttribute(name);
    else element.setAttribute(name, value);
  }
  descriptions.set(element, attributes);
}
