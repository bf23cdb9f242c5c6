"""First passwords for imported accounts, in a CSV file with a name and a password on each line.

People type this file, or save it from a spreadsheet. A line is read as it was meant, or the import stops and gives its
number. No error quotes a line: what stands in place of a name may be a password.
"""

from __future__ import annotations

import hashlib
import os
import re
import secrets
import unicodedata
from collections import defaultdict
from collections.abc import Collection, Iterable
from typing import NamedTuple

from argon2 import PasswordHasher

from raftchat.chat.accounts.names import looks
from raftchat.common import text_files
from raftchat.config import NAME_SIZE_MAX_BYTES, Config
from raftchat.import_export.model import BadExport

_NAME_TITLES = {"name", "user", "username", "login", "account", "benutzer", "benutzername"}
_PASSWORD_TITLES = {"password", "firstpassword", "initialpassword", "pass", "passwd", "pw", "pwd", "passwort"}
_SEPARATORS = {",": "a comma", ";": "a semicolon", "\t": "a tab"}
"""The first line chooses one for the whole file."""
_SEPARATOR = re.compile(r'(?:"[^"]*"|[^",;\t])*+(?:\s*(?=[,;]))?([,;\t])')
_CELL = {
    separator: re.compile(rf'[^\S{separator}]*+(?:"((?:[^"]|"")*+)"[^\S{separator}]*|(?!")([^{separator}]*))')
    for separator in _SEPARATORS
}
"""Python's `csv` does not tell whether a cell had quotes, and only then do the spaces around a password count."""
_OTHER_QUOTES = re.compile("['‘‚“„«].*['’‘”“»]")
_LINES_NAMED_MAX = 20


def private_opener(path: str, flags: int) -> int:
    """For `open`: a new file is for its owner alone."""
    return os.open(path, flags, 0o600)


class _Line(NamedTuple):
    number: int
    name: str
    password: str


class _Columns(NamedTuple):
    """As a line of titles gives them."""

    name: int
    password: int
    width: int


class FirstPasswords:
    def __init__(self, path: str, config: Config) -> None:
        """Reads the file if it exists, so that all nodes can import the same passwords. Raises BadExport, OSError."""
        self._path, self._config = path, config
        self._hasher = PasswordHasher(config.password_passes, config.password_memory_kib, parallelism=1)
        os.close(private_opener(path, os.O_CREAT | os.O_RDONLY))
        try:
            self._text = text_files.read(path)
        except text_files.Unreadable as error:
            raise BadExport(str(error)) from None
        self._separator = ","
        self._columns: _Columns | None = None
        self._lines: dict[str, list[_Line]] = defaultdict(list)
        """By `looks` of the name."""
        self._used: set[int] = set()
        self._new: dict[str, str] = {}
        faults: dict[str, list[int]] = defaultdict(list)
        for number, line in enumerate(self._text.split("\n"), 1):
            try:
                if self._read(number, line):
                    faults.clear()  # A spreadsheet may have a heading above its titles.
            except ValueError as error:
                faults[str(error)].append(number)
        if faults:
            raise BadExport("; ".join(self._naming(numbers, why) for why, numbers in faults.items()))

    def _read(self, number: int, line: str) -> bool:
        """Returns whether it is the line of titles. Raises ValueError."""
        if not line.replace('"', "").strip(",;\t \xa0") or line.lstrip().startswith("#") or line.startswith("sep="):
            return False
        if not self._lines and not self._columns and (found := _SEPARATOR.match(line.strip())):
            self._separator = found[1]
        cells = _cells(line, self._separator)
        titles = [re.sub("[ _-]", "", cell.lower()) for cell, _ in cells]
        columns = [
            [at for at, title in enumerate(titles) if title in known] for known in (_NAME_TITLES, _PASSWORD_TITLES)
        ]
        if all(columns) and not self._lines and not self._columns:
            name_at = next((at for at in columns[0] if titles[at] != "name"), columns[0][0])
            self._columns = _Columns(name_at, columns[1][0], len(cells))
            return True
        filled = [cell for cell in cells if cell[0]]
        if self._columns and not any(cell for cell, _ in cells[self._columns.width :]):
            filled = [cells[at] for at in (self._columns.name, self._columns.password) if at < len(cells)]
        elif len(filled) > 2:
            raise ValueError('expected only a name and a password; put a password with a comma in "quotes"')
        least, most = self._config.password_size_min_characters, self._config.password_size_max_bytes
        if len(filled) != 2 or len(filled[1][0]) < least or len(filled[0][0]) > NAME_SIZE_MAX_BYTES:
            raise ValueError(f"expected a name, {_SEPARATORS[self._separator]}, and {least} characters or more")
        (name, _), (password, is_quoted) = filled
        if len(password.encode()) > most:
            raise ValueError(f"a password has at most {most} bytes")
        if not is_quoted and _OTHER_QUOTES.fullmatch(password):
            raise ValueError('remove the quotes around the password, or put it in "straight double quotes"')
        self._lines[_key(name)].append(_Line(number, name, unicodedata.normalize("NFC", password)))
        return False

    def hash_of(
        self, name: str, former_name: str, people: Collection[str], seed: bytes, *, invents: bool = True
    ) -> str:
        """The hash of an account's first password. If the file has none, it is random, or empty without `invents`.

        `former_name` and `people` are names in the exports. `seed` makes the salt, which must be the same on every
        node. Raises BadExport.
        """
        # Where the exports have both Bob and bob, each line is for the one whose name it has exactly.
        fitting = [
            line
            for key in dict.fromkeys((_key(name), _key(former_name)))
            for line in self._lines.get(key, ())
            if line.number not in self._used and (line.name in (name, former_name) or line.name not in people)
        ]
        if len({line.password for line in fitting}) > 1:
            raise BadExport(self._naming(sorted(line.number for line in fitting), f"different passwords for {name}"))
        self._used.update(line.number for line in fitting)
        if not fitting and not invents:
            return ""
        if not fitting:
            self._new[name] = "-".join(secrets.token_hex(3) for _ in range(4))
        password = fitting[0].password if fitting else self._new[name]
        return self._hasher.hash(password, salt=hashlib.sha256(seed + name.encode()).digest()[:16])

    def unused(self, accounts: Iterable[str]) -> list[str]:
        """The lines for accounts that needed no password. Raises BadExport if a line is for none of `accounts`."""
        names = {_key(name): name for name in accounts}
        left = [(key, line.number) for key, lines in self._lines.items() for line in lines]
        left = [(key, number) for key, number in left if number not in self._used]
        if strangers := sorted(number for key, number in left if key not in names):
            raise BadExport(self._naming(strangers, "nobody in the exports has this user name; correct or remove it"))
        return [self._naming([number], names[key]) for key, number in left]

    def save(self) -> None:
        """Add the random passwords below the user's own lines."""
        if not self._new:
            return
        columns = self._columns or _Columns(0, 1, 2)
        text = self._text.removesuffix("\n") + "\n" if self._text else ""
        for name, password in self._new.items():
            cells = {columns.name: _quoted(name), columns.password: password}
            text += self._separator.join(cells.get(at, "") for at in range(columns.width)) + "\n"
        # Without the byte order mark, Excel would garble the letters that the user typed.
        text_files.write_private(self._path, text if self._text.isascii() else "\ufeff" + text)

    def _naming(self, numbers: list[int], why: str) -> str:
        named = ", ".join(map(str, numbers[:_LINES_NAMED_MAX]))
        more = f" and {len(numbers) - _LINES_NAMED_MAX} more" if len(numbers) > _LINES_NAMED_MAX else ""
        return f"{self._path}, {'line' if len(numbers) == 1 else 'lines'} {named}{more}: {why}"


def _cells(line: str, separator: str) -> list[tuple[str, bool]]:
    """Each with whether it had quotes. Raises ValueError."""
    cells, at = [], 0
    while at <= len(line):
        found = _CELL[separator].match(line, at)
        if found is None or line[found.end() : found.end() + 1] not in ("", separator):
            raise ValueError('a quote is not closed; within "quotes", write a quote twice')
        cells.append((found[2].strip(), False) if found[1] is None else (found[1].replace('""', '"'), True))
        at = found.end() + 1
    return cells


def _key(name: str) -> str:
    return looks(name[:NAME_SIZE_MAX_BYTES].strip().removeprefix("@"))


def _quoted(name: str) -> str:
    return '"' + name.replace('"', '""') + '"' if re.search('[",;]|^#|^sep=', name) else name
