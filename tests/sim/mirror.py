"""Copies a simulated disk into a real directory and back, for production code that reads and writes real files.

The copy has the disk's rot. The simulated node itself reads the intact bytes, as from a page cache.
"""

import shutil
from contextlib import contextmanager

_DIRECTORIES = ("log", "snapshots")


class Mirror:
    def __init__(self, storage, path):
        self._storage = storage
        self.path = path

    def _names(self):
        disk = self._storage.disk
        names = [f"{directory}/{name}" for directory in _DIRECTORIES for name in disk.list_directory(directory)]
        return names + ["hard-state"] * disk.exists("hard-state")

    def export(self):
        shutil.rmtree(self.path, ignore_errors=True)
        for directory in _DIRECTORIES:
            (self.path / directory).mkdir(parents=True)
        for name in self._names():
            (self.path / name).write_bytes(self._storage.disk.open(name).rotten_data())

    def take_back(self):
        """Make the disk equal to the directory, durably and at one moment."""
        disk = self._storage.disk
        with self.without_power_loss():
            there = [f"{each}/{path.name}" for each in _DIRECTORIES for path in sorted((self.path / each).iterdir())]
            for name in self._names():
                if name not in there and name != "hard-state":
                    disk.unlink(name)
            for name in (*there, "hard-state"):
                self.take_file(name)
                disk.open(name).sync()
            for directory in _DIRECTORIES:
                disk.sync_directory(directory)

    def take_file(self, name):
        """Rot that the directory still has stays. Raises OSError on a full disk."""
        disk, data = self._storage.disk, bytearray((self.path / name).read_bytes())
        if not disk.exists(name) or disk.open(name).size != len(data):
            disk.write_durably(name, bytes(data))
        elif data != (rotten := (file := disk.open(name)).rotten_data()):
            rot = {offset: each for offset, each in file.rot.items() if _is_left(offset, data, file.data, rotten)}
            for offset in rot:
                data[offset] = file.data[offset]
            file.write(0, bytes(data))
            file.sync()
            file.rot = rot

    @contextmanager
    def without_power_loss(self):
        disk = self._storage.disk
        left, disk.operations_left = disk.operations_left, -1
        try:
            yield
        finally:
            disk.operations_left = left


def _is_left(offset, data, intact, rotten):
    """A repair writes another `synced`, which may equal the flipped one. The checksum before it then differs."""
    before = range(max(0, offset - 15), offset)
    return data[offset] == rotten[offset] and all(data[at] in (intact[at], rotten[at]) for at in before)
