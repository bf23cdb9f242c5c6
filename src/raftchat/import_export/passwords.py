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
from contextlib import suppress
from typing import NamedTuple

from argon2 import PasswordHasher

from raftchat.chat.accounts.names import looks
from raftchat.common import text_files
from raftchat.config import NAME_SIZE_MAX_BYTES, Config
from raftchat.import_export.model import BadExport
from raftchat.import_export.tables import SEPARATORS, Row, read_table

_NAME_TITLES = ("user", "username", "user name", "login", "account", "name")
_PASSWORD_TITLES = ("password", "first password", "initial password")
_IN_QUOTES = re.compile("[\"'‘‚“„«].*[\"'’‘”“»]")
_LINES_NAMED_MAX = 20


def private_opener(path: str, flags: int) -> int:
    """For `open`: a new file is for its owner alone."""
    return os.open(path, flags, 0o600)


class _Line(NamedTuple):
    number: int
    name: str
    password: str


class FirstPasswords:
    def __init__(self, path: str, config: Config) -> None:
        """Reads the file if it exists, so that all nodes can import the same passwords. Raises BadExport, OSError."""
        self._path, self._config = path, config
        self._hasher = PasswordHasher(config.password_passes, config.password_memory_kib, parallelism=1)
        os.close(private_opener(path, os.O_CREAT | os.O_RDONLY))
        self._table = read_table(path, _NAME_TITLES, _PASSWORD_TITLES, has_comments=True)
        self._lines: dict[str, list[_Line]] = defaultdict(list)
        """By `looks` of the name."""
        self._used: set[int] = set()
        self._new: dict[str, str] = {}
        faults: dict[str, list[int]] = defaultdict(list)
        for row in self._table.heading:
            with suppress(ValueError):
                self._parse(row)
                faults["it stands above the line of titles; move or remove it"].append(row.number)
        for row in self._table.rows:
            try:
                line = self._parse(row)
                self._lines[_key(line.name)].append(line)
            except ValueError as error:
                faults[str(error)].append(row.number)
        if faults:
            raise BadExport("; ".join(self._naming(numbers, why) for why, numbers in faults.items()))

    def _parse(self, row: Row) -> _Line:
        """Raises ValueError."""
        table, cells = self._table, [cell for cell in row.cells if cell.strip()]
        if table.columns and not "".join(row.cells[table.width :]).strip():
            cells = [row.cell(column) for column in table.columns]
        elif len(cells) > 2:
            raise ValueError('expected only a name and a password; put a password with a comma in "quotes"')
        name, password = cells if len(cells) == 2 else ("", "")
        # Only within quotes do the spaces around a password count, and `csv` does not tell whether a cell had any.
        if _in_quotes(password) not in row.text and _IN_QUOTES.fullmatch(password := password.strip()):
            raise ValueError('remove the quotes around the password, or put it in "straight double quotes"')
        least, most = self._config.password_size_min_characters, self._config.password_size_max_bytes
        if len(password) < least or len(name) > NAME_SIZE_MAX_BYTES:
            raise ValueError(f"expected a name, {SEPARATORS[table.separator]}, and {least} characters or more")
        if len(password.encode()) > most or "\n" in password:
            raise ValueError(f"a password is one line of at most {most} bytes")
        return _Line(row.number, name.strip(), unicodedata.normalize("NFC", password))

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
        table = self._table
        text = table.text.removesuffix("\n") + "\n" if table.text else ""
        for name, password in self._new.items():
            cells = dict(zip(table.columns or (0, 1), (_as_cell(name), password), strict=True))
            text += table.separator.join(cells.get(at, "") for at in range(table.width or 2)) + "\n"
        # Without the byte order mark, Excel would garble the letters that the user typed.
        text_files.write_private(self._path, text if table.text.isascii() else "\ufeff" + text)

    def _naming(self, numbers: list[int], why: str) -> str:
        named = ", ".join(map(str, numbers[:_LINES_NAMED_MAX]))
        more = f" and {len(numbers) - _LINES_NAMED_MAX} more" if len(numbers) > _LINES_NAMED_MAX else ""
        return f"{self._path}, {'line' if len(numbers) == 1 else 'lines'} {named}{more}: {why}"


def _key(name: str) -> str:
    return looks(name[:NAME_SIZE_MAX_BYTES].strip().removeprefix("@"))


def _as_cell(name: str) -> str:
    return _in_quotes(name) if re.search('[",;]|^#|^sep=', name) else name


def _in_quotes(cell: str) -> str:
    return '"' + cell.replace('"', '""') + '"'
