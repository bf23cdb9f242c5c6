// The way into what happens later: scheduled messages, reminders, and a status or a pause with an end.
// Their dialogs are loaded when one is first used.

export const REMIND = /^\/remind(?:\s+([^]*))?$/i;
export const REMIND_OPTION = { text: "/remind", name: "/remind", sign: "clock", note: "Get a note later" };

/** @type {unknown} */
let unsubscribe;

/** @param {Pick<import("../app.js").App, "store" | "notice">} app @param {(dialogs: typeof import("./dialogs.js")) => unknown} use */
export async function later(app, use) {
  const dialogs = await import("./dialogs.js").catch(() => null);
  if (!dialogs) return app.notice("This could not be loaded. Reload the page to try again.");
  // The next person at this browser must not see them.
  unsubscribe ??= app.store.on("owner", dialogs.closeAll);
  return use(dialogs);
}
