"""Workers with single sign-on: the usual one, and ones with other settings."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.support.server.sign_on import Office, opened


@pytest.fixture
def new_office(tmp_path: Path) -> Iterator[Callable[..., Office]]:
    with contextlib.ExitStack() as stack:
        yield lambda **settings: stack.enter_context(opened(tmp_path, **settings))


@pytest.fixture
def office(new_office: Callable[..., Office]) -> Office:
    return new_office()
