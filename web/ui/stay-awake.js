// Keeps the screen on while the microphone is in use: a phone takes that away from a page when its screen goes off.

/** Holds the screen's wake lock until the signal is aborted. @param {AbortSignal} signal */
export function stayAwake(signal) {
  const hold = async () => {
    // Browsers refuse it to a hidden page, and while they save power.
    const lock = await navigator.wakeLock?.request("screen").catch(() => null);
    if (signal.aborted) lock?.release();
    else signal.addEventListener("abort", () => lock?.release());
  };
  hold();
  // A page that is hidden loses its lock.
  document.addEventListener("visibilitychange", () => document.hidden || hold(), { signal });
}
