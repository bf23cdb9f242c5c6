// The feature "bots": their controls, shortcuts, hints and streamed answers, and their administration.

import { roomOf } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { Bots } from "./bots.js";
import { hintsView, streamingView } from "./hints.js";

/** @param {import("../app.js").App} app */
export function mountBots(app) {
  const [{ store }, bots] = [app, new Bots(app)];
  store.on("thread-shown", (/** @type {import("../protocol.js").Message | null | undefined} */ first) => bots.revisit(first));

  slots.liveMessages.add((message) => (message.Streaming ? bots.answers.shown(message) : null));
  slots.messageControls.add((placed) => (placed.message.Layout || placed.offer ? bots.layoutOf(placed) : null));
  slots.messageParts.add(streamingView);
  slots.timelineFooters.add((timeline) => hintsView(app, bots.answers, timeline));
  slots.headerButtons.add(({ partner }) => bots.buttons(partner));
  slots.roomActions.add((room) => bots.shortcuts(room));
  slots.messageActions.add((room, message) => (store.account && !roomOf(store, room).archived ? bots.shortcuts(room, message) : []));
  slots.invitedOnly.add((user) => bots.isInvitedOnly(user));
  slots.pages.add({
    name: "bots", title: t("Bots"), place: "team", group: "integrations", needsAccount: true,
    load: async (draw) => new (await import("./page.js")).BotsPage(app, draw),
  }, 50);
}
