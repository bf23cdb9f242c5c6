"""What several folders of tests share. `docs/testing.md` says what is where."""

import sys

# A failed assertion in a helper then shows its values, as one in a test does. Benchmarks also run without pytest.
if pytest := sys.modules.get("pytest"):
    pytest.register_assert_rewrite(*(f"{__name__}.{name}" for name in ("browser", "nodes", "rest", "server")))
