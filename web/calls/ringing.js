// Rings when somebody starts a link call in a direct room. In quiet times, the banner comes without a sound.

import { isMuted, roomOf } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { authorName } from "../state/people.js";
import { storedAs } from "../state/storage.js";
import { t, tc } from "../text/i18n.js";
import { element } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, render } from "../ui/render.js";
import { callOf } from "./card.js";
import { keptOnTop, leaveFullScreen } from "./on-top.js";
import { repeat, RING } from "./tones.js";

const RING_MS = 30_000;
const FRESH_MS = 120_000; // a resumed stream also brings the calls that are long over

/** Returns the function that takes each arrived message. @param {import("../app.js").App} app */
export function mountRinging(app) {
  const { store, chat } = app;
  const banner = element("div", { id: "ringing", role: "alert" });
  const setShown = keptOnTop(banner);
  const tabs = "BroadcastChannel" in window ? new BroadcastChannel(storedAs("ringing")) : null;
  /** @type {{ id: number, ended: AbortController } | null} */
  let call = null;

  const stop = (id = call?.id) => {
    if (id !== call?.id) return;
    call?.ended.abort();
    call = null;
    render(null, banner);
    setShown(false);
  };
  /** @param {import("../protocol.js").Message} message @param {string} url */
  const ring = (message, url) => {
    stop();
    const { ended: { signal } } = (call = { id: message.ID, ended: new AbortController() });
    const answer = () => {
      tabs?.postMessage(message.ID);
      // The link must outlive its click.
      setTimeout(stop, 0, message.ID);
    };
    setShown(true);
    render(html`<div>
      ${icon("video")}<span>${t("{name} is calling", { name: authorName(message) })}</span>
      <a class="button yes" href=${url} target="_blank" rel="noopener noreferrer" @click=${answer}>${tc("a call", "Join")}</a>
      <button type="button" @click=${answer}>${tc("a ringing call", "Dismiss")}</button>
    </div>`, banner);
    setTimeout(stop, RING_MS, message.ID);
    if (slots.quietTimes.first()) return;
    leaveFullScreen();
    if (navigator.locks) navigator.locks.request(storedAs(`ringing ${message.ID}`), { ifAvailable: true }, (lock) => lock && repeat(RING, signal));
    else repeat(RING, signal);
  };

  tabs?.addEventListener("message", ({ data }) => stop(data));
  chat.on("deleted", (room, id) => stop(id));
  store.on("owner", () => stop());
  return (/** @type {{ room: string, message: any, own: boolean }} */ { room, message, own }) => {
    const [url, place] = [callOf(message), roomOf(store, room)];
    if (url && !own && place.direct && !isMuted(place) && Date.now() - Date.parse(message.PostedAt) < FRESH_MS) ring(message, url);
  };
}
