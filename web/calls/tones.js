// The sounds of calls. Browsers allow none before the first click in a page.

/** @typedef {{ notes: number[][], volume: number, period: number }} Tune A note is its start, hertz and length; times are in seconds. */

export const RING = { notes: [[0, 660, 0.25], [0.25, 880, 0.25], [0.5, 660, 0.25], [0.75, 880, 0.25]], volume: 0.15, period: 3 };
/** For a call that rings during another. */
export const KNOCK = { notes: [[0, 440, 0.15], [0.25, 440, 0.15]], volume: 0.08, period: 6 };
/** What the caller hears. */
export const RINGBACK = { notes: [[0, 425, 1.6]], volume: 0.1, period: 4 };
export const JOINED = { notes: [[0, 520, 0.2], [0.12, 780, 0.3]], volume: 0.08, period: 1 };
export const LEFT = { notes: [[0, 620, 0.2], [0.12, 415, 0.3]], volume: 0.08, period: 1 };

const REPEATED_S = 60; // longer than any call rings

/** All notes are scheduled at once, because a hidden tab's timers are late. @param {Tune} tune @param {number} seconds */
function start({ notes, volume, period }, seconds) {
  const audio = new AudioContext();
  for (let begin = 0; begin < seconds; begin += period) {
    for (const [after, frequency, length] of notes) {
      const [tone, gain, at] = [new OscillatorNode(audio, { frequency }), new GainNode(audio), begin + after];
      gain.gain.setValueAtTime(volume, at).exponentialRampToValueAtTime(0.001, at + length - 0.01);
      tone.connect(gain).connect(audio.destination);
      tone.start(at);
      tone.stop(at + length);
    }
  }
  return audio;
}

/** Plays a tune until the signal is aborted, and resolves then. @param {Tune} tune @param {AbortSignal} signal */
export async function repeat(tune, signal) {
  if (signal.aborted) return;
  const audio = start(tune, REPEATED_S);
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
  await audio.close();
}

/** @param {Tune} tune */
export function playOnce(tune) {
  const audio = start(tune, tune.period);
  setTimeout(() => audio.close(), 2000 * tune.period);
}
