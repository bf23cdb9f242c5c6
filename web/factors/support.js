// Whether this page can use passkeys, and if not, why.

const ADDRESS = /^(\d+(\.\d+){3}|\[.*\])$/;

/** Empty if they work. @param {{ hostname: string }} place @param {boolean} isSecure @param {boolean} hasAPI */
export function whyNoPasskeys(place = location, isSecure = isSecureContext, hasAPI = "PublicKeyCredential" in window) {
  if (ADDRESS.test(place.hostname)) return "Passkeys need a host name, and this page was opened by an IP address.";
  if (!isSecure) return "Passkeys need HTTPS, and this page was opened by plain HTTP.";
  return hasAPI ? "" : "This browser has no passkeys.";
}
