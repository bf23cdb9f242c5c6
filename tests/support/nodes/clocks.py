"""Sets the wall clock of a real node, with libfaketime. Its monotonic clocks stay right."""

import glob

import pytest

LIBRARY = next(iter(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")), "")
needs_faketime = pytest.mark.skipif(not LIBRARY, reason="libfaketime is not installed: scripts/prerequisites test")


def _file_of(node):
    return node.directory / f"clock-{node.id}"


def with_settable_clock(node):
    """From its next start on."""
    set_clock(node, "+0")
    node.environment |= {
        "LD_PRELOAD": LIBRARY,
        "FAKETIME_TIMESTAMP_FILE": str(_file_of(node)),
        "FAKETIME_NO_CACHE": "1",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
        # With that fix, threads that wait for the interpreter's lock spin, and a busy machine loses its leader.
        "FAKETIME_FORCE_MONOTONIC_FIX": "0",
    }


def set_clock(node, offset):
    """`+366d`: so far from the true time."""
    _file_of(node).write_text(offset)
