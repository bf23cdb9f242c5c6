"""Mounts ext4 on a loop device whose sectors can be made unreadable, so the kernel itself gives EIO and SIGBUS."""

from __future__ import annotations

import contextlib
import fcntl
import mmap
import os
import shutil
import struct
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.support.nodes import bad_disk_server
from tests.support.nodes.bad_disk_server import BAD, BAD_UNTIL_WRITTEN, BLOCK_BYTES

_SIZE_BYTES = 2 << 30
_FIBMAP = 1


@dataclass
class BadDisk:
    directory: Path
    states: Path

    def spoil(self, path: Path, offset: int, blocks: int = 1, *, heals: bool = False, evicts: bool = True) -> None:
        """Make blocks of a file unreadable, beginning with the one that holds `offset`.

        `heals`: writing a block makes it readable again. `evicts`: the blocks leave the page cache, and all mappings.
        """
        first = offset // BLOCK_BYTES
        with (
            open(os.open(path, os.O_RDWR | os.O_DIRECT), "r+b", buffering=0) as file,
            mmap.mmap(-1, BLOCK_BYTES) as data,
            self.states.open("r+b", buffering=0) as states,
        ):
            os.fsync(file)
            size_bytes = path.stat().st_size
            for block in range(first, first + blocks):
                count = os.preadv(file.fileno(), [data], block * BLOCK_BYTES)
                (on_disk,) = struct.unpack("i", fcntl.ioctl(file, _FIBMAP, struct.pack("i", block)))
                if not on_disk:  # It is only reserved.
                    os.pwrite(file.fileno(), data, block * BLOCK_BYTES)
                    (on_disk,) = struct.unpack("i", fcntl.ioctl(file, _FIBMAP, struct.pack("i", block)))
                assert count, f"{path} has only {size_bytes} bytes"
                os.pwrite(states.fileno(), BAD, on_disk)
                if evicts and count == BLOCK_BYTES:
                    os.pwrite(file.fileno(), data, block * BLOCK_BYTES)  # A direct write evicts even mapped pages.
                elif evicts:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
                if heals:
                    os.pwrite(states.fileno(), BAD_UNTIL_WRITTEN, on_disk)

    def recover(self) -> None:
        """Make all blocks readable again, with what they held."""
        self.states.write_bytes(b"")


@contextlib.contextmanager
def mounted(scratch: Path) -> Iterator[BadDisk]:
    """Mount a new disk below the empty directory `scratch`."""
    if not (
        shutil.which("mkfs.ext4") and os.geteuid() == 0 and all(map(os.path.exists, ["/dev/fuse", "/dev/loop-control"]))
    ):
        pytest.skip("bad sectors need root, mkfs.ext4, FUSE and loop devices")
    image, states, device, directory = (scratch / name for name in ("image", "states", "device", "disk"))
    for path in (image, states, device):
        path.touch()
    directory.mkdir()
    os.truncate(image, _SIZE_BYTES)
    subprocess.run(["mkfs.ext4", "-q", "-b", str(BLOCK_BYTES), "-N", "4096", "-J", "size=4", image], check=True)
    with contextlib.ExitStack() as undo:
        undo.callback(image.unlink)
        with open("/dev/fuse", "r+b", buffering=0) as fuse:
            fd = fuse.fileno()
            options = f"fd={fd},rootmode=100000,user_id=0,group_id=0,allow_other"
            subprocess.run(["mount", "-ic", "-t", "fuse", "-o", options, "bad-disk", device], pass_fds=[fd], check=True)
            undo.callback(subprocess.run, ["umount", "-lc", device], check=True)
            serve = [sys.executable, "-I", bad_disk_server.__file__, str(fd), image, states]
            undo.callback(undo.enter_context(subprocess.Popen(serve, pass_fds=[fd])).kill)
        subprocess.run(["mount", "-t", "ext4", "-o", "loop,noinit_itable", device, directory], check=True)
        undo.callback(subprocess.run, ["umount", "-l", directory], check=True)
        yield BadDisk(directory, states)
