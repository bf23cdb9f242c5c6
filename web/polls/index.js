// The feature "polls": the ways to create and close one, and its card. A vote is a reaction with its option's emoji.

import { slots } from "../slots.js";
import { messageRights } from "../state/rights.js";
import { ownsRoom } from "../state/room-settings.js";
import { postRefusal } from "../state/room-settings.js";
import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { onDemand } from "../ui/on-demand.js";
import { pollView } from "./card.js";
import { Votes } from "./votes.js";

/** @param {import("../app.js").App} app */
export function mountPolls(app) {
  const [{ store, chat }, votes] = [app, new Votes(app)];
  const use = onDemand(app, async () => new (await import("./new-poll.js")).NewPoll(app), { preloads: true });
  /** @type {import("./new-poll.js").NewPoll["show"]} */
  const create = (...given) => use((dialog) => dialog.show(...given));
  const label = t("Create a poll");

  slots.slashCommands.add({ name: "/poll", icon: "poll", note: label, run: (text, done, place) => create(place, text, done) });
  slots.roomActions.add((room) => [
    store.account && !postRefusal(store, room, false) && { label, icon: "poll", run: () => create({ room }) },
  ], 15);
  slots.composerMenu.add({ name: "poll", label, icon: "poll", run: (place, done) => create(place, "", done) }, 10);
  slots.liveMessages.add((message) => votes.shown(message));
  slots.messageBodies.add((message, tabIndex, actions) => pollView(message, tabIndex, actions, votes, store.account?.User));
  slots.messageActions.add((room, { ID: id, Poll, ...message }) => {
    const closed = !Poll?.Closed;
    const run = () => chat.closePoll({ room, id, closed }).catch((problem) => app.notice(errorText(problem)));
    // The room's owners, and whoever may delete a poll, may close it.
    const { account, auth, name, rooms } = store;
    const may = Poll && account && !rooms.get(room)?.archived
      && (ownsRoom(store, room) || messageRights({ account, auth, name, rooms, room, guestAdmin: "" }, { ID: id, ...message }).delete);
    return [may && { label: closed ? t("Close poll") : t("Reopen poll"), icon: "poll", run }];
  }, 5);
  slots.shownReactions.add(({ Poll }, emoji) => Poll?.Options.some(({ Emoji }) => Emoji === emoji));
}
