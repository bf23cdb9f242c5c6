// Offers a traveller to change the profile's time zone, on which quiet hours depend.

import { people } from "../state/people.js";
import { read, write } from "../state/storage.js";
import { localTime } from "../text/profile.js";
import { errorText } from "../text/words.js";
import { html } from "../ui/render.js";

const LOOK_MS = 60_000;

/** Two names may stand for the same time. @param {string} one @param {string} other */
function showSameTime(one, other) {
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
      <h2 id="zone-offer-title">Change your time zone?</h2>
      <p>It is ${localTime(offered)}. Your profile and quiet hours go by ${localTime(stored())}.</p>
      <div class="buttons">
        <button class="yes" type="button" @click=${change}>Change</button>
        <button type="button" @click=${keep}>Keep</button>
      </div>
    </section>`;
}
