// Reads a list of mail addresses, as people type it or paste it from a mail program or a table's column.
// Python twin: cli/address_lists.py.

const ATOM = "[\\w#$&'*+/=^`{|}~-]+";
const LABEL = String.raw`[\p{L}\p{N}](?:[\p{L}\p{M}\p{N}-]*[\p{L}\p{M}\p{N}])?`;
// As in net/mail_addresses.py, which refuses a whole request for one wrong address. A domain needs a dot here.
const ADDRESS = new RegExp(`^(?!-)${ATOM}(?:\\.${ATOM})*@${LABEL}(?:\\.${LABEL})+$`, "u");
const ADDRESS_MAX = 254;

const bare = (/** @type {string} */ word) => word.replace(/^'|'$|\.$/g, "").replace(/^mailto:/i, "");
const isAddress = (/** @type {string} */ word) => word.length <= ADDRESS_MAX && ADDRESS.test(word);
const wordsOf = (/** @type {string} */ text) => text.split(/[\s"]+/).map(bare).filter(Boolean);
// In a name, a domain is more likely an address that lacks its @.
const isName = (/** @type {string} */ text) => !/[<@]|\w\.[a-z]{2}/.test(text);

/**
 * Whether this is the "Lee" of Outlook's "Lee, Ann <ann@example.org>", and not a person without an address.
 * @param {string} entry @param {string} following @param {boolean} hasSemicolons
 */
function isSurname(entry, following, hasSemicolons) {
  const given = /^[^<"@]+(?=<)/.exec(following)?.[0];
  return Boolean(given) && isName(entry) && (hasSemicolons || wordsOf(`${entry} ${given}`).length === 2);
}

/** Returns the addresses of an entry, or none if a part of it is in doubt. @param {string} entry */
function addressesIn(entry) {
  const addresses = [];
  for (const cell of entry.replace(/\([^()@]*\)/g, " ").split("\t").filter((each) => !isName(each))) {
    const parts = (cell.includes("<") ? cell : cell.replaceAll("(", "<").replaceAll(")", ">")).split(/<([^<>]*)>/);
    for (let at = 1; at < parts.length; at += 2) {
      const address = bare(parts[at].trim());
      if (wordsOf(parts[at - 1]).some((word) => word.includes("@") && word.toLowerCase() !== address.toLowerCase())) return [];
      addresses.push(address);
    }
    for (const word of wordsOf(parts.at(-1) ?? "")) addresses.push(word);
  }
  return addresses.every(isAddress) ? addresses : [];
}

/** Returns the addresses, each once, and the entries that are neither an address nor the name beside one. @param {string} text */
export function readAddresses(text) {
  /** @type {Map<string, string>} */
  const found = new Map();
  const unreadable = [];
  for (const line of text.replace(/\p{Cf}/gu, "").split(/[\r\n]+/)) {
    const groups = line.replace(/"[^"]*" *(?=<)/g, '"').split(/[;؛；]/);
    for (const group of groups) {
      const entries = group.split(/[,،、，]/).map((entry) => entry.trim());
      for (const [at, entry] of entries.entries()) {
        if (!entry || isSurname(entry, entries[at + 1] ?? "", groups.length > 1)) continue;
        const addresses = addressesIn(entry);
        if (!addresses.length) unreadable.push(entry);
        for (const address of addresses) if (!found.has(address.toLowerCase())) found.set(address.toLowerCase(), address);
      }
    }
  }
  return { addresses: [...found.values()], unreadable };
}
