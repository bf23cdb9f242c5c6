// Offers a traveller to change the profile's time zone, on which quiet hours depend.

import { people } from "../state/people.js";
import { read, write } from "../state/storage.js";
import { t, tc } from "../text/i18n.js";
import { localTime } from "../text/profile.js";
import { errorText } from "../text/words.js";
import { html } from "../ui/render.js";

const LOOK_MS = 60_000;

/** Whether two time zones show the same time. A missing one is the browser's. @param {string} [one] @param {string} [other] */
export function showSameTime(one, other) {
  const now = new Date();
  try {
    return now.toLocaleString("en", { timeZone: one }) === now.toLocaleString("en", { timeZone: other });
  } catch {
    return true;
  }
}

/** Returns the view. @param {import("../app.js").App} app */
export function mountZoneOffer({ store, chat, find, notice }) {
  let offered = "";
  const stored = () => people.get(store.account?.User)?.TimeZone ?? "";
  const declined = () => `zone.declined.${store.account?.ID}`;
  const show = (/** @type {string} */ zone) => {
    if (zone === offered) return;
    offered = zone;
    store.changed("sidebar");
  };
  const look = () => {
    const here = new Intl.DateTimeFormat().resolvedOptions().timeZone;
    const isAway = stored() && here !== stored() && !showSameTime(here, stored());
    show(isAway && read(declined(), "") !== `${stored()} ${here}` ? here : "");
  };
  const close = () => {
    find("to-account").focus();
    show("");
  };
  const keep = () => {
    write(declined(), `${stored()} ${offered}`);
    close();
  };
  const change = () => chat.setSettings({ timeZone: offered }).then(close, (problem) => notice(errorText(problem)));
  store.on("people", look);
  // No event tells that the device has another zone.
  setInterval(look, LOOK_MS);

  return () => offered && html`
    <section class="offer" id="zone-offer" aria-labelledby="zone-offer-title">
      <h2 id="zone-offer-title">${t("Change your time zone?")}</h2>
      <p>${/* Translators: Each placeholder is a time with its place, such as 11:46 in Tallinn. */
        t("It is {timeHere}. Your profile and quiet hours go by {profileTime}.", { timeHere: localTime(offered), profileTime: localTime(stored()) })}</p>
      <div class="buttons">
        <button class="yes" type="button" @click=${change}>${t("Change")}</button>
        <button type="button" @click=${keep}>${tc("time zone", "Keep")}</button>
      </div>
    </section>`;
}
