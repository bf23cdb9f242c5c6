// The way into a room's settings. They and the dialog of webhooks are loaded when they are first opened.

/** Returns the function that opens them. @param {import("../app.js").App} app @param {object} members That dialog. */
export function mountSettings(app, members) {
  /** @type {{ show(room: string): void } | undefined} */
  let settings;
  return async () => {
    const { room } = app.store;
    const loaded = settings ? null : await import("./settings.js").catch(() => null);
    if (loaded) settings ??= new loaded.RoomSettings({ ...app, members, hooks: new loaded.RoomHooks(app) });
    if (!settings) app.notice("The settings could not be loaded. Reload the page to try again.");
    else if (room === app.store.room) settings.show(room);
  };
}
