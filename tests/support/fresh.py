"""Whether tests may differ from run to run.

By default, seeds and package versions are fixed, so the same code gets the same result. With `FRESH=1`, which
`make test-deep` sets, tests draw new seeds and install the newest packages.
"""

from __future__ import annotations

import os

FRESH = os.environ.get("FRESH") == "1"
