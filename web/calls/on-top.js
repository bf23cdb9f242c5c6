// Keeps a ringing call's banner above all else. A modal dialog makes the rest of the page inert, whatever its z-index, so
// the banner moves into the topmost one. As a dialog of its own, it would take the focus from whoever is typing.

import { modalDialogs } from "../ui/back.js";

/** Puts the banner into the page. Returns the function that is told whether it shows a call. @param {HTMLElement} banner */
export function keptOnTop(banner) {
  let isShown = false;
  const place = () => {
    const host = (isShown && modalDialogs().at(-1)) || document.body;
    if (banner.parentNode !== host) host.append(banner);
  };
  const changes = new MutationObserver(place);
  place();
  return (/** @type {boolean} */ shows) => {
    isShown = shows;
    if (shows) changes.observe(document.body, { subtree: true, childList: true, attributeFilter: ["open"] });
    else changes.disconnect();
    place();
  };
}

/** Ends a video's or a screen's full-screen view, above which nothing can be shown. */
export const leaveFullScreen = () => document.fullscreenElement && document.exitFullscreen().catch(() => {});

/** Closes the dialogs that would hide the call's bar. One stays if it has a form, or a secret that is shown only once. */
export function uncoverCall() {
  for (const dialog of modalDialogs().reverse()) {
    if (dialog.querySelector("form:not([role=search]), [data-secret]")) return;
    dialog.close();
  }
}
