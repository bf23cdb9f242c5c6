"""The build of a release takes a compiled module from the checkout only if their sources are the same."""

import os
from importlib.machinery import EXTENSION_SUFFIXES

import pytest

from tests.support.released import take_unchanged_modules

SOURCES = {
    "setup.py": "",
    "src/log.pyx": "cimport direct\n",
    "src/log.pxd": "",
    "src/direct.pxd": "from indirect cimport size\n",
    "src/indirect.pxd": "",
    "src/unused.pxd": "",
}
MODULE = f"src/log{EXTENSION_SUFFIXES[0]}"


@pytest.mark.parametrize("difference", [None, *SOURCES, "stale module"])
def test_release_build_reuses_a_compiled_module_only_if_its_sources_are_unchanged(tmp_path, difference):
    checkout, release = tmp_path / "checkout", tmp_path / "release"
    for root in (checkout, release):
        (root / "src").mkdir(parents=True)
        for name, text in SOURCES.items():
            (root / name).write_text(f"{text}# {root.name if name == difference else 'same'}\n")
    (checkout / MODULE).touch()
    if difference == "stale module":
        os.utime(checkout / MODULE, (0, 0))
    take_unchanged_modules(checkout, release)
    is_reusable = difference in (None, "src/unused.pxd")
    assert (release / MODULE).exists() == is_reusable
    assert (release / "src/log.pyx").exists() != is_reusable
