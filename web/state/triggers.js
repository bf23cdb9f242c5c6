// A bot may open a form only in return for what was just done in this tab. Each such act has a random name.

const KEPT_MS = 60_000; // the server takes a trigger for half as long

/** @type {Map<string, number>} */
const open = new Map();

export function newTrigger() {
  const name = Array.from(crypto.getRandomValues(new Uint32Array(3)), (part) => part.toString(36)).join("");
  for (const [old, until] of open) if (until < Date.now()) open.delete(old);
  open.set(name, Date.now() + KEPT_MS);
  return name;
}

/** Each is good for one form. @param {string} name */
export const takeTrigger = (name) => (open.get(name) ?? 0) >= Date.now() && open.delete(name);
