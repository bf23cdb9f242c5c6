// Reads a list of mail addresses, as people type it or paste it from a mail program or a table's column.

const ATOM = "[\\w#$&'*+/=^`{|}~-]+";
const LABEL = String.raw`[\p{L}\p{N}](?:[\p{L}\p{M}\p{N}-]*[\p{L}\p{M}\p{N}])?`;
// As in net/mail_addresses.py, which refuses a whole request for one wrong address. A domain needs a dot here.
const ADDRESS = new RegExp(`^(?!-)${ATOM}(?:\\.${ATOM})*@${LABEL}(?:\\.${LABEL})+$`, "u");
const ADDRESS_MAX = 254;

const bare = (/** @type {string} */ word) => word.replace(/^'|'$|\.$/g, "").replace(/^mailto:/i, "");
const isAddress = (/** @type {string} */ word) => word.length <= ADDRESS_MAX && ADDRESS.test(word);

/** Returns the addresses, each once, and the entries that are neither an address nor the name beside one. @param {string} text */
export function readAddresses(text) {
  /** @type {Map<string, string>} */
  const found = new Map();
  const unreadable = [];
  for (const line of text.replace(/\p{Cf}/gu, "").split(/[\r\n]+/)) {
    const entries = line.replace(/"[^"]*" *(?=<)/g, '"').split(/[,;،؛、，；]/).map((entry) => entry.trim());
    for (const [at, entry] of entries.entries()) {
      const words = entry.split(/[\s<>()"]+/).map(bare).filter(Boolean);
      const addresses = words.filter((word) => word.includes("@"));
      // Outlook writes "Lee, Ann <ann@example.org>" without quotation marks.
      const isNamed = addresses.length > 0 || (!entry.includes("<") && /^[^<"@]+</.test(entries[at + 1] ?? ""));
      const lacksAt = !entry.includes("<") && words.some((word) => !word.includes("@") && /\w\.[a-z]{2}/.test(word));
      if (entry && (!isNamed || lacksAt || !addresses.every(isAddress))) unreadable.push(entry);
      else for (const address of addresses) if (!found.has(address.toLowerCase())) found.set(address.toLowerCase(), address);
    }
  }
  return { addresses: [...found.values()], unreadable };
}
