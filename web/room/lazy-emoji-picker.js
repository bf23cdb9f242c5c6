// The way into the emoji picker, which is no part of the first load.

import { typeAhead } from "../dialogs/type-ahead.js";
import { t } from "../text/i18n.js";

/** @param {import("../app.js").App} app */
export function mountLazyEmojiPicker(app) {
  const use = typeAhead(app, t("Search emoji"), () => import("./emoji-picker.js"));
  app.pickEmoji = (opener, onPick) => {
    // A message's buttons may be hidden by the time that the code is there.
    const place = opener.getBoundingClientRect();
    use(({ EmojiPicker }) => new EmojiPicker(place, onPick).field);
  };
}
