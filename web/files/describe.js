// The dialog for the alternative text of a picture or video.

import { FormDialog } from "../dialogs/form-dialog.js";
import { t } from "../text/i18n.js";
import { byteLength } from "../text/units.js";
import { html } from "../ui/render.js";

const ALT_MAX_BYTES = 1000; // as the server has it
const ALT = { name: "alt", label: t("Description"), hint: /* Translators: "It" is a picture or a video. */ t("For people who cannot see it, or whose connection is slow.") };

// Returns `describe(file, thumbnail, save)`. `save` gets the text, or undefined if there is none.
export function mountDescribe() {
  let subject = null;
  const dialog = new FormDialog({
    name: "describe",
    title: t("Alternative text"),
    yes: t("Save"),
    fields: (form) => html`
      <img class="described" src=${subject.thumbnail} alt="" />
      ${form.labelled(ALT, ({ id, invalid, noteID }) => html`
        <input id=${id} name="alt" dir="auto" autocomplete="off" .value=${subject.file.Alt ?? ""}
          aria-invalid=${invalid} aria-describedby=${noteID} />`)}`,
    check: ({ alt }) => byteLength(alt) > ALT_MAX_BYTES && { alt: t("This description is too long.") },
    send: ({ alt }) => alt.replace(/\s+/g, " ").trim() || undefined,
    done: (_, text) => subject.save(text),
  });
  return (file, thumbnail, save) => {
    subject = { file, thumbnail, save };
    dialog.show();
  };
}
