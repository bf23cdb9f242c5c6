// All of the feature that is no part of the first load.

import { defineAddressees } from "./addressees.js";
import { Availabilities, definePausedNote } from "./availability.js";
import { composerNote, composerRefusal } from "./composer-note.js";
import { defineNotUrgent } from "./not-urgent.js";
import { mountRinging, reportAudible } from "./ringing.js";

/** @param {import("../app.js").App} app */
export function mountViews(app) {
  const known = new Availabilities(app);
  defineAddressees(app);
  defineNotUrgent();
  definePausedNote(known);
  reportAudible(app);
  app.store.changed("composer");
  return { ring: mountRinging(app), composerNote: composerNote.bind(null, app.store, known), refusal: composerRefusal.bind(null, app.store) };
}
