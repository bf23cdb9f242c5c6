// Downloads a room for a period, or a thread, as web pages in a ZIP file.

import { language, sentences, t, tc } from "../text/i18n.js";
import { fieldValue, inDays } from "../text/times.js";
import { numberText, sizeText } from "../text/units.js";
import { errorText } from "../text/words.js";
import { saveFile } from "../ui/download.js";
import { html } from "../ui/render.js";
import { hideSnackbar, snackbar } from "../ui/snackbar.js";
import { FormDialog } from "./form-dialog.js";

// As in server/drivers/routes/transcripts.py.
const MESSAGES_MAX = 50_000;
const FILES_MAX_BYTES = 500 << 20;
const DAYS_OFFERED = 7;

/** @param {Record<string, string>} values */
const checkPeriod = ({ from, to }) => (to && to < from ? { to: t("The period ends before it begins.") } : null);

/** @param {import("../app.js").App} app */
export function mountTranscripts(app) {
  const { store, chat, notice } = app;
  const timeZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone;
  let [shownRoom, running] = ["", new AbortController()];

  /** @param {{ room: string, from?: string, to?: string, thread?: number }} wanted */
  async function download(wanted) {
    const { direct, title } = store.rooms.get(wanted.room) ?? {};
    const name = [direct?.join(" ") || title || wanted.room, wanted.thread ?? wanted.from?.slice(0, 10)].filter(Boolean).join(" ");
    const { signal } = running;
    const file = await chat.downloadTranscript({ ...wanted, timeZone: timeZone(), language, signal });
    if (!signal.aborted) saveFile(file, `${name}.zip`);
  }
  const sayDone = () => snackbar(t("The download is ready. Unpack the file, and open index.html."));
  const sayFailed = (/** @type {Error} */ problem) => {
    hideSnackbar();
    notice(sentences(t("Nothing was downloaded."), errorText(problem)));
  };

  const dialog = new FormDialog({
    name: "transcript", title: t("Download messages"), yes: t("Download"),
    fields: (/** @type {import("../ui/form.js").Form} */ form) => html`
      <p>${t("A ZIP file with this room's messages and files, as pages that open without the chat.")}</p>
      ${form.field({ name: "from", label: tc("period", "From"), type: "datetime-local", optional: true, hint: t("If empty, from the beginning.") })}
      ${form.field({ name: "to", label: tc("period", "Until"), type: "datetime-local", optional: true, hint: t("If empty, until now.") })}
      <p class="help">${sentences(
        t("Times are in {zone}.", { zone: timeZone() }),
        t("A download holds at most {count} messages and {size} of files.", { count: numberText(MESSAGES_MAX), size: sizeText(FILES_MAX_BYTES) }),
      )}</p>`,
    check: /** @type {any} */ (checkPeriod),
    send: (/** @type {Record<string, string>} */ { from, to }) => download({ room: shownRoom, from, to }),
    done: sayDone,
    failed: sayFailed,
  });
  // Abort the download when the account changes, so that the next person at this browser does not get it.
  store.on("owner", () => {
    running.abort();
    running = new AbortController();
    dialog.discard();
  });

  return {
    /** @param {string} room */
    ofRoom(room) {
      if (dialog.form.busy) return notice(t("Your last download is still running."));
      shownRoom = room;
      dialog.show();
      Object.assign(app.find("transcript-from"), { value: fieldValue(inDays(-DAYS_OFFERED, 0)) });
      Object.assign(app.find("transcript-to"), { value: `${fieldValue(new Date()).slice(0, 10)}T23:59` });
    },
    /** @param {string} room @param {number} thread */
    ofThread(room, thread) {
      const { signal } = running;
      snackbar(t("Preparing the download…"));
      download({ room, thread }).then(sayDone, (problem) => signal.aborted || sayFailed(problem));
    },
  };
}
