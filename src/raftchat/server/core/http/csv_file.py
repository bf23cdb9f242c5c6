"""A list as a CSV file that is safe in a spreadsheet, for the routes that take `format=csv`."""

from __future__ import annotations

import csv
import io
from collections.abc import AsyncIterator, Iterable, Sequence
from typing import Any

from raftchat.common.spreadsheet import as_cell
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import Query
from raftchat.server.core.http.security import Headers

type Rows = Iterable[Iterable[object]]


def format_parameter(about_csv: str) -> Json:
    return api.query("format", {"enum": ["json", "csv"]}, f"`csv`: {about_csv}")


def json_or_csv(schema: Any, description: str = "OK") -> Json:
    """Return the `answers` of a route that responds with JSON of this schema, or with CSV."""
    answers = api.answer(schema, description)
    answers["200"]["content"]["text/csv"] = {"schema": {"type": "string"}}
    return answers


def wants_csv(query: Query) -> bool:
    """Whether the query has `format=csv`. Raises Problem `invalid_query` for an unknown format."""
    if (form := query.text("format") or "json") not in ("json", "csv"):
        raise Problem("invalid_query", "format must be json or csv.")
    return form == "csv"


def csv_headers(name: str) -> Headers:
    return [
        (b"content-disposition", b'attachment; filename="%b.csv"' % name.encode()),
        (b"cache-control", b"no-store"),
        (b"content-type", b"text/csv; charset=utf-8"),
    ]


async def csv_chunks(columns: Sequence[str], batches: AsyncIterator[Rows]) -> AsyncIterator[bytes]:
    """Yield the file. Each text is escaped, so that no spreadsheet takes it for a formula."""
    yield _lines([columns]).encode("utf-8-sig")  # Excel needs the BOM to read UTF-8.
    async for rows in batches:
        if text := _lines(rows):
            yield text.encode()


def _lines(rows: Rows) -> str:
    cells = ((as_cell(value) if isinstance(value, str) else value for value in row) for row in rows)
    csv.writer(text := io.StringIO()).writerows(cells)
    return text.getvalue()
