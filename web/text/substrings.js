// Finds many strings in a text at once, in time linear in the length of the text plus the strings (Aho-Corasick).

/**
 * A node of the trie: a prefix of one of the strings. `fallback` is its longest proper suffix that is also a prefix.
 * @typedef {{ next: Map<string, Prefix>, fallback?: Prefix, whole?: string }} Prefix
 */

/** Returns a function that finds which of `strings` a text contains. @param {string[]} strings */
export function substringFinder(strings) {
  /** @type {Prefix} */
  const root = { next: new Map() };
  for (const string of strings) {
    let node = root;
    for (const character of string) {
      const child = node.next.get(character) ?? { next: new Map() };
      node.next.set(character, child);
      node = child;
    }
    node.whole = string;
  }
  const step = (/** @type {Prefix | undefined} */ node, /** @type {string} */ character) => {
    while (node && !node.next.has(character)) node = node.fallback;
    return node?.next.get(character) ?? root;
  };
  const queue = [root];
  for (const node of queue) {
    for (const [character, child] of node.next) {
      child.fallback = step(node.fallback, character);
      queue.push(child);
    }
  }
  return (/** @type {string} */ text) => {
    const reached = new Set([root]);
    let node = root;
    for (const character of text) if ((node = step(node, character)) !== root) reached.add(node);
    // A set's iteration also visits what is added meanwhile.
    for (const each of reached) reached.add(each.fallback ?? root);
    return new Set([...reached].map((each) => each.whole));
  };
}
