"""What several folders of tests share. `docs/testing.md` says what is where."""

import pkgutil
import sys

# A failed assertion in a helper then shows its values, as one in a test does. Benchmarks also run without pytest.
if pytest := sys.modules.get("pytest"):
    pytest.register_assert_rewrite(*(each.name for each in pkgutil.iter_modules(__path__, f"{__name__}.")))
