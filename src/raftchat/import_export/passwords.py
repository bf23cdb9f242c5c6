"""First passwords for imported accounts, in a CSV file with a name and a password on each line."""

from __future__ import annotations

import csv
import hashlib
import os
import secrets
import unicodedata

from argon2 import PasswordHasher

from raftchat import text_files
from raftchat.config import Config
from raftchat.import_export.model import BadExport


def private_opener(path: str, flags: int) -> int:
    """For `open`: a new file is for its owner alone."""
    return os.open(path, flags, 0o600)


class FirstPasswords:
    def __init__(self, path: str, config: Config) -> None:
        """Reads the file if it exists, so that all nodes can import the same passwords. Raises BadExport, OSError."""
        self._path = path
        self._hasher = PasswordHasher(config.password_passes, config.password_memory_kib, parallelism=1)
        os.close(private_opener(path, os.O_CREAT | os.O_RDONLY))
        try:
            lines = text_files.read(path).splitlines()
        except text_files.Unreadable as error:
            raise BadExport(str(error)) from None
        self._known: dict[str, str] = {}
        for number, row in enumerate(csv.reader(lines), 1):
            least = config.password_size_min_characters
            if row and (len(row) != 2 or len(row[1]) < least):
                raise BadExport(f"{path}, line {number}: expected a name, a comma, and {least} characters or more")
            if row:
                self._known[row[0]] = unicodedata.normalize("NFC", row[1])
        self._read = len(self._known)

    def hash_of(self, name: str, seed: bytes) -> str:
        """`seed` makes the salt, which must be the same on every node."""
        password = self._known.setdefault(name, "-".join(secrets.token_hex(3) for _ in range(4)))
        return self._hasher.hash(password, salt=hashlib.sha256(seed + name.encode()).digest()[:16])

    def save(self) -> None:
        if len(self._known) > self._read:
            with open(self._path + ".tmp", "w", encoding="utf-8", newline="", opener=private_opener) as file:
                csv.writer(file, lineterminator="\n").writerows(self._known.items())
                file.flush()
                os.fsync(file)
            os.replace(self._path + ".tmp", self._path)
