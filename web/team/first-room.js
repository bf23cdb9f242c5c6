// What setup decides about default rooms. The page decides it, so that programs that set a team up see no change.

import { sentences, t } from "../text/i18n.js";
import { errorText } from "../text/words.js";

/**
 * Makes a new team's only room its default room. A chat that already has other rooms keeps its rule.
 * @param {Pick<import("../app.js").App, "chat" | "notice">} app @param {string} room
 */
export async function startNewTeamIn({ chat, notice }, room) {
  try {
    const { rooms } = await chat.rooms({ limit: 2 });
    if (rooms.length === 1 && rooms[0].Name === room) await chat.setDefaultRooms([room]);
  } catch (problem) {
    notice(sentences(t("New people will start in all public rooms, until you choose default rooms under Team."), errorText(problem)));
  }
}
