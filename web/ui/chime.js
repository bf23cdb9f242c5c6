// The page's own sound for a notification: two short tones.

/** Plays the chime. Returns false if it cannot: browsers allow no sound before the first click in a page. */
export function chime() {
  if (!navigator.userActivation?.hasBeenActive) return false;
  const audio = new AudioContext();
  for (const [at, frequency] of [[0, 660], [0.12, 880]]) {
    const [tone, volume] = [new OscillatorNode(audio, { frequency }), new GainNode(audio)];
    volume.gain.setValueAtTime(0.15, at).exponentialRampToValueAtTime(0.001, at + 0.4);
    tone.connect(volume).connect(audio.destination);
    tone.start(at);
    tone.stop(at + 0.4);
  }
  setTimeout(() => audio.close(), 2000);
  return true;
}
