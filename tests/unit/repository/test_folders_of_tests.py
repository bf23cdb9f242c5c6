"""The folders of `tests/` are the lanes, and the quick tests mirror the source."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

from tests.support.repository import ROOT
from tests.unit.repository.sources import PACKAGE, imported, tracked

LANES = {"unit", "sweeps", "sim", "nodes", "browser", "packaging", "docs"}


def test_each_test_file_is_in_the_folder_of_a_lane() -> None:
    assert {path.relative_to(ROOT).parts[1] for path in tracked("tests/*test_*.py")} == LANES


def test_each_folder_of_quick_tests_mirrors_a_folder_of_the_source() -> None:
    folders = {path.parent.relative_to(ROOT / "tests/unit") for path in tracked("tests/unit/*test_*.py")}
    strays = {str(each) for each in folders if not any((root / each).is_dir() for root in (PACKAGE, ROOT))}
    assert strays == {"repository", "support"}


def test_no_helper_hides_a_mark_that_picks_a_lane() -> None:
    """`tests/conftest.py` looks for marks in a test file's text, so a test marked by a helper would never run."""
    helpers = [path for path in tracked("tests/*.py") if not path.name.startswith(("test_", "conftest"))]
    marking = {path.name for path in helpers if re.search(r"pytest\.mark\.(smoke|slow|deep|sampled)", path.read_text())}
    assert marking == {"aged.py", "sample.py"}  # The conftest knows `also_aged`, and the other only explains.


def test_markers_stand_only_where_a_lane_looks_for_them() -> None:
    """Elsewhere, the folder's own lane would leave the test out, and no other lane would run it."""
    folders = {"smoke": {"nodes", "docs"}, "wheels": {"packaging"}}
    for path in tracked("tests/*test_*.py"):
        text, lane = path.read_text(), path.relative_to(ROOT).parts[1]
        assert not re.search(r"^from pytest import .*\bmark\b", text, re.M), path
        assert all(lane in folders[marker] for marker in re.findall(r"pytest\.mark\.(smoke|wheels)\b", text)), path


def imports_of_tests(*folders: str) -> Iterator[tuple[Path, Path]]:
    """Each file in these folders with each file below tests/ that it imports. Both are relative to the root."""
    for path in tracked(*(f"{folder}/*.py" for folder in folders)):
        importer = path.relative_to(ROOT)
        for name in imported(path, ".".join(importer.with_suffix("").parts).removesuffix(".__init__")):
            if name.startswith("tests.") and (ROOT / (file := Path(*name.split(".")).with_suffix(".py"))).is_file():
                yield importer, file


def test_helpers_are_in_support_or_in_a_folder_above_their_users() -> None:
    """Nothing imports a test file or a conftest.py, and no folder of tests imports the helpers of another."""
    wrong = []
    for importer, file in imports_of_tests("tests", "bench"):
        is_shared = importer.parts[0] == "bench" or importer.parts[:3] == ("tests", "unit", "repository")
        is_near = file.parts[1] == "support" or file.parts[1] == importer.parts[1] == "sim"
        is_foreign = not (is_shared or is_near or importer.is_relative_to(file.parent))
        if is_foreign or file.name.startswith("test_") or file.name == "conftest.py":
            wrong.append(f"{importer} imports {file}")
    assert not wrong, wrong
