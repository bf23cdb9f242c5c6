// The buttons that set and remove an avatar or the team's logo.

import { html } from "../ui/render.js";
import { chooseFiles } from "./choose.js";
import { square } from "./previews.js";

// form: the Form that shows the outcome. save(blob or null): makes the request.
export function pictureButtons(form, { noun, isSet, crop, save }) {
  const take = ([file]) => form.run(async () => save(await square(file, crop)), `The ${noun} was saved.`);
  const remove = () => form.run(() => save(null), `The ${noun} was removed.`);
  return html`
    <button type="button" @click=${() => chooseFiles({ accept: "image/*" }, take)}>
      ${`${isSet ? "Change" : "Add"} ${noun}`}
    </button>
    ${Boolean(isSet) && html`<button type="button" @click=${remove}>${`Remove ${noun}`}</button>`}`;
}
