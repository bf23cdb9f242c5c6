"""Plants errors in a worker, and stands in for its `Faults` where a test has no worker."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from raftchat.server.core.monitoring.counters import Counters
from raftchat.server.core.services.faults import Faults


class Planted(Exception):
    """The bug that a test has planted."""


def strict_faults() -> Faults:
    """Return a `Faults` that fails the test at any error that it would contain."""
    return Faults(Counters(), lambda: 0.0, pytest.fail)


def plant(patch: pytest.MonkeyPatch, owner: Any, name: str, when: Callable[..., object] = lambda *_: True) -> None:
    """Make a function or method raise `Planted` in the calls for whose positional arguments `when` is true."""
    real = getattr(owner, name)

    def planted(*arguments: Any, **keywords: Any) -> Any:
        if when(*arguments):
            raise Planted
        return real(*arguments, **keywords)

    patch.setattr(owner, name, planted)
