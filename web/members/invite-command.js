// The command /invite, which adds people to the room in which it is typed.

import { people, shownName } from "../state/people.js";
import { teamLists } from "../state/team-lists.js";
import { personNamed } from "../state/typed-person.js";
import { mayCreateInvite, mayInvite } from "../state/member-rights.js";
import { listText, sentences, t } from "../text/i18n.js";
import { cleanName, resolveName } from "../text/names.js";
import { errorText } from "../text/words.js";
import { snackbar } from "../ui/snackbar.js";

const MAIL_ADDRESS = /[^\s@,]@[^\s@]+\.\w/;

/** The accounts that a name stands for: a person, or the people of a group. @param {string} name @returns {string[] | undefined} */
function accountsOf(name) {
  const [user, group] = [resolveName([...people.names], name), resolveName([...teamLists.groups.keys()], name)];
  const person = user ?? (group ? undefined : personNamed(name));
  return person ? [person] : teamLists.groups.get(group)?.filter((each) => !people.get(each)?.Disabled);
}

/** Reads names that are separated by @, commas or spaces. A name may have spaces itself. @param {string} text */
export function namesIn(text) {
  const pieces = text.split(/(?:^|\s)[@＠]|[,、،]/).map((piece) => cleanName(piece.replace(/^[@＠]|\\/g, ""))).filter(Boolean);
  const names = pieces.flatMap((piece) => (accountsOf(piece) ? [piece] : piece.split(" ")));
  return { users: [...new Set(names.flatMap((name) => accountsOf(name) ?? []))], unknown: names.filter((name) => !accountsOf(name)) };
}

/** @param {import("../app.js").App} app @param {string} room @param {string[]} users @param {boolean} isPrivate @returns {Promise<boolean>} Whether all are in. */
async function add({ chat, ask, notice }, room, users, isPrivate) {
  // Adding an owner again would demote them.
  /** @type {{ User: string }[]} */
  const members = isPrivate ? await chat.members(room) : [];
  const missing = users.filter((user) => !members.some(({ User }) => User === user));
  const question = t("Add {names} to this private room?", { names: listText(missing.map(shownName)) });
  if (isPrivate && missing.length && !(await ask(question, { explain: t("New members see all earlier messages."), yes: t("Add") }))) return false;
  for (const user of missing) {
    const problem = await (isPrivate ? chat.addMember({ room, user }) : chat.addPerson({ room, user })).then(() => null, (failure) => failure);
    if (!problem) continue;
    notice(sentences(t("Not added: {names}.", { names: listText(missing.slice(missing.indexOf(user)).map(shownName)) }), errorText(problem)));
    return false;
  }
  return true;
}

/** @param {import("../app.js").App} app @param {string} text @param {() => void} done @param {string} room */
export async function invite(app, text, done, room) {
  const [{ store, notice }, { users, unknown }] = [app, namesIn(text)];
  const { role, direct } = store.rooms.get(room) ?? {};
  if (unknown.length && MAIL_ADDRESS.test(text) && mayInvite(store)) {
    // The dialog takes the addresses over only if it can mail them.
    if (store.team.Mail && mayCreateInvite(store)) done();
    return app.invite({ addresses: text });
  }
  if (direct) return notice(t("Nobody can be added to a direct message. Begin a new one with all of them."));
  if (unknown.length) return notice(t("Nobody here is called {names}.", { names: listText(unknown.slice(0, 5)) }));
  if (!users.length) {
    done();
    return role ? app.showMembers() : app.showJoined();
  }
  if (!(await add(app, room, users, Boolean(role)).catch((problem) => notice(errorText(problem))))) return undefined;
  done();
  return snackbar(t("Now in this room: {names}", { names: listText(users.map(shownName)) }));
}
