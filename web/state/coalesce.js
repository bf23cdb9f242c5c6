// Merges repeated requests for the same work.

// Runs one call at a time, and one more if any were requested meanwhile. Resolves when none is left. If a call throws,
// it rejects and drops the waiting request.
export function coalesced(call) {
  let running = null;
  let again = false;
  const run = async () => {
    try {
      while (again) {
        again = false;
        await call();
      }
    } finally {
      running = null;
    }
  };
  return () => {
    again = true;
    running ??= run();
    return running;
  };
}
