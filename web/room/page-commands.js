// The slash commands that features of the page carry out. Those of bots are in state/commands.js.

import { slots } from "../slots.js";
import { CALL } from "../state/commands.js";

/** Returns the function that carries out the command in this text, or undefined if it has none. @param {string} text */
export function pageCommandIn(text) {
  const [, typed = "", rest = ""] = CALL.exec(text) ?? [];
  const command = slots.slashCommands.items.find(({ name }) => name === typed.toLowerCase());
  return command && ((/** @type {() => void} */ done) => command.run(rest, done));
}

/** The options that complete what follows the slash. @param {string} query @param {import("../protocol.js").SlashCommand[]} ofBots */
export const suggestPageCommands = (query, ofBots) =>
  slots.slashCommands.items
    .filter(({ name }) => query && name.startsWith(`/${query}`) && !ofBots.some(({ Command }) => Command === name))
    .map(({ name, icon, note }) => ({ text: name, name, sign: icon, note }));
