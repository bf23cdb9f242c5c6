// The feature "links": the preview of a link while one writes, its card in the message, and the team's switch.

import { slots } from "../slots.js";
import { messageRights } from "../state/rights.js";
import { sentences, t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { iconButton } from "../ui/controls.js";
import { html } from "../ui/render.js";
import { cardView } from "./card.js";
import { previewsChoice } from "./choice.js";
import { DraftPreview, isLink } from "./draft.js";

/** @param {import("../app.js").App} app */
export function mountLinks(app) {
  const { store, chat } = app;
  // A new object with each frame, because a change of the settings makes fetched previews stale.
  let settings = { On: false };
  chat.onFrame("previews", "LinkPreviews", ({ LinkPreviews }) => {
    settings = LinkPreviews;
    store.changed("composer");
  });
  chat.setFlag("late_previews", true); // for nodes of 0.6.0
  // A node posts a message without its preview rather than refuse it, and only the stored message shows that.
  chat.on("outbox", async ({ state, linkPreview, room, ID }) => {
    const posted = state === "sent" && linkPreview && !isLink(linkPreview) && ID && (await chat.message({ room, id: ID }).catch(() => null));
    if (posted && !posted.LinkPreview && !posted.EditedAt) app.notice(t("Your message was sent, but its link preview could not be added."));
  });

  slots.composerParts.add(({ prefix, draw, focus }) => {
    const draft = new DraftPreview((url) => chat.fetchLinkPreview(url), draw);
    const remove = () => {
      draft.dismiss();
      focus();
    };
    return {
      members: () => ({ linkPreview: draft.forPost }),
      view(text, place) {
        draft.follow(text, place, settings.On && store.account ? settings : null);
        const { fetched, failure } = draft;
        return html`<div class="link-draft" aria-live="polite">${(fetched || failure) && html`
          ${fetched ? cardView(chat, fetched.Preview, -1) : html`<small>${sentences(t("No preview."), errorText(failure))}</small>`}
          ${iconButton({ id: `${prefix}no-preview`, sign: "close", label: fetched ? t("Remove preview") : t("Dismiss"), run: remove })}`}</div>`;
      },
    };
  });
  slots.messageParts.add(({ LinkPreview }, tabIndex) => LinkPreview && cardView(chat, LinkPreview, tabIndex));
  slots.messageActions.add((room, message) => [
    message.LinkPreview && messageRights(store, { Guest: false, ...message }).edit && {
      label: t("Remove preview"), icon: "close",
      run: async () => {
        if (!(await app.ask(t("Remove the preview?"), { explain: t("This cannot be undone."), yes: t("Remove"), danger: true }))) return;
        await chat.removeLinkPreview({ room, id: message.ID }).catch((problem) => app.notice(errorText(problem)));
      },
    },
  ]);
  slots.setupQuestions.add({
    view: () => previewsChoice("setup-previews", false),
    save: ({ previews }) => previews && chat.setLinkPreviewSettings({ on: true })
      .catch((problem) => app.notice(sentences(t("Link previews are still off."), errorText(problem)))),
  });
  slots.pages.add({
    name: "links", title: t("Link previews"), place: "team", group: "features",
    load: async (draw) => new (await import("./page.js")).LinksPage(app, draw),
  }, 42);
}
