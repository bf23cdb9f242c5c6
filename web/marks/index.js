// The feature "marks": Slack's marks for those who choose them, and the commands /me and /shrug.

import { slots } from "../slots.js";
import { read, write } from "../state/storage.js";
import { t } from "../text/i18n.js";
import { asAction, withShrug } from "./commands.js";
import { fromMarkdown, toMarkdown } from "./slack.js";

/** @param {import("../app.js").App} app */
export function mountMarks(app) {
  const { store, chat } = app;
  // The browser keeps a copy of the choice, for what is written before the page has connected.
  const key = () => `slack-marks.${store.owner}`;
  /** @type {Map<string, boolean>} */
  const told = new Map();
  chat.onFrame("writing", "Writing", ({ Writing }) => {
    told.set(key(), Writing.Marks === "slack");
    write(key(), told.get(key()) || null);
    store.changed("composer");
  });
  const isChosen = () => told.get(key()) ?? read(key(), false);
  slots.dialects.add({ name: "slack", bold: "*", struck: "~", toMarkdown, fromMarkdown, isChosen });
  slots.slashCommands.add({ name: "/me", icon: "italic", note: t("Say what you are doing"), rewrite: asAction });
  slots.slashCommands.add({ name: "/shrug", icon: "smile", note: t("Add {emoticon}", { emoticon: withShrug("") }), rewrite: withShrug });
  slots.pages.add({
    name: "writing", title: /* Translators: The page of settings for writing messages. */ t("Writing"), place: "own", group: "preferences", needsAccount: true,
    load: async (draw) => new (await import("./page.js")).WritingPage(app, draw),
  }, 35);
}
