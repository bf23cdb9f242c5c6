// Welcomes a newcomer, and asks for the name and the picture by which colleagues know them.

import { slots } from "../slots.js";
import { people } from "../state/people.js";
import { read, write } from "../state/storage.js";
import { teamName } from "../team/brand.js";
import { t, tx } from "../text/i18n.js";
import { html } from "../ui/render.js";

const NEW_MS = 7 * 86_400_000;

/** Asks for what the profile lacks. Empty if it is complete. @param {boolean} hasName @param {boolean} hasPicture */
function requestText(hasName, hasPicture) {
  if (hasName) return hasPicture ? "" : t("Add a picture, so that others recognise you.");
  return hasPicture ? t("Add your name, so that others recognise you.") : t("Add your name and a picture, so that others recognise you.");
}

/** Shows the welcome in the sidebar, or below the header on a phone. @param {import("../app.js").App} app */
export function mountWelcome({ store, files, find }) {
  const narrow = matchMedia("(max-width: 720px)"); // there the sidebar is a closed drawer
  let missing = "";
  const draw = () => ["sidebar", "header"].forEach((topic) => store.changed(topic));
  const answered = () => `welcome.answered.${store.account?.ID}`;
  const look = () => {
    // An account from the device's copy comes without its picture.
    const account = !store.isUnidentified && store.account;
    const person = account && Date.now() - Date.parse(account.CreatedAt) < NEW_MS && !read(answered(), false) && people.get(account.User);
    const before = missing;
    missing = person ? requestText(Boolean(person.DisplayName), files.avatars.has(account.User)) : "";
    if (missing !== before) draw();
  };
  const dismiss = () => {
    write(answered(), true);
    find(narrow.matches ? "menu" : "to-account").focus();
    look();
  };
  for (const topic of ["people", "account", "identified", "team"]) store.on(topic, look);
  narrow.addEventListener("change", draw);

  const view = () => missing && html`
    <section class="offer" id="welcome" aria-labelledby="welcome-title">
      <h2 id="welcome-title">${tx("Welcome to {team}", { team: html`<bdi>${teamName(store)}</bdi>` })}</h2>
      <p>${missing}</p>
      <div class="buttons">
        <a class="button yes" href="#//profile">${t("Your profile")}</a>
        <button type="button" @click=${dismiss}>${t("Not now")}</button>
      </div>
    </section>`;
  slots.sidebarOffers.add(() => !narrow.matches && view());
  // An empty room has a welcome of its own.
  slots.headerButtons.add(({ hidden }) => narrow.matches && !hidden && store.rooms.get(store.room)?.lastID > 0 && view(), 100);
}
