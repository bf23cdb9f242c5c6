// A mail server's URL, from and to the fields of its form. Does not know the document.

/**
 * `scheme` is `smtp`, `smtps`, or `none` for a relay without TLS. `tenant` and `client` are for OAuth at Microsoft 365.
 * @typedef {{ scheme: string, user: string, host: string, port: string, tenant: string, client: string }} Server
 */

/** @type {Record<string, string>} */
export const USUAL_PORTS = { smtp: "587", smtps: "465", none: "25" };

/** @param {string} url As `GET /team/mail` has it, or empty. @returns {Server} */
export function serverOf(url) {
  const [, scheme = "smtp", user = "", host = "", port = USUAL_PORTS.smtp, query] = /^(smtps?):\/\/(?:(.*)@)?(.*):(\d+)(\?.*)?$/.exec(url) ?? [];
  const { tls, tenant = "", client_id: client = "" } = Object.fromEntries(new URLSearchParams(query));
  return { scheme: tls ? "none" : scheme, user: decodeURIComponent(user), host: host.replace(/[[\]]/g, ""), port, tenant, client };
}

/** Returns null if the host is neither a name nor an IP address. @param {Server} server */
export function urlOf({ scheme: chosen, user, host, port, tenant, client }) {
  const bare = host.trim().replace(/^\[(.*)\]$/, "$1");
  const isIPv6 = /^[\da-f:.]+$/i.test(bare) && bare.split(":").length > 2;
  if (!isIPv6 && !/^[\w.-]+$/.test(bare)) return null;
  const oauth = tenant && `?${new URLSearchParams({ tenant: tenant.trim(), client_id: client.trim() })}`;
  const [scheme, query] = chosen === "none" ? ["smtp", "?tls=off"] : [chosen, oauth];
  return `${scheme}://${user.trim() && `${encodeURIComponent(user.trim())}@`}${isIPv6 ? `[${bare}]` : bare}:${Number(port)}${query}`;
}
