// The feature "polls": the ways to create one, and its card. A vote is a reaction with its option's emoji.

import { slots } from "../slots.js";
import { postRefusal } from "../state/room-settings.js";
import { t } from "../text/i18n.js";
import { iconButton } from "../ui/controls.js";
import { onDemand } from "../ui/on-demand.js";
import { pollView } from "./card.js";

/** @param {import("../app.js").App} app */
export function mountPolls(app) {
  const { store } = app;
  const use = onDemand(app, async () => new (await import("./new-poll.js")).NewPoll(app), { preloads: true });
  /** @type {import("./new-poll.js").NewPoll["show"]} */
  const create = (...given) => use((dialog) => dialog.show(...given));
  const label = t("Create a poll");

  slots.slashCommands.add({ name: "/poll", icon: "poll", note: label, run: (text, done, place) => create(place, text, done) });
  slots.roomActions.add((room) => [
    store.account && !postRefusal(store, room, false) && { label, icon: "poll", run: () => create({ room }) },
  ], 15);
  slots.composerButtons.add((draft) => {
    const run = () => draft.handOver(({ post, done }) => create(post, "", done));
    return !draft.prefix && iconButton({ id: "to-poll", sign: "poll", label, hidden: !store.account || draft.isSendable, run });
  }, 40);
  slots.messageBodies.add(pollView);
  slots.shownReactions.add(({ Poll }, emoji) => Poll?.Options.some(({ Emoji }) => Emoji === emoji));
}
