// Whether this page can use passkeys, and if not, why.

import { t } from "../text/i18n.js";

const ADDRESS = /^(\d+(\.\d+){3}|\[.*\])$/;

/** Empty if they work. @param {{ hostname: string }} place @param {boolean} isSecure @param {boolean} hasAPI */
export function whyNoPasskeys(place = location, isSecure = isSecureContext, hasAPI = "PublicKeyCredential" in window) {
  if (ADDRESS.test(place.hostname)) return t("Passkeys need a host name, and this page was opened by an IP address.");
  if (!isSecure) return t("Passkeys need HTTPS, and this page was opened by plain HTTP.");
  return hasAPI ? "" : t("This browser does not support passkeys.");
}
