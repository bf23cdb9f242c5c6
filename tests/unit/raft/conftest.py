"""`pytest tests/unit/raft --rewrite` regenerates the transcripts. Read the diff before you commit it."""

from __future__ import annotations

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--rewrite", action="store_true", help="write tests/unit/raft/transcripts/*.txt anew")
