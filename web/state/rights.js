// Predicts what a person may do, so that the page can explain a refusal beforehand. The server still decides.

import { t } from "../text/i18n.js";
import { messagesText, sizeText } from "../text/units.js";
import { errorText } from "../text/words.js";
import { roomFacts } from "./lookups.js";

export const isRefusal = ({ status }) => status === 401 || status === 403;

// Resolves to the answer or the refusal. Other failures are thrown.
async function unlessRefused(asked) {
  try {
    return { answer: await asked, refusal: null };
  } catch (problem) {
    if (!isRefusal(problem)) throw problem;
    return { answer: null, refusal: problem };
  }
}

// Loads { facts, keep, refusal }. `keep` is the room's retention policy, or null with a `refusal`.
// Whoever may read that policy may also change it and delete the room.
export async function loadRoomAccess(chat, room) {
  const { answer: keep, refusal } = await unlessRefused(chat.retention({ room }));
  let facts = await roomFacts(chat, room);
  // Administrators see other people's private rooms only on request.
  if (!facts && keep) facts = (await unlessRefused(roomFacts(chat, room, { all: true }))).answer;
  return { facts, keep, refusal };
}

// { isPrivate, role, makePrivate, open, members, keep, needsLogin }. Each action has the reason why it is refused,
// or "". `auth` is the nodes' --auth mode, "" if unknown. `account` is null for a guest.
export function rights({ auth, account }, { facts, refusal }) {
  const isPrivate = Boolean(facts?.Private);
  const role = facts?.Role ?? "";
  const keep = refusal ? errorText(refusal) : "";
  const open = () => {
    if (auth === "open") return errorText({ code: "auth_open" });
    return keep || (facts.FirstID ? errorText({ code: "room_not_empty" }) : "");
  };
  // The error code that the server would answer.
  const makePrivate = () => {
    if (auth === "open") return "auth_open";
    if (!account) return "login_required";
    return facts && account.Role !== "admin" ? "room_in_use" : "";
  };
  const refused = isPrivate ? "" : makePrivate();
  return {
    isPrivate,
    role,
    makePrivate: refused && errorText({ code: refused }),
    open: isPrivate ? open() : "",
    members: isPrivate && !role ? keep : "",
    keep,
    needsLogin: [refused, refusal?.code].includes("login_required"),
  };
}

// { edit, delete } for a message in `room`. Names prove nothing for guests or with --auth open. A message older than
// the account belongs to an earlier user of the name.
export function messageRights({ account, auth, guestAdmin, name, room, rooms }, message) {
  const { ID, User, Guest, Hook, NoAccount, Poll, Confirm, BuiltInCall } = message;
  if (!account) return { edit: false, delete: guestAdmin === "here" && User === name };
  const own = auth !== "open" && !(Guest || Hook || NoAccount) && User === name && ID > account.ID;
  const { archived, role } = rooms.get(room) ?? {};
  return { edit: own && !archived && !Poll && !Confirm && !BuiltInCall, delete: own || account.Role === "admin" || role === "owner" };
}

// Where guests may administer while there is no administrator: "here", "elsewhere" (only on the node's machine),
// or "" (nowhere, or unknown).
export async function guestAdminScope(chat) {
  try {
    await chat.users({ limit: 1 });
    return "here";
  } catch ({ code }) {
    return code === "loopback_only" ? "elsewhere" : "";
  }
}

// Describes the room in one line.
export function aboutText({ isPrivate, role }, facts) {
  if (!facts) return t("This room has no messages yet, or it is private and you are not in it.");
  const own = role === "owner" ? t("you are an owner") : role ? t("you are a member") : t("you are not in it");
  const kind = isPrivate ? `${t("Private room")} · ${own}` : t("Public room");
  return `${kind} · ${messagesText(facts.Messages)} (${sizeText(facts.Bytes)})`;
}
