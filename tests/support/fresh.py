"""Whether tests may differ from run to run.

By default, seeds and package versions are fixed, so the same code gets the same result. With `FRESH=1`, which
`make test-deep` sets, tests draw new seeds and install the newest packages.
"""

from __future__ import annotations

import os
from random import Random

FRESH = os.environ.get("FRESH") == "1"


def fresh_seeds(count: int) -> list[int]:
    """Return new seeds for tests' parameters, or none without `FRESH`. All workers of a run must collect the same."""
    random = Random(os.environ.get("PYTEST_XDIST_TESTRUNUID"))
    return [random.randrange(10**6) for _ in range(count if FRESH else 0)]
