// A file as a named row: in the composer, in an unsent message, and in a message.

import { sizeText } from "../text/units.js";
import { errorText } from "../text/words.js";
import { iconButton } from "../ui/controls.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";
import { shownName } from "./kinds.js";

export const fileLabel = (file, note = sizeText(file.Size)) =>
  html`<span class="file-label"><bdi title=${shownName(file)}>${shownName(file)}</bdi><small>${note}</small></span>`;

export const fileSign = (name) => html`<span class="file-sign">${icon(name)}</span>`;

export const fileButton = (sign, label, run) => iconButton({ sign, label, run });

function statusOf({ Size, KeepsLocation }, { state, problem, progress, located, isUnreadable }) {
  if (state === "failed") return html`<span class="bad" role="alert">${errorText(problem)}</span>`;
  if (isUnreadable && !problem) return html`<span role="status">Others will see no picture, only a download</span>`;
  if (state !== "sending") return sizeText(Size) + (located ? ` · ${KeepsLocation ? "with its location" : "location removed"}` : "");
  if (problem) return `${errorText(problem)} Trying again…`;
  return progress < 1 ? `${Math.floor(progress * 100)}% of ${sizeText(Size)}` : "Saving…";
}

export function unsentCard(file, upload, buttons = null) {
  const { state, thumbnail, progress } = upload;
  return html`
    <li class="file-card" data-upload=${state}>
      ${thumbnail ? html`<img class="file-sign" src=${thumbnail} alt=${file.Alt ?? ""} />` : fileSign("file")}
      ${fileLabel(file, statusOf(file, upload))}
      ${state === "failed" && fileButton("retry", `Upload ${shownName(file)} again`, () => upload.start())}
      ${buttons}
      ${state === "sending" && html`<progress aria-label="Upload of ${shownName(file)}" value=${progress}></progress>`}
    </li>`;
}
