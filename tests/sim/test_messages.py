"""Tests that the message checker searches only the valid part of a segment for old text, not a truncated tail."""

from __future__ import annotations

from pathlib import Path

from tests.support.reference_log import log as log_reference
from tests.support.reference_log.records import pack

from .checkers.messages import counting


def test_what_was_cut_off_does_not_count(tmp_path: Path) -> None:
    log = log_reference.Log(str(tmp_path), new_segment_id=lambda: 7, segment_size_bytes=8192)
    log.append(b"".join(pack(2, b"room", text) for text in (b"first", b"second", b"third")), 1, 1000)
    log.truncate_suffix(2)
    log.append(pack(2, b"room", b"again"), 2, 1001)
    first, second = log.segments()
    data, later = Path(first.path).read_bytes(), Path(second.path).read_bytes()
    assert b"third" in data
    counts = counting(data, first.last_index)
    assert b"first" in counts
    assert b"second" in counts
    assert b"third" not in counts
    assert b"again" in counting(later, second.last_index)
