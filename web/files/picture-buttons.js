// The buttons that set and remove an avatar or the team's logo.

import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";
import { chooseFiles } from "./choose.js";
import { square } from "./previews.js";

const TEXTS = {
  picture: {
    // Translators: A person's profile picture.
    add: t("Add picture"), change: t("Change picture"), remove: t("Remove picture"),
    saved: t("The picture was saved."), removed: t("The picture was removed."), question: t("Remove your picture?"),
  },
  logo: {
    add: t("Add logo"), change: t("Change logo"), remove: t("Remove logo"),
    saved: t("The logo was saved."), removed: t("The logo was removed."), question: t("Remove the logo?"),
  },
};

// form: the Form that shows the outcome. save(blob or null): makes the request. ask: the app's.
export function pictureButtons(form, { noun, isSet, crop, save, ask }) {
  const texts = TEXTS[noun];
  const take = ([file]) => form.run(async () => save(await square(file, crop)), texts.saved);
  const remove = async () => {
    const options = { explain: t("This cannot be undone."), yes: t("Remove"), danger: true };
    if (await ask(texts.question, options)) await form.run(() => save(null), texts.removed);
  };
  return html`
    <button type="button" @click=${() => chooseFiles({ accept: "image/*" }, take)}>
      ${isSet ? texts.change : texts.add}
    </button>
    ${Boolean(isSet) && html`<button type="button" @click=${remove}>${texts.remove}</button>`}`;
}
