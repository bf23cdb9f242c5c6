// The slash commands that features of the page carry out. Those of bots are in state/commands.js.

import { slots } from "../slots.js";
import { CALL } from "../state/commands.js";
import { withNarrowMentions } from "../writing/before-sending.js";
import { withClosedFence } from "../writing/code.js";
import { chosenDialect } from "../writing/dialect.js";

/** Splits a text into the page's command that it begins with, if any, and the rest. @param {string} text */
function callIn(text) {
  const [, typed = "", rest = ""] = CALL.exec(text) ?? [];
  return { command: slots.slashCommands.items.find(({ name }) => name === typed.toLowerCase()), rest };
}

/** Returns the function that carries out the command in this text, if it has one that posts nothing. @param {string} text */
export function pageCommandIn(text) {
  const { command, rest } = callIn(text);
  return command && "run" in command && command.run.bind(command, rest);
}

/** Returns the Markdown that a draft is posted as, after a command such as /me. @param {string} draft */
export function outgoing(draft) {
  const { command, rest } = callIn(draft);
  const markdown = (/** @type {string} */ typed) => withNarrowMentions(chosenDialect().toMarkdown(withClosedFence(typed)));
  return command && "rewrite" in command ? command.rewrite(markdown(rest)) : markdown(draft);
}

/** The options that complete what follows the slash. @param {string} query @param {import("../protocol.js").SlashCommand[]} ofBots */
export const suggestPageCommands = (query, ofBots) =>
  slots.slashCommands.items
    .filter(({ name }) => query && name.startsWith(`/${query}`) && !ofBots.some(({ Command }) => Command === name))
    .map(({ name, icon, note }) => ({ text: name, name, sign: icon, note }));
