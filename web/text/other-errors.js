// Words the errors for which words.js has no text. An English page shows their own messages.

import { isolated, language, sentences, t } from "./i18n.js";

/** @type {typeof import("./error-translations.js") | undefined} */
let translations;
const load = () => import("./error-translations.js").then((module) => (translations = module), () => {});

/** Resolves when the first attempt to load the translations has ended. */
export const errorsLoaded = language === "en" ? null : load();

/** @typedef {Partial<import("../client.js").Problem> & { message: string, detail?: string }} Failure */

/** Translates a request that no node answered, which may also keep the other translations from loading. @param {Failure} failure */
function networkText({ code, status, retryable, timedOut }) {
  if (code !== "") return undefined;
  // Translators: {status} is an HTTP error code, such as 502.
  if (status) return t("The server answered {status}.", { status });
  if (timedOut) return t("The server did not answer in time.");
  return retryable ? t("The server cannot be reached.") : undefined;
}

/** @param {Failure} failure */
export function otherErrorText(failure) {
  const { code, status, values = {}, name = /* untranslated */ "Error", message, detail = message } = failure;
  // A plain Error is the page's own, and is translated where it is thrown.
  if (language === "en" || !detail || (code === undefined && !status && name === "Error")) return detail;
  if (!translations) load();
  return networkText(failure) ?? translations?.translatedError(code ?? "", values, detail) ?? sentences(t("Something went wrong."), isolated(detail));
}
