"""Seeds that once failed, beyond the first 2,000, which `make test-deep` runs."""

from __future__ import annotations

import pytest

from .run import run_seed

pytestmark = pytest.mark.deep


def test_a_flush_that_hangs_when_the_faults_stop_does_not_outlast_them() -> None:
    """The only vote that a leader could get was on a disk that took four seconds for it."""
    assert not run_seed(18743).violation
