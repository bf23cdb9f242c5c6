"""The note of a failed read belongs to one directory, and an unreadable mapped page neither kills nor misleads."""

import errno
import shutil
import signal
import subprocess
import sys
import time
from functools import partial

import pytest

from raftchat.datadir import bad_sectors, failing_disk, found_damage

CUT_MAPPING = """
import mmap, resource, sys
from raftchat.log import bus_errors, mapping
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
bus_errors.install(*sys.argv[2:])
file = open(sys.argv[1], "w+b")
file.truncate(mmap.PAGESIZE)
view, writable = mapping.map_read_only(file.fileno()), mmap.mmap(file.fileno(), 0)
file.truncate(0)
"""
"""A page beyond a file's end gives the same signal as a bad sector, and needs no root."""


def run(code, *paths):
    return subprocess.run([sys.executable, "-c", CUT_MAPPING + code, *paths], capture_output=True, text=True)


def test_unreadable_mapped_page_reads_as_0xff_until_retried_or_unmapped(tmp_path):
    code = """
print(view[9]); file.truncate(10); print(bus_errors.uncover(), view[9])
file.truncate(0); print(view[9]); del view; print(bus_errors.uncover())
"""
    assert run(code, tmp_path / "a.table").stdout.split() == ["255", "1", "0", "255", "0"]


@pytest.mark.parametrize(("name", "code"), [("a.log", "writable[0] = 1"), ("a.idx", "view[0]")])
def test_page_that_no_checksum_guards_ends_the_process_with_the_name_of_its_file(tmp_path, name, code):
    assert run(code, tmp_path / name, tmp_path / found_damage.FILE_NAME).returncode == -signal.SIGBUS
    assert found_damage.take(str(tmp_path)) == {name}
    command = run(code, tmp_path / name)
    assert (command.returncode, str(tmp_path / name) in command.stderr) == (4, True)


def test_copy_of_a_directory_does_not_inherit_its_failed_read(tmp_path, monkeypatch):
    old = tmp_path / "old"
    old.mkdir()
    monkeypatch.setattr(failing_disk, "_failed_here", {})
    monkeypatch.setattr(bad_sectors, "listeners", [partial(failing_disk._note, str(old))])
    with pytest.raises(OSError, match="log/a"), bad_sectors.reading(str(old / "log/a")):
        raise OSError(errno.EIO, "Input/output error")
    failing_disk._failed_here.clear()
    assert failing_disk.last_failed_read(str(old)).file == "log/a"
    time.sleep(0.02)  # Birth times advance in ticks of up to 10 ms.
    assert failing_disk.last_failed_read(str(shutil.copytree(old, tmp_path / "new"))) is None
