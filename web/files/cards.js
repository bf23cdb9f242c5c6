// A file as a named row: in the composer, in an unsent message, and in a message.

import { sentences, t } from "../text/i18n.js";
import { numberText, sizeText } from "../text/units.js";
import { errorText } from "../text/words.js";
import { iconButton } from "../ui/controls.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";
import { shownName } from "./kinds.js";
import { signOf } from "./signs.js";

export const fileLabel = (file, note = sizeText(file.Size)) =>
  html`<span class="file-label"><bdi title=${shownName(file)}>${shownName(file)}</bdi><small>${note}</small></span>`;

export const fileSign = (file) => html`<span class="file-sign" data-sign=${signOf(file)}>${icon(signOf(file))}</span>`;

export const fileButton = (sign, label, run) => iconButton({ sign, label, run });

function statusOf({ Size, KeepsLocation }, { state, problem, progress, located, isUnreadable }) {
  if (state === "failed") return html`<span class="bad" role="alert">${errorText(problem)}</span>`;
  if (isUnreadable && !problem) return html`<span role="status">${t("Others will see a download instead of a picture")}</span>`;
  if (state !== "sending") return sizeText(Size) + (located ? ` · ${KeepsLocation ? /* Translators: Of a photo or a video: the GPS position where it was taken. */ t("location included") : t("location removed")}` : "");
  if (problem) return sentences(errorText(problem), t("Trying again…"));
  // Translators: The progress of an upload: "40% of 2.5 MiB".
  return progress < 1 ? t("{percent}% of {size}", { percent: numberText(Math.floor(progress * 100)), size: sizeText(Size) }) : t("Saving…");
}

export function unsentCard(file, upload, buttons = null) {
  const { state, thumbnail, progress } = upload;
  return html`
    <li class="file-card" data-upload=${state}>
      ${thumbnail ? html`<img class="file-sign" src=${thumbnail} alt=${file.Alt ?? ""} />` : fileSign(file)}
      ${fileLabel(file, statusOf(file, upload))}
      ${state === "failed" && fileButton("retry", t("Upload {file} again", { file: shownName(file) }), () => upload.start())}
      ${buttons}
      ${state === "sending" && html`<progress aria-label=${t("Upload of {file}", { file: shownName(file) })} value=${progress}></progress>`}
    </li>`;
}
