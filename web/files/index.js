// Files on the page (`app.files`), and the pictures of people.

import { DRAFT_FILES } from "../state/draft-marks.js";
import { storedAs } from "../state/storage.js";
import { StoredBlobs } from "./blobs.js";
import { lazyDialogs } from "./lazy-dialogs.js";
import { lazyPictures } from "./lazy-pictures.js";
import { defineFileList } from "./list.js";
import { defineQueuedPicture } from "./picture-queue.js";
import { UnsentFiles } from "./unsent.js";

// One rule for each person reaches every avatar without a redraw. The browser loads only the pictures that it shows.
// Black and white both show on this grey, where a picture is transparent.
const avatarRule = (base) => ([name, hash]) => /* untranslated */ `.avatar[data-user="${CSS.escape(name)}"] {
  background: url("${base}files/${hash}/avatar") center / cover #9aa0ac;
  color: transparent;
}`;

export function mountFiles(app) {
  const { store, chat } = app;
  const unsent = new UnsentFiles(store, chat, new StoredBlobs(), lazyPictures(app));
  const avatarStyles = new CSSStyleSheet();
  document.adoptedStyleSheets = [avatarStyles];
  app.files = { unsent, ...lazyDialogs(app), maxUpload: Infinity, avatars: new Map() };
  defineQueuedPicture(chat);
  defineFileList(app);

  chat.on("pictures", ({ Logo, Avatars, MaxUpload }) => {
    Object.assign(app.files, { maxUpload: MaxUpload, avatars: new Map(Object.entries(Avatars)) });
    store.pictureBase = chat.pictureBase;
    avatarStyles.replaceSync([...app.files.avatars].map(avatarRule(store.pictureBase)).join("\n"));
    store.setTeam({ Logo });
  });
  let base = "";
  chat.on("hello", () => {
    if (base === chat.pictureBase) return;
    base = chat.pictureBase;
    // Pictures that wait for the former node may never fail by themselves.
    for (const image of document.images) if (!image.complete) image.dispatchEvent(new Event("error"));
  });
  addEventListener("storage", ({ key }) => key?.startsWith(storedAs(DRAFT_FILES)) && store.changed("uploads"));
  addEventListener("beforeunload", (event) => unsent.atRisk && event.preventDefault());
}
