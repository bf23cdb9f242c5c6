// A recording's length and loudness, which its readers see without downloading it.

const BARS = 32;
const SAMPLE_RATE = 8000; // the lowest that all browsers take; ten minutes then need 19 MB
/** Below this loudness, a recording is not scaled up: silence must look silent. */
const QUIET = 0.02;

/** Returns the loudness of equal stretches, from 0 to 100. @param {Float32Array} samples */
export function levelsOf(samples) {
  const loudness = Array.from({ length: BARS }, (_, n) => {
    const stretch = samples.subarray((n * samples.length) / BARS, ((n + 1) * samples.length) / BARS);
    return Math.sqrt(stretch.reduce((sum, sample) => sum + sample * sample, 0) / (stretch.length || 1));
  });
  const loudest = Math.max(QUIET, ...loudness);
  return loudness.map((each) => Math.round((100 * each) / loudest));
}

/** Resolves to the members of a voice note's file. @param {Blob} recording @param {number} seconds By the clock, in case it cannot be decoded. */
export async function measure(recording, seconds) {
  const decode = async () => new OfflineAudioContext(1, 1, SAMPLE_RATE).decodeAudioData(await recording.arrayBuffer());
  const sound = await decode().catch(() => null);
  return { DurationMs: Math.ceil(1000 * (sound?.duration ?? seconds)) || 1, Waveform: sound ? levelsOf(sound.getChannelData(0)) : Array(BARS).fill(30) };
}
