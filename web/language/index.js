// The feature "language": the page on which one chooses it, and following the account's choice in other browsers.

import { slots } from "../slots.js";
import { language, t } from "../text/i18n.js";
import { html } from "../ui/render.js";
import { cookieLanguage, renewCookie, setCookie } from "./cookie.js";

const isTraditionalChinese = (/** @type {string} */ tag) => /^zh-(Hant|HK|MO|TW)/.test(tag);

/** @param {import("../app.js").App} app */
export function mountLanguage(app) {
  const { store, chat } = app;
  const before = cookieLanguage();
  let account = 0; // whose choices came last
  renewCookie();
  store.on("logout", () => setCookie(""));
  chat.onFrame("notifications", "Notifications", ({ Notifications: { Language, BrowserLanguage } }) => {
    const isFirst = account !== store.account?.ID;
    // A language that this browser does not list may be that of a borrowed computer, which the person cannot read.
    const listed = [language, ...navigator.languages].find((each) => each.startsWith(BrowserLanguage.split("-")[0]));
    const isUnread = isFirst && (!listed || isTraditionalChinese(listed) !== isTraditionalChinese(BrowserLanguage));
    const reports = !Language && (BrowserLanguage ? isUnread : language !== "en");
    account = store.account?.ID;
    setCookie(Language);
    // This compares cookies, not languages. So a reload that did not bring the language is not repeated.
    if (cookieLanguage() !== before || reports) {
      import("./language.js").then((loaded) => loaded.follow(app, isFirst, reports)).catch(() => {}); // The next load catches up.
    }
  });
  slots.loginLinks.add(html`<a href="#//language">${t("Language")}</a>`);
  slots.pages.add({
    name: "language", title: t("Language"), place: "own", group: "preferences", isLink: true,
    load: async (draw) => new (await import("./language.js")).LanguagePage(app, draw),
  }, 31);
}
