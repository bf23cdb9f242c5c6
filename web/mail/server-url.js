// A mail server's URL, from and to the fields of its form. Does not know the document.

/** @typedef {{ scheme: string, user: string, host: string, port: string }} Server */

/** @type {Record<string, string>} */
export const USUAL_PORTS = { smtp: "587", smtps: "465" };

/** @param {string} url As `GET /team/mail` has it, or empty. @returns {Server} */
export function serverOf(url) {
  const [, scheme = "smtp", user = "", host = "", port = USUAL_PORTS.smtp] = /^(smtps?):\/\/(?:(.*)@)?(.*):(\d+)$/.exec(url) ?? [];
  return { scheme, user: decodeURIComponent(user), host: host.replace(/[[\]]/g, ""), port };
}

/** Returns null if the host is neither a name nor an IP address. @param {Server} server */
export function urlOf({ scheme, user, host, port }) {
  const bare = host.trim().replace(/^\[(.*)\]$/, "$1");
  const isIPv6 = /^[\da-f:.]+$/i.test(bare) && bare.split(":").length > 2;
  if (!isIPv6 && !/^[\w.-]+$/.test(bare)) return null;
  return `${scheme}://${user.trim() && `${encodeURIComponent(user.trim())}@`}${isIPv6 ? `[${bare}]` : bare}:${Number(port)}`;
}
