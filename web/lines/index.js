// The feature "lines": who entered a private room, what was moved, and who has had a way into one's own account.

import { slots } from "../slots.js";
import { element } from "../ui/element.js";
import { LazyPage } from "../ui/lazy-page.js";
import { loader, preload } from "../ui/on-demand.js";

/** @param {import("../app.js").App} app */
export function mountLines(app) {
  const { store, chat } = app;
  const place = element("div", { id: "own-news", hidden: true });
  app.find("head").after(place);
  /** @type {ReturnType<typeof import("./views.js").mountViews> | undefined} */
  let views;
  const load = loader(async () => (views = (await import("./views.js")).mountViews(app, place)));
  preload(app, load);

  chat.onFrame("lines", "LinesVersion", ({ RoomName, LinesVersion }) => {
    Object.assign(store.rooms.get(RoomName) ?? {}, { linesVersion: LinesVersion });
    store.changed("lines");
  });
  chat.onFrame("own_lines", "OwnLines", async ({ OwnLines }) => (await load())?.showNews(OwnLines));
  // A room without lines costs neither code nor a request.
  for (const topic of ["room", "rooms", "lines"]) store.on(topic, () => store.rooms.get(store.room)?.linesVersion && load());
  slots.timelineRows.add((room, part) => views?.rows(room, part) ?? []);
  slots.accountSections.add(({ draw }) => new LazyPage(async () => new (await import("./own-section.js")).OwnLines(app, draw), draw));
}
