// Inviting external people, which a room's owners may do too, and for administrators: choosing an external person's rooms and last day.

import { FormDialog } from "../dialogs/form-dialog.js";
import { mayCreateInvite } from "../state/member-rights.js";
import { ownsRoom } from "../state/room-settings.js";
import { listText, sentences, t } from "../text/i18n.js";
import { sortedNames } from "../text/names.js";
import { errorText } from "../text/words.js";
import { html, keyed } from "../ui/render.js";
import { AddressField } from "./mailed-invites.js";

/** @typedef {import("../app.js").App} App */
/** @typedef {import("../ui/form.js").Form} Form */
/** @typedef {Record<string, string>} Values */

const ROOM = "room/"; // starts the name of a room's checkbox
const DELETED = "deleted/"; // the same for a room in the trash
const LAST_DAY = { name: "until", label: /* Translators: Of an external person's access. */ t("Last day"), hint: t("The account is disabled afterwards. Leave this empty for no end date."), codes: /^time_/ };
const ABOUT = t("External people see only their rooms, with the whole history, and the people in those rooms.");

/** The end of that day here. @param {string} day */
function endOf(day) {
  if (!day) return undefined;
  const end = new Date(`${day}T00:00`);
  end.setDate(end.getDate() + 1);
  return end;
}

/** The last day before that time, for a date field. @param {string} [until] */
function dayBefore(until) {
  const last = new Date(Date.parse(until ?? "") - 1);
  return until ? new Date(last.getTime() - last.getTimezoneOffset() * 60_000).toISOString().slice(0, 10) : "";
}

const roomsIn = (/** @type {Values} */ values) =>
  Object.keys(values).filter((name) => name.startsWith(ROOM)).map((name) => name.slice(ROOM.length));

/** @param {Form} form @param {string} legend @param {string[]} rooms @param {string[]} chosen @param {string} [until] */
const fieldsView = (form, legend, rooms, chosen, until) => html`
  ${form.labelled(LAST_DAY, (/** @type {any} */ { id, invalid, noteID }) => html`
    <input id=${id} name="until" type="date" value=${dayBefore(until)} aria-invalid=${invalid} aria-describedby=${noteID} />`)}
  <fieldset class="invite-rooms">
    <legend>${legend}</legend>
    ${keyed(sortedNames(rooms), String, (/** @type {string} */ name) => html`<label class="form-check">
      <input name=${ROOM + name} type="checkbox" ?checked=${chosen.includes(name)} /><bdi>${name}</bdi></label>`)}
  </fieldset>`;

/** @param {string[]} rooms */
const deletedView = (rooms) => rooms.length > 0 && html`<fieldset class="invite-rooms">
  <legend>${t("Deleted rooms that they can access again if restored")}</legend>
  ${keyed(sortedNames(rooms), String, (/** @type {string} */ name) => html`<label class="form-check">
    <input name=${DELETED + name} type="checkbox" checked /><bdi>${name}</bdi></label>`)}
</fieldset>`;

/** @param {App} app @param {string} user @param {string[]} rooms in the trash */
async function takeDeletedAway({ chat }, user, rooms) {
  const trash = rooms.length ? await chat.trash() : [];
  for (const room of rooms) {
    const isPrivate = trash.some(({ Name, Private }) => Name === room && Private);
    await (isPrivate ? chat.removeMember({ room, user }) : chat.removePerson({ room, user }));
  }
}

/** @type {FormDialog | undefined} */
let dialog;
/**
 * `send` may resolve to a function, which is called once the dialog is closed.
 * @type {{ title: string, yes: string, fields: (form: Form) => unknown, send: (values: Values) => Promise<(() => unknown) | void>, mail?: AddressField }}
 */
let shown;

/** @param {App} app @param {typeof shown} content */
function show(app, content) {
  shown = content;
  if (!dialog) app.store.on("account", () => (shown.mail ? mayCreateInvite(app.store) : app.store.account?.Role === "admin") || dialog?.discard());
  dialog ??= new FormDialog({
    name: "external",
    title: () => shown.title,
    yes: () => (shown.mail?.isFilled ? t("Send invites") : shown.yes),
    check: /** @type {any} */ (() => shown.mail?.check()),
    fields: (/** @type {Form} */ form) => shown.fields(form),
    send: (/** @type {Values} */ values) => shown.send(values),
    done: (/** @type {Values} */ _, /** @type {(() => unknown) | undefined} */ next) => next?.(),
    failed: (/** @type {Error} */ problem) => app.notice(errorText(problem)),
  });
  dialog.show();
}

/** The rooms that an administrator sees, or that a member owns. @param {App} app */
const ownRooms = ({ store }) =>
  [...store.rooms].filter(([name, { direct }]) => !direct && (store.account?.Role === "admin" || ownsRoom(store, name))).map(([name]) => name);

/** @param {App} app @param {(invite: object) => void} created @param {string} [room] is ticked at first. */
export function inviteExternal(app, created, room) {
  const mail = new AddressField(app.store);
  show(app, {
    mail,
    title: t("Invite an external person"),
    yes: t("Create link"),
    fields: (form) => html`
      <p class="help">${sentences(ABOUT, t("The link works for one person, within 7 days."))}</p>
      ${mail.view(form)}
      ${fieldsView(form, /* Translators: Those of one external person. */ t("Their rooms"), ownRooms(app), room ? [room] : [])}`,
    send: async (values) => {
      const rooms = roomsIn(values);
      if (!rooms.length) throw new Error(t("Choose at least one room."));
      if (mail.isFilled) return mail.send(app, { external: true, until: endOf(values.until), rooms });
      const address = new URL("./", document.baseURI).href;
      return created(await app.chat.createInvite({ external: true, until: endOf(values.until), uses: 1, rooms, address, qr: true }));
    },
  });
}

/**
 * Makes an account external, or changes an external one.
 * @param {App} app @param {import("../protocol.js").AccountWithSessions} account
 * @param {() => void} changed
 */
export function editExternal(app, { User: user, Role, Until, Rooms = [], RoomsInTrash = [] }, changed) {
  const { chat, store } = app;
  const open = ownRooms(app).filter((name) => !store.rooms.get(name).role);
  const others = Rooms.filter((name) => !open.includes(name));
  show(app, {
    title: Role === "external" ? t("Access of {user}", { user }) : t("Make {user} external?", { user }),
    yes: Role === "external" ? t("Save") : t("Make external"),
    fields: (form) => html`
      <p class="help">${sentences(
        ABOUT,
        t("They cannot create rooms, and their webhooks are suspended."),
        others.length
          ? t("Private rooms and conversations stay as they are, including those that they own: {rooms}.", { rooms: listText(others) })
          : t("Private rooms and conversations stay as they are, including those that they own."),
      )}</p>
      ${fieldsView(form, t("Their public rooms"), open, Rooms, Until)} ${deletedView(RoomsInTrash)}`,
    send: async (values) => {
      const wanted = roomsIn(values);
      // An unchanged day keeps its hour, and may have passed.
      if (Role !== "external" || values.until !== dayBefore(Until)) await chat.setRole(user, "external", { until: endOf(values.until) ?? null });
      try {
        for (const room of open) {
          if (wanted.includes(room) === Rooms.includes(room)) continue;
          await (wanted.includes(room) ? chat.addPerson({ room, user }) : chat.removePerson({ room, user }));
        }
        await takeDeletedAway(app, user, RoomsInTrash.filter((room) => !(DELETED + room in values)));
      } finally {
        changed();
      }
    },
  });
}
