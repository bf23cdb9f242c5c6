// The cookie by which the server picks the page's language. Its value is "OWN", or "ACCOUNT.OWN" while an account's choice
// applies. OWN is what a guest chose in this browser, or empty, and it applies again for the next person.

const stored = () => /raft-chat-language=([^;]*)/.exec(document.cookie)?.[1].split(".");

/** Returns the language that the next load asks for. Empty: the browser's. */
export const cookieLanguage = () => stored()?.[0] ?? "";

/** Writes the cookie, whose path is by default the page's folder. A browser in which nobody chose gets none. @param {string[]} [parts] */
export function renewCookie(parts = stored()) {
  if (parts?.[0] || stored()) document.cookie = `raft-chat-language=${parts?.join(".")};max-age=30000000`;
}

/** Stores an account's choice, which may be empty, and keeps or replaces the browser's own. @param {string} chosen */
export const setCookie = (chosen, own = stored()?.at(-1) ?? "") => renewCookie(chosen ? [chosen, own] : [own]);
