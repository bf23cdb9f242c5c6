// Lets a posted sound play on when its row goes, as when another room opens: its player moves to a bar below the page.

import { t } from "../text/i18n.js";
import { iconButton } from "../ui/controls.js";
import { element, permalink } from "../ui/element.js";
import { html, render } from "../ui/render.js";

/** Ends the watch over the sound that was played last, and removes its bar. */
let release = () => {};

/**
 * Watches a sound that has begun to play. Returns a function to call as soon as its player has left the document.
 * @param {import("../app.js").App} app @param {HTMLElement} player @param {number} id Its message.
 */
export function keepPlaying({ store, find, titleOf }, player, id) {
  release();
  const audio = /** @type {HTMLAudioElement} */ (player.querySelector("audio"));
  // Other pages, such as the inbox, show the messages of many rooms.
  const room = store.shown === "room" ? store.room : "";
  const bar = element("section", { id: "playing", "aria-label": t("Now playing") });
  const stop = () => {
    audio.pause();
    release();
  };
  const cleanups = [
    store.on("amended", (/** @type {{ id: number, message: object | null }} */ change) => change.id === id && !change.message && stop()),
    store.on("lost", (/** @type {string} */ lost) => lost === (room || lost) && stop()),
    store.on("account", () => store.barred && stop()),
    store.on("owner", stop),
  ];
  audio.addEventListener("ended", stop);
  release = () => {
    for (const cleanup of cleanups) cleanup();
    audio.removeEventListener("ended", stop);
    if (bar.isConnected) audio.pause();
    bar.remove();
  };
  return () => {
    if (audio.paused) return;
    const link = room && html`<a href=${permalink(room, id)}><bdi>${titleOf(room)}</bdi></a>`;
    render(html`${player}${link}${iconButton({ id: "playing-close", sign: "close", label: t("Close"), run: stop })}`, bar);
    find("main").append(bar);
  };
}
