// The feature "confirm": a message's button to confirm it, and who is missing from its confirmations or a poll's votes.

import { slots } from "../slots.js";
import { messageRights } from "../state/rights.js";
import { ownsRoom } from "../state/room-settings.js";
import { t, tc, tn } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { loader, onDemand } from "../ui/on-demand.js";
import { html } from "../ui/render.js";
import { CONFIRMED } from "../text/confirmation.js";

/** @typedef {import("../protocol.js").Message} Message */

/** @param {Message} message */
const confirmers = ({ Confirm, Reactions }) => (Confirm && Reactions?.find(({ Emoji }) => Emoji === CONFIRMED)?.Users) || [];

/** @param {import("../app.js").App} app */
export function mountConfirm(app) {
  const { store } = app;
  /** @type {import("./missing.js").Missing | undefined} */
  let missing;
  const load = async () => {
    const { Missing } = await import("./missing.js");
    missing ??= new Missing(app);
    store.changed("rows");
    return missing;
  };
  const loadOnce = loader(load);
  const useDialog = onDemand(app, async () => new (await import("./dialog.js")).MissingDialog(app, await load()));
  /** The room's owners, and whoever may delete a message that asks for answers, see who is missing. @param {Message} message @param {string} room */
  const isAsker = (message, room) => {
    const { account, auth, name, rooms } = store;
    return (message.Confirm || message.Poll) && (ownsRoom(store, room) || messageRights({ account, auth, name, rooms, room, guestAdmin: "" }, message).delete);
  };
  /** @param {string} room @param {Message} message @param {boolean} on */
  const confirm = async (room, { ID }, on) =>
    app.notice(store.account ? await app.session.conversation.react(room, ID, CONFIRMED, on) : t("Log in to react to messages."));

  slots.composerMenu.add({ name: "confirm", label: t("Ask to confirm"), icon: "check", canBeScheduled: true }, 30);
  slots.composerParts.add(({ options }) => ({
    view: () => options.has("confirm") && html`<p class="confirm-hint">${t("Everybody in this room is notified and asked to confirm. The message cannot be edited later.")}</p>`,
  }));
  slots.shownReactions.add(({ Confirm }, emoji) => Confirm && emoji === CONFIRMED);
  slots.liveMessages.add((message, room) => {
    if (!isAsker(message, room)) return null;
    loadOnce();
    return missing?.follow(room, message) ?? null;
  }, 90);
  slots.messageMarks.add((message, room, tabIndex) => {
    const [users, asks] = [confirmers(message), isAsker(message, room)];
    const [isDone, count] = [users.includes(store.account?.User ?? ""), asks && missing?.namesOf(message)?.length];
    // The button only confirms, so that a double click does not take it back.
    return (message.Confirm || asks) && html`<p class="confirmation">
      ${message.Confirm && html`
        ${message.User !== store.name && html`<button class="confirm" type="button" tabindex=${tabIndex} aria-disabled=${isDone} ?disabled=${store.rooms.get(room)?.archived}
          @click=${() => isDone || confirm(room, message, true)}>${icon("check")}${isDone ? t("You confirmed") : tc("a message", "Confirm")}</button>`}
        <span>${tn("{count} confirmation", "{count} confirmations", users.length)}</span>`}
      ${asks && html`<button class="missing" type="button" tabindex=${tabIndex} aria-haspopup="dialog" @click=${() => useDialog((dialog) => dialog.show(room, message))}>${
        count ? /* Translators: people who have not confirmed or voted */ tn("{count} missing", "{count} missing", count) : count === 0 ? t("Nobody is missing") : t("Who is missing?")}</button>`}
    </p>`;
  }, 20);
  slots.messageActions.add((room, message) => [
    confirmers(message).includes(store.name) && !store.rooms.get(room)?.archived && { label: t("Take back confirmation"), icon: "close", run: () => confirm(room, message, false) },
  ], 5);
}
