"""The build of a release takes a compiled module from the checkout only if their sources are the same."""

import os
from importlib.machinery import EXTENSION_SUFFIXES

import pytest

from tests.support.released import take_unchanged_modules

SOURCES = ("setup.py", "src/other.pxd", "src/log.pyx")
MODULE = f"src/log{EXTENSION_SUFFIXES[0]}"


@pytest.mark.parametrize("difference", [None, *SOURCES, "stale module"])
def test_release_build_reuses_a_compiled_module_only_if_its_sources_are_unchanged(tmp_path, difference):
    checkout, release = tmp_path / "checkout", tmp_path / "release"
    for root in (checkout, release):
        (root / "src").mkdir(parents=True)
        for name in SOURCES:
            (root / name).write_text(root.name if name == difference else "same")
    (checkout / MODULE).touch()
    if difference == "stale module":
        os.utime(checkout / MODULE, (0, 0))
    take_unchanged_modules(checkout, release)
    assert (release / MODULE).exists() == (difference is None)
    assert (release / "src/log.pyx").exists() == (difference is not None)
