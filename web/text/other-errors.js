// Words the errors for which words.js has no text. An English page shows their own messages.

import { isolated, language, sentences, t } from "./i18n.js";

/** @type {typeof import("./error-translations.js") | undefined} */
let translations;
const load = () => import("./error-translations.js").then((module) => (translations = module), () => {});

/** Resolves when the first attempt to load the translations has ended. */
export const errorsLoaded = language === "en" ? null : load();

/** Translates a failure of the network, which may also keep the other translations from loading. @param {string} detail */
function networkText(detail) {
  if (detail === "The server cannot be reached.") return t("The server cannot be reached.");
  if (detail === "The server did not answer in time.") return t("The server did not answer in time.");
  const status = /^The server answered (\d+)/.exec(detail)?.[1];
  // Translators: {status} is an HTTP error code, such as 502.
  return status && t("The server answered {status}.", { status });
}

/** @param {{ code?: string, status?: number, name?: string, message: string, detail?: string }} problem */
export function otherErrorText({ code, status, name = /* untranslated */ "Error", message, detail = message }) {
  // A plain Error is the page's own, and is translated where it is thrown.
  if (language === "en" || !detail || (code === undefined && !status && name === "Error")) return detail;
  if (!translations) load();
  return networkText(detail) ?? translations?.translatedError(code ?? "", detail) ?? sentences(t("Something went wrong."), isolated(detail));
}
