// The command /dnd, which pauses notifications: "/dnd 30 minutes", "/dnd until 5pm", "/dnd off".

import { askWhen } from "../dialogs/when.js";
import { isWordFor } from "../text/command-words.js";
import { language, t, tc } from "../text/i18n.js";
import { pauseEnd } from "../text/pause-end.js";
import { loadGrammar } from "../text/time-tables/index.js";
import { whenText } from "../text/when-text.js";
import { errorText } from "../text/words.js";
import { snackbar } from "../ui/snackbar.js";

/** @param {import("../app.js").App} app @param {import("./quiet.js").Quiet} quiet @param {string} text @param {() => void} done */
export async function dnd(app, quiet, text, done) {
  const save = async (/** @type {Date | null} */ pausedUntil) => {
    await quiet.change({ pausedUntil });
    done();
    snackbar(pausedUntil ? t("Paused until {time}", { time: whenText(pausedUntil) }) : t("Notifications are no longer paused."));
  };
  const report = (/** @type {unknown} */ problem) => app.notice(errorText(problem));
  if (isWordFor("off", text, language)) return save(null).catch(report);
  const { at, isSure } = pauseEnd(text, new Date(), await loadGrammar(language).catch(() => undefined));
  if (at && isSure) return save(at).catch(report);
  const about = t("You get no notifications until then. Messages still arrive in your inbox.");
  return askWhen(app, { title: t("Pause notifications"), yes: tc("notifications", "Pause"), about, at, focus: at && "input", save });
}
