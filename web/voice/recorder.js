// Records the microphone into a file. No DOM.

import { t } from "../text/i18n.js";
import { stayAwake } from "../ui/stay-awake.js";

// AAC plays everywhere. Browsers that cannot write it write Opus, which only older versions of Safari do not play.
const FORMATS = [
  { mimeType: "audio/mp4;codecs=mp4a.40.2", ending: "m4a", audioBitsPerSecond: 96_000 }, // Windows encodes no less
  { mimeType: "audio/webm;codecs=opus", ending: "webm", audioBitsPerSecond: 32_000 },
  { mimeType: "audio/mp4", ending: "m4a", audioBitsPerSecond: 96_000 },
];
/** The most bytes that a second of recording takes, with a margin for the file's container. */
export const BYTES_PER_SECOND_MAX = 16_000;

/** @type {Record<string, string>} */
const REFUSALS = {
  NotAllowedError: t("The microphone is blocked. Allow it for this site in your browser's or your device's settings, and try again."),
  NotFoundError: t("No microphone was found. Connect one, and try again."),
};

/**
 * Records until `stop` is aborted or the microphone goes away, and then releases it. Resolves to null if nothing was recorded.
 * Rejects with a message for the user.
 * @param {AbortSignal} stop @param {() => void} started
 */
export async function record(stop, started) {
  if (!navigator.mediaDevices) throw new Error(t("Browsers allow the microphone only over HTTPS. Ask an administrator to turn that on."));
  const format = FORMATS.find(({ mimeType }) => globalThis.MediaRecorder?.isTypeSupported(mimeType));
  if (!format) throw new Error(t("This browser cannot record sound. Attach a recording instead."));
  let stream;
  const awake = new AbortController();
  try {
    stream = await navigator.mediaDevices.getUserMedia({ audio: { channelCount: 1 } });
    if (stop.aborted) return null;
    const recorder = new MediaRecorder(stream, format);
    /** @type {Blob[]} */
    const parts = [];
    recorder.ondataavailable = ({ data }) => data.size && parts.push(data);
    stop.addEventListener("abort", () => recorder.state === "inactive" || recorder.stop());
    // In one piece, because only then does Chrome write the duration into the file.
    recorder.start();
    stayAwake(awake.signal);
    started();
    await new Promise((resolve) => (recorder.onstop = resolve));
    // Translators: also a file's name, so no slash
    return parts.length ? new File(parts, `${t("Voice note")}.${format.ending}`, { type: format.mimeType.split(";")[0] }) : null;
  } catch (cause) {
    throw new Error(REFUSALS[/** @type {Error} */ (cause).name] ?? t("The microphone could not be started. Another app may be using it."), { cause });
  } finally {
    awake.abort();
    for (const track of stream?.getTracks() ?? []) track.stop();
  }
}
