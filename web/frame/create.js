// The dialog that creates a room, public or private.

import { closeButton } from "../dialogs/closing.js";
import { roomLabel } from "../state/room-settings.js";
import { sentences, t, tc } from "../text/i18n.js";
import { asciiPunctuated, cleanName } from "../text/names.js";
import { roomCalled } from "../text/room-addresses.js";
import { errorText } from "../text/words.js";
import { icon } from "../ui/icons.js";
import { html, render } from "../ui/render.js";
import { addDialog, goTo } from "./parts.js";

// Returns the function that opens it, with a suggested name if there is one.
export function mountCreate({ store, session, chat, find }) {
  const dialog = addDialog(store, "create-dialog", t("Create a room"));
  let busy = false;

  const go = (name) => {
    if (!dialog.open) return;
    dialog.close();
    goTo(store, name);
  };
  // Returns what to show if the room is not created.
  const create = async (name, isPrivate, despiteSimilar) => {
    if (!name) return { problem: t("Fill in this field.") };
    if (/\/|^\.\.?$/.test(name)) return { problem: t("A name cannot contain a slash, or be just one or two dots.") };
    const similar = await session.named(name);
    const room = store.rooms.get(similar);
    if (room && similar !== name && roomCalled(store.rooms, name)) {
      const taken = t("This is a present or former title of {room}.", { room: roomLabel(store, similar) });
      return { problem: sentences(taken, t("Its owners can free a former title in the room’s settings.")), similar };
    }
    if (room && !despiteSimilar) {
      const wouldHide = isPrivate && !room.role;
      const advice = wouldHide && t("It can be made private in its settings.");
      const taken = room.role
        ? t("A private room with this name already exists: {room}.", { room: similar })
        : t("A public room with this name already exists: {room}.", { room: similar });
      const problem = sentences(taken, advice);
      return { problem, similar, anyway: !wouldHide && asciiPunctuated(similar) !== asciiPunctuated(name) && name };
    }
    if (isPrivate) session.roleChanged(name, (await chat.setPrivate(name)).Role);
    else await session.createRoom(name);
    return go(name);
  };
  const submit = async (event, despiteSimilar = false) => {
    event.preventDefault();
    if (busy) return;
    busy = true;
    draw();
    // People type a name as messages show it, and "#hr" would be a second room beside "hr".
    const name = cleanName(cleanName(find("create-name").value).replace(/^#+/, ""));
    const work = create(name, find("create-private").checked, despiteSimilar);
    const outcome = await work.catch((problem) => ({ problem: errorText(problem) }));
    busy = false;
    if (!dialog.open) return;
    draw(outcome);
    find("create-name").focus();
  };

  function draw({ problem, similar, anyway } = {}) {
    // Only an account can own a room, and with --auth open a name proves nothing.
    const mayOwn = store.account && store.auth !== "open";
    const view = html`<form autocomplete="off" @submit=${submit} @input=${() => draw()}>
      <h2>${t("Create a room")}</h2>
      <label class="caption" for="create-name">${tc("of a room, group or other thing", "Name")}</label>
      <input id="create-name" type="text" dir="auto" maxlength="255" required autocapitalize="none"
        placeholder=${t("For example: design")} aria-describedby="create-status" />
      <fieldset ?hidden=${!mayOwn}>
        <legend class="caption">${t("Who can see it")}</legend>
        <label class="option">
          <input name="access" type="radio" checked />${icon("hash")}
          <span>${t("Public")} <small>${t("Everyone here can find, read and join it.")}</small></span>
        </label>
        <label class="option">
          <input id="create-private" name="access" type="radio" />${icon("lock")}
          <span>${t("Private")} <small>${t("For the people you add.")}</small></span>
        </label>
      </fieldset>
      <p class="note" ?hidden=${mayOwn}>
        ${t("Everyone here can read it.")} ${store.auth !== "open" && t("Log in to create a private room.")}
      </p>
      <p class="bad" id="create-status" role="alert" ?hidden=${!problem}>${problem}</p>
      <div class="acts">
        ${anyway && html`<button id="create-anyway" type="button" @click=${(event) => submit(event, true)}>
          ${t("Create {room} anyway", { room: anyway })}</button>`}
        ${similar && html`<button class="yes" id="create-open" type="button" @click=${() => go(similar)}>
          ${t("Open {room}", { room: roomLabel(store, similar) })}</button>`}
        <button class="yes" type="submit" ?hidden=${similar}>${busy ? t("Creating…") : t("Create room")}</button>
      </div>
    </form>${closeButton(dialog)}`;
    render(view, dialog);
  }

  store.on("account", () => dialog.open && draw());
  return (name) => {
    draw();
    find("create-name").form.reset();
    if (typeof name === "string") find("create-name").value = name;
    dialog.showModal();
  };
}
