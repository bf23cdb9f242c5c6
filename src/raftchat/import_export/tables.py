"""Reads a list of people as CSV, as somebody has typed it or a spreadsheet has saved it.

Commas, semicolons or tabs separate the cells, and a heading may stand above the titles. No error quotes a line, since
it may hold a password or a link that opens an account.
"""

from __future__ import annotations

import csv
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from raftchat.chat.accounts.names import looks
from raftchat.common import text_files
from raftchat.import_export.model import BadExport

SEPARATORS = {",": "a comma", ";": "a semicolon", "\t": "a tab"}


class Row(NamedTuple):
    number: int
    """The number of the row's first line in the file."""
    cells: list[str]
    text: str

    def cell(self, column: int) -> str:
        return self.cells[column] if column < len(self.cells) else ""


class Table(NamedTuple):
    text: str
    separator: str
    columns: list[int]
    """The position of each wanted column, from 0. Empty if no line has all their titles."""
    width: int
    """The number of cells in the line of titles; 0 without one."""
    heading: list[Row]
    """The rows above the titles."""
    rows: list[Row]


def read_table(path: str, *wanted: Sequence[str], has_comments: bool = False) -> Table:
    """Read a CSV file without its empty rows, and find the wanted columns by their titles. Raises BadExport.

    `wanted` has the titles that each of these columns may have, the best first. `has_comments`: skip the
    rows that begin with `#`.

    The line of titles decides the separator. Without one, it is the first separator of the first row.
    """
    try:
        text = text_files.read(path)
    except text_files.Unreadable as error:
        raise BadExport(str(error)) from None
    # Excel hides a first line such as `sep=;`.
    lines = ["\n" if line.startswith("sep=") else line.rstrip(" ") + "\n" for line in text.split("\n")]
    comments = {at for at, line in enumerate(lines) if has_comments and line.lstrip().startswith("#")}
    for number, line in enumerate(lines, 1):
        for separator in SEPARATORS:
            titles = [looks(cell) for cell in _cells(line, separator)]
            columns = [next((titles.index(name) for name in names if name in titles), -1) for names in wanted]
            # Spreadsheets have the title `#` for the numbers of their rows.
            if -1 not in columns and (number - 1 not in comments or titles[0] == "#"):
                rows = list(_rows(path, lines, comments, separator))
                heading, below = (
                    [row for row in rows if row.number < number],
                    [row for row in rows if row.number > number],
                )
                return Table(text, separator, columns, len(titles), heading, below)
    first = next((line.strip() for at, line in enumerate(lines) if line.strip() and at not in comments), "")
    separator = min(SEPARATORS, key=lambda each: len(_cells(first, each)[0]))
    return Table(text, separator, [], 0, [], list(_rows(path, lines, comments, separator)))


def _cells(line: str, separator: str) -> list[str]:
    return next(csv.reader([line[: csv.field_size_limit()]], delimiter=separator, skipinitialspace=True)) or [""]


def _rows(path: str, lines: list[str], comments: set[int], separator: str) -> Iterator[Row]:
    start = 0
    # A comment's quotes must not reach `csv`. But a line within a quoted cell is no comment: no row starts there.
    read = ("\n" if at == start and at in comments else line for at, line in enumerate(lines))
    reader = csv.reader(read, delimiter=separator, skipinitialspace=True, strict=True)
    try:
        for cells in reader:
            if any(cell.strip() for cell in cells):
                yield Row(start + 1, cells, "".join(lines[start : reader.line_num]))
            start = reader.line_num
    except csv.Error:
        why = 'a quote is not closed, or something follows it; within "quotes", write a quote twice'
        raise BadExport(f"{path}, line {start + 1}: {why}") from None
