"""The list that an import writes for the administrator: each person's name, address and reset link, as CSV.

The codes are random, but every node must write the same log. So the list is also read: an import that finds one uses
its codes, also after a spreadsheet has saved it. No error quotes a line, since its link opens an account.
"""

from __future__ import annotations

import csv
import io
import logging
import os
import secrets
import time
from contextlib import suppress

from raftchat.chat.accounts import reset_links
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.names import looks
from raftchat.chat.accounts.profiles import Profile
from raftchat.common import text_files
from raftchat.common.spreadsheet import as_cell
from raftchat.import_export.model import BadExport
from raftchat.import_export.passwords import private_opener
from raftchat.import_export.tables import Table, read_table

log = logging.getLogger(__name__)

COLUMNS = ("User", "Name", "Email", "Role", "Link")
_IN_LINK = "/reset/"


class PeopleList:
    def __init__(self, path: str, address: str, *, with_links: bool) -> None:
        """`address`: of the web client. Raises BadExport, OSError."""
        self.with_links = with_links
        self._path, self._address, self._now_ms = path, address, time.time_ns() // 1_000_000
        self._given: dict[str, tuple[int, str]] = {}
        """Number of the line and link, by `looks` of the cell `User`."""
        self._has_content = False
        self._changed_links = 0
        self._rows: list[tuple[str, ...]] = []
        if os.path.exists(path):
            self._read(read_table(path, ("user",), ("link",)))

    def _read(self, table: Table) -> None:
        if not table.text.strip():
            return
        self._has_content = True
        if not table.columns or any(_IN_LINK in row.text for row in table.heading):
            raise BadExport(
                f"{self._path} exists, and is no list of people from an import, which has the titles User and Link at "
                "its top; choose another name"
            )
        for row in table.rows:
            user, link = (row.cell(column).strip() for column in table.columns)
            try:
                if link:
                    self._take(row.number, looks(user), link)
                elif _IN_LINK in row.text:
                    raise ValueError("the link is not in the column Link")
            except ValueError as error:
                raise BadExport(f"{self._path}, line {row.number}: {error}") from None

    def _take(self, number: int, user: str, link: str) -> None:
        """Raises ValueError."""
        if reset_links.import_code_expires_ms(link.rpartition("/")[2]) <= self._now_ms:
            raise ValueError("the link has expired; delete the file, and the import writes a new one")
        first, known = self._given.setdefault(user, (number, link))
        if known != link:
            raise ValueError(f"line {first} has another link for this person; remove one")

    @property
    def given_address(self) -> str:
        """What the file's first link begins with. Empty if it has none."""
        return next((link.rpartition("/#")[0] for _, link in self._given.values()), "")

    def require_writable(self) -> None:
        """Fails now, instead of after hours of reading."""
        os.close(private_opener(self._path, os.O_CREAT | os.O_RDONLY))

    def add(self, account: Account, profile: Profile, role: str, *, gets_link: bool = True) -> str:
        """Add a person's line. Returns the code of their link; empty if they have none."""
        code = link = ""
        if self.with_links:
            _, given = self._given.pop(looks(_as_text(account.name)), (0, ""))
            if gets_link:
                code = given.rpartition("/")[2] or reset_links.new_import_code(secrets.token_bytes, self._now_ms)
                link = reset_links.link_url(self._address, code)
            self._changed_links += link != given
        self._rows.append((account.name, profile.display_name, profile.email, role, link))
        return code

    def save(self) -> None:
        """Raises BadExport if a line was for nobody: the list is then of another import, and must not be lost."""
        if self._given:
            number = min(number for number, _ in self._given.values())
            raise BadExport(f"{self._path}, line {number}: nobody in the exports can log in with this user name")
        if self._has_content and self.with_links:  # It may have the user's own notes.
            if not self._changed_links:
                with suppress(OSError):  # It may be another user's file.
                    os.chmod(self._path, 0o600)
                return
            log.warning(
                "The list of people is written anew, because links were missing or had another address",
                extra={"links": self._changed_links, "old_list": text_files.keep_copy(self._path)},
            )
        text = io.StringIO()
        csv.writer(text).writerows([COLUMNS, *(map(_as_text, row) for row in sorted(self._rows))])
        # Without the byte order mark, Excel does not read UTF-8.
        text_files.write_private(self._path, "\ufeff" + text.getvalue())


def _as_text(cell: str) -> str:
    """People chose their own names, and a spreadsheet must not run one."""
    return as_cell(cell, is_key=True)
