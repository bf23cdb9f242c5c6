// The renderer, in the manner of lit-html: a template is parsed once, and later only changed values are written.
// Values never reach the HTML parser, so text stays text.
//
//   render(html`<a class="room ${kind}" href=${url} ?hidden=${gone} .title=${text} @click=${open}>${name}</a>`, parent);
//
// Between tags a value is text, a template, a Node, an array of values, `keyed(…)` or `memo(…)`. Null, undefined and booleans
// show nothing. An attribute whose whole value is null or undefined is removed. White space that stands alone and includes a
// line break is dropped. A <textarea> takes `.value`, not children.

import { balanced } from "../text/direction.js";

class Template {
  constructor(strings, values) {
    this.strings = strings;
    this.values = values;
  }
}

class List {
  constructor(items, keyOf, view) {
    Object.assign(this, { items, keyOf, view });
  }
}

class Memo {
  constructor(inputs, view) {
    this.inputs = inputs;
    this.view = view;
  }
}

export const html = (strings, ...values) => new Template(strings, values);

// A list whose items keep their elements, and with them focus and selection, for as long as they keep their keys.
export const keyed = (items, keyOf, view) => new List(items, keyOf, view);

// Calls `view()` only when one of `inputs` differs from the last time.
export const memo = (inputs, view) => new Memo(inputs, view);

const roots = new WeakMap();

// Shows `value` at the end of `parent`, in place of what the last call showed there. Other children stay.
export function render(value, parent) {
  if (!roots.has(parent)) roots.set(parent, Slot.after(parent.appendChild(new Comment())));
  roots.get(parent).set(value);
}

// ---- parsing

const HOLE = /\{\{(\d+)\}\}/;
const UNSAFE = /^\.?(on|srcdoc$|(inn|out)erhtml$)/i;
const UNSET = Symbol("unset");
const parsed = new WeakMap();
// The page's CSP lets only a policy call the parser. This one is private, and sees only literals of our own source.
const policy = globalThis.trustedTypes?.createPolicy("render", { createHTML: (source) => source });

function descendants(root) {
  const walker = document.createTreeWalker(root);
  const nodes = [];
  while (walker.nextNode()) nodes.push(walker.currentNode);
  return nodes;
}

// { content, holes }. A hole has its node's place among the descendants, and `bind(node)`, which returns `update(values)`.
function parse(strings) {
  if (!Object.isFrozen(strings) || !strings.raw) throw new TypeError("html is a tag for template literals");
  const source = strings.reduce((before, text, n) => {
    const inTag = before.lastIndexOf("<") > before.lastIndexOf(">");
    return before + (inTag ? `{{${n - 1}}}` : `<!--{{${n - 1}}}-->`) + text;
  });
  const template = document.createElement("template");
  template.innerHTML = policy?.createHTML(source) ?? source;
  const { content } = template;
  for (const node of descendants(content)) if (node instanceof Text && /^ *\n[ \n]*$/.test(node.data)) node.remove();
  const isChildHole = (node) => node instanceof Comment && HOLE.test(node.data);
  // A slot starts at the node before its marker, so that most need no second comment.
  for (const node of descendants(content)) if (isChildHole(node) && !node.previousSibling) node.before(new Comment());
  const holes = [];
  descendants(content).forEach((node, place) => {
    if (isChildHole(node)) {
      holes.push({ place, bind: childBinder(Number(HOLE.exec(node.data)[1])) });
      node.data = "";
    }
    for (const { name, value } of [...(node.attributes ?? [])]) {
      const pieces = value.split(HOLE); // text, number of a value, text, …
      if (pieces.length === 1) continue;
      node.removeAttribute(name);
      // The parser has lowered the name's case, which matters for properties.
      const before = strings[pieces[1]];
      const at = before.toLowerCase().lastIndexOf(`${name.toLowerCase()}=`);
      holes.push({ place, bind: attributeBinder(before.slice(at, at + name.length), pieces) });
    }
  });
  return { content, holes };
}

const childBinder = (n) => (marker) => {
  const slot = new Slot(marker.previousSibling, marker);
  return (values) => slot.set(values[n]);
};

function attributeBinder(name, pieces) {
  if (UNSAFE.test(name)) throw new TypeError(`${name} would turn a value into code`);
  const [sign, bare] = [name[0], name.slice(1)];
  const isWhole = pieces.length === 3 && !pieces[0] && !pieces[2];
  const valueOf = (values) => (isWhole ? values[pieces[1]] : pieces.map((piece, n) => (n % 2 ? textOf(values[piece]) : piece)).join(""));
  return (element) => {
    let current = UNSET;
    if (sign === "@") element.addEventListener(bare, (event) => current?.(event));
    return (values) => {
      const value = valueOf(values);
      if (value === current) return;
      current = value;
      if (sign === "@") return;
      if (sign === ".") element[bare] = value;
      else if (sign === "?") element.toggleAttribute(bare, Boolean(value));
      else if (value === null || value === undefined) element.removeAttribute(name);
      else element.setAttribute(name, value);
    };
  };
}

const textOf = (value) => (typeof value === "boolean" ? "" : String(value ?? ""));

// ---- updating

const insertComment = (previous) => previous.parentNode.insertBefore(new Comment(), previous.nextSibling);

// The nodes between `start` and `end`, which are not part of it.
class Slot {
  #kind = null; // a template's strings, a Node, List or Text
  #content = null; // for each kind: the update functions, nothing, key → Slot, the text node
  #inputs = null;

  constructor(start, end) {
    this.start = start;
    this.end = end;
  }

  static after(start) {
    return new Slot(start, insertComment(start));
  }

  set(value) {
    if (value instanceof Memo) {
      const { inputs, view } = value;
      if (this.#inputs?.length === inputs.length && inputs.every((input, n) => input === this.#inputs[n])) return;
      this.set(view());
      this.#inputs = inputs;
      return;
    }
    this.#inputs = null;
    if (value instanceof Template) this.#setTemplate(value);
    else if (value instanceof List) this.#setList(value);
    else if (Array.isArray(value)) this.#setList(new List(value, (_, n) => n, (item) => item));
    else if (!(value instanceof Node)) this.#setText(balanced(textOf(value)));
    else if (this.#becomes(value)) this.end.before(value);
  }

  // Empties the slot and returns true, unless it holds that kind already.
  #becomes(kind) {
    if (kind === this.#kind) return false;
    while (this.start.nextSibling !== this.end) this.start.nextSibling.remove();
    this.#kind = kind;
    this.#content = null;
    return true;
  }

  #setText(text) {
    if (!text) this.#becomes(null);
    else if (this.#becomes(Text)) this.end.before((this.#content = new Text(text)));
    else if (this.#content.data !== text) this.#content.data = text;
  }

  #setTemplate({ strings, values }) {
    if (!parsed.has(strings)) parsed.set(strings, parse(strings));
    let fragment = null;
    if (this.#becomes(strings)) {
      const { content, holes } = parsed.get(strings);
      fragment = document.importNode(content, true);
      const nodes = descendants(fragment);
      this.#content = holes.map(({ place, bind }) => bind(nodes[place]));
    }
    for (const update of this.#content) update(values);
    if (fragment) this.end.before(fragment);
  }

  #setList({ items, keyOf, view }) {
    if (this.#becomes(List)) this.#content = new Map();
    const slots = this.#content;
    const wanted = new Map(items.map((item, n) => [keyOf(item, n), item]));
    for (const [key, slot] of slots) {
      if (wanted.has(key)) continue;
      for (const node of slot.#nodes()) node.remove();
      slots.delete(key);
    }
    let previous = this.start;
    for (const [key, item] of wanted) {
      if (!slots.has(key)) slots.set(key, Slot.after(insertComment(previous)));
      const slot = slots.get(key);
      if (previous.nextSibling !== slot.start) slot.#moveAfter(previous);
      slot.set(view(item));
      previous = slot.end;
    }
  }

  #moveAfter(node) {
    // A node that is moved loses the focus.
    const focused = document.activeElement;
    node.after(...this.#nodes());
    if (document.activeElement !== focused) focused?.focus({ preventScroll: true });
  }

  #nodes() {
    const nodes = [this.start];
    while (nodes.at(-1) !== this.end) nodes.push(nodes.at(-1).nextSibling);
    return nodes;
  }
}
