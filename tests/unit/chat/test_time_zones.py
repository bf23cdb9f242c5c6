"""Time zones come from the newer of two databases: the system's, and that of the package `tzdata`."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import tzdata

from raftchat.chat.time_zones import newest_first

PRINT_OFFSET = """
from datetime import datetime
from raftchat.chat.time_zones import zone_named
print(datetime(2027, 1, 15, tzinfo=zone_named("America/Vancouver")).strftime("%z"))
"""


@pytest.mark.parametrize(("release", "offset"), [("2025b", "-0700"), (None, "-0700"), ("2999a", "-0800")])
def test_system_time_zones_are_used_only_if_newer_than_tzdata(tmp_path, release, offset):
    """Vancouver stays on summer time since 2026. The fake system database still has its old rules, Los Angeles's."""
    (tmp_path / "America").mkdir()
    shutil.copy(Path(tzdata.__file__).with_name("zoneinfo") / "America/Los_Angeles", tmp_path / "America/Vancouver")
    if release:
        (tmp_path / "tzdata.zi").write_text(f"# version {release}\n")
    environment = os.environ | {"PYTHONTZPATH": str(tmp_path)}
    assert subprocess.check_output([sys.executable, "-c", PRINT_OFFSET], env=environment, text=True).strip() == offset


def test_time_zone_folders_are_sorted_by_release_with_a_missing_folder_last(tmp_path):
    for release in ("2026b", "2025z", "2026c-dirty"):
        (tmp_path / release).mkdir()
        (tmp_path / release / "tzdata.zi").write_text(f"# version {release}\n")
    folders = [str(tmp_path / name) for name in ("missing", "2026b", "2025z", "2026c-dirty")]
    assert [Path(each).name for each in newest_first(folders)] == ["2026c-dirty", "2026b", "2025z", "missing"]
