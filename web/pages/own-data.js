// The section of the page Account in which a person downloads their own data.

import { sentences, t } from "../text/i18n.js";
import { saveFile } from "../ui/download.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";

const NAME = "my-data.zip";

/** @param {import("../app.js").App} app */
async function download({ chat, store }) {
  // Another node does not get the cookie, so there the client has to fetch the file with its token.
  if (store.other) return saveFile(await chat.downloadOwnData(), NAME);
  // The browser writes it straight to the disk, shows the progress, and tells if it breaks off.
  const { ID } = await chat.askForOwnData();
  Object.assign(document.createElement("a"), { href: `me/downloads/${ID}`, download: NAME }).click();
}

/** @param {import("../app.js").App} app @param {import("../ui/form.js").Form} form */
export const ownDataSection = (app, form) => html`<section>
  <div class="section-head">
    <div>
      <h2>${t("Your data")}</h2>
      <p class="help">${sentences(
        t("A ZIP file with all that you wrote and uploaded, your profile and your settings."),
        t("Administrators can see that you downloaded it."),
      )}</p>
    </div>
    <button id="download-own-data" type="button" aria-disabled=${form.busy}
      @click=${() => form.run(() => download(app), t("The download has begun. Unpack the file, and open index.html."))}>
      ${icon("download")}${t("Download")}</button>
  </div>
  ${form.status()}
</section>`;
