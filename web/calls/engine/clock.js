// The time of a call. `performance.now()` stands still while some systems sleep, and `Date.now()` can go backwards.

let [elapsed, last] = [0, Date.now()];

/** Milliseconds that never decrease, and that include sleep. */
export function now() {
  const wall = Date.now();
  elapsed += Math.max(0, wall - last);
  last = wall;
  return elapsed;
}
