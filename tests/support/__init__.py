"""What several folders of tests share. `docs/dev/testing.md` says what is where."""

import sys
from pathlib import Path

# A failed assertion in a helper then shows its values, as one in a test does. Benchmarks also run without pytest.
if pytest := sys.modules.get("pytest"):
    # Not by `pkgutil`, which skips the folders without an `__init__.py`.
    pytest.register_assert_rewrite(*(f"{__name__}.{each.stem}" for each in Path(__file__).parent.glob("[a-z]*")))
