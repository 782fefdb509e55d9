// Pages are drawn as descriptions, and only what differs is changed in the document. So a page can
// be drawn again every few seconds, while somebody types, selects or scrolls in it.
// Text only ever becomes text: nothing here reads HTML.

const described = Symbol('what this element was drawn from');
const svgSpace = 'http://www.w3.org/2000/svg';

/// Describes an element: h('a', {href: '#/'}, 'home'). `given` may have: `key`, which tells an element
/// among its siblings; functions like `onclick`; `style`, an object; `made(element)`, called once, and
/// `drawn(element)`, called each time when it is in the document; attributes.
export function h(tag, given, ...children) {
  return {tag, given: given ?? {}, children: visible(children)};
}

/// Makes the children of `parent` as described.
export function draw(parent, ...children) {
  const active = document.activeElement;
  const later = [];
  drawChildren(parent, visible(children), later);
  for (const call of later) call();
  if (active !== document.activeElement && active?.isConnected) active.focus({preventScroll: true});
}

/// Makes the fields below `parent` show the values that they were drawn with, whatever was typed since.
export function restoreFields(parent) {
  for (const field of parent.querySelectorAll('input, textarea, select')) {
    const given = field[described]?.given ?? {};
    if (field.type === 'checkbox') field.checked = Boolean(given.checked);
    else if (field.type !== 'radio' && ('value' in given || field.tagName !== 'SELECT'))
      field.value = given.value ?? '';
  }
}

function visible(children) {
  return children.flat(Infinity).filter((one) => one !== null && one !== undefined && one !== false && one !== '');
}

const keyOf = (node) => node[described]?.given.key;

function drawChildren(parent, wanted, later) {
  const keys = new Set(wanted.map((one) => one.given?.key).filter((key) => key !== undefined));
  const keyed = new Map();
  for (const node of [...parent.childNodes]) {
    const key = keyOf(node);
    if (key === undefined) continue;
    if (keys.has(key)) keyed.set(key, node);
    else node.remove();
  }
  let next = parent.firstChild;
  for (const one of wanted) {
    const node = fitting(one, next, keyed) ?? make(one, parent);
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
    if (one.tag === undefined) {
      if (node.data !== String(one)) node.data = String(one);
    } else {
      drawElement(node, one, later);
    }
  }
  while (next) {
    const after = next.nextSibling;
    next.remove();
    next = after;
  }
}

/// The node that becomes `one`; nothing: there is none yet.
function fitting(one, next, keyed) {
  if (one.tag === undefined) return next?.nodeType === Node.TEXT_NODE ? next : null;
  const key = one.given.key;
  const node = key === undefined ? next : keyed.get(key);
  return node?.[described]?.tag === one.tag && keyOf(node) === key ? node : null;
}

function make(one, parent) {
  if (one.tag === undefined) return document.createTextNode('');
  const isDrawing = one.tag === 'svg' || parent.namespaceURI === svgSpace;
  const node = isDrawing ? document.createElementNS(svgSpace, one.tag) : document.createElement(one.tag);
  node[described] = {tag: one.tag, given: {key: one.given.key}};
  return node;
}

function drawElement(node, one, later) {
  const before = node[described].given;
  const isNew = node[described].children === undefined;
  for (const name of Object.keys(before)) if (!(name in one.given)) give(node, name, null);
  for (const [name, value] of Object.entries(one.given)) if (value !== before[name]) give(node, name, value);
  node[described] = one;
  if (one.given.made && isNew) later.push(() => one.given.made(node));
  if (one.given.drawn) later.push(() => one.given.drawn(node));
  if (one.children.length > 0 || node.firstChild) drawChildren(node, one.children, later);
  // An option must be there before it can be chosen.
  if (one.tag === 'select' && one.given.value !== before.value) node.value = one.given.value;
}

const asProperty = new Set(['value', 'checked', 'disabled', 'open', 'indeterminate']);

function give(node, name, value) {
  if (name === 'key' || name === 'made' || name === 'drawn') return;
  if (name === 'style') {
    for (const [property, text] of Object.entries(value ?? {})) node.style.setProperty(property, text);
  } else if (name === 'value' && node === document.activeElement && node.matches('input')) {
    return; // what somebody is typing counts
  } else if (name.startsWith('on') || asProperty.has(name)) {
    node[name] = value ?? (name.startsWith('on') ? null : '');
  } else if (value === null || value === undefined || value === false) {
    node.removeAttribute(name);
  } else {
    node.setAttribute(name, value === true ? '' : value);
  }
}
