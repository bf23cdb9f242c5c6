"""Writes the archive's web pages. They have no scripts and load nothing, and what people wrote stays text."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, tzinfo
from html import escape
from typing import Any, NamedTuple
from urllib.parse import quote

from raftchat.common.units import format_size
from raftchat.languages.catalog import Catalog, sentences
from raftchat.personal_data.labels import labels_in, spelled_out
from raftchat.personal_data.subject import Row

INDEX = "index.html"
END = "</main></html>\n"
_STYLE = (
    ":root{color-scheme:light dark}body{font:16px/1.5 system-ui,sans-serif;margin:0}"
    "main{max-width:48rem;margin:auto;padding:1rem;overflow-wrap:anywhere}"
    "article{border-top:1px solid #8885;padding:.5rem 0;content-visibility:auto;contain-intrinsic-size:auto 4rem}"
    "article p{margin:0;white-space:pre-wrap}small{opacity:.75}"
    "th,td{text-align:start;vertical-align:top;padding:.15rem .5rem}th{overflow-wrap:normal}"
)
_TIMES = ("PostedAt", "At", "CreatedAt")
_DRAWN = {*_TIMES, "RoomName", "People", "Message", "Emoji", "What", "Label", "Files", "User", "ID"}
"""The fields of a row that have a place of their own. The others are listed below it."""
_ONLY_IN_JSON = {
    *("Layout", "Fallback", "Source", "LinkPreview", "Poll", "BuiltInCall"),  # The message's text says the same.
    *("ReadAllUpTo", "ReadID", "DoneID"),  # Positions in the log mean nothing to a reader.
}


class Listed(NamedTuple):
    title: str
    rows: int
    pages: Sequence[str]
    """The names of its pages."""


class Pages:
    def __init__(self, words: Catalog, zone: tzinfo) -> None:
        self._words, self._zone, self._labels = words, zone, labels_in(words)

    def _start(self, title: str) -> str:
        return (
            f'<!doctype html><html lang="{self._words.language}" dir="{self._words.direction}"><meta charset="utf-8">'
            """<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">"""
            f'<meta name="viewport" content="width=device-width"><title>{escape(title)}</title>'
            f"<style>{_STYLE}</style><main><h1>{escape(title)}</h1>\n"
        )

    def list_start(self, title: str) -> str:
        """Return the beginning of a page of rows. `END` ends it."""
        back = escape(self._words.t("Your data"))
        return f'{self._start(title)}<p><a href="../{INDEX}">{back}</a></p>\n'

    def row(self, row: Row) -> str:
        place = ", ".join(row.get("People", ())) or (f"#{row['RoomName']}" if "RoomName" in row else "")
        times = [self._time(row[name]) for name in _TIMES if row.get(name)]
        head = " · ".join(f"<bdi>{escape(str(each))}</bdi>" for each in (*times, place, row.get("ID")) if each)
        texts = (row[name] for name in ("Message", "Emoji", "What", "Label") if row.get(name))
        body = [*(f'<p dir="auto">{escape(text)}</p>' for text in texts), *map(self._file, row.get("Files", ()))]
        rest = {name: value for name, value in row.items() if name not in _DRAWN and name not in _ONLY_IN_JSON}
        foot = f"<small><bdi>{escape(self._text(rest))}</bdi></small>" if rest else ""
        return f"<article><div><small>{head}</small></div>{''.join(body)}{foot}</article>\n"

    def _file(self, file: Row) -> str:
        name = f"<bdi>{escape(file['Name'])}</bdi>"
        if "Path" not in file:
            why = (
                self._words.t("This file was removed.")
                if file.get("Removed")
                else self._words.t("The server could not read this file.")
            )
            return f"<p>📎 {name} <small>{escape(why)}</small></p>"
        size = format_size(file["Size"])
        return f'<p>📎 <a href="../{quote(file["Path"])}">{name}</a> <small><bdi>{size}</bdi></small></p>'

    def index(self, facts: Row, made_at: str, lists: Iterable[Listed], missing: int) -> str:
        words = self._words
        time = f"{self._time(made_at)} ({self._zone})"
        title, heading = words.t("Your data"), words.t("Account")
        about = sentences(
            words.t(
                "This is what the chat stored about {name} on {time}.",
                name=facts["User"],
                time=time,
            ),
            words.t("Other people's messages are left out, except where you quoted them."),
            words.t("The folder “json” has the same data for programs."),
        )
        lack = words.t("Files that the server could not read: {count}. Try again later.", count=missing)
        warning = f"<p><strong>{escape(lack)}</strong></p>" if missing else ""
        contents = (_table_row(each.title, _links(each)) for each in lists)
        account = (
            _table_row(self._label(name), f"<bdi>{escape(self._text(value, name))}</bdi>")
            for name, value in facts.items()
            if name not in _ONLY_IN_JSON
        )
        return (
            f"{self._start(title)}<p>{escape(about)}</p>{warning}<table>{''.join(contents)}</table>"
            f"<h2>{escape(heading)}</h2><table>{''.join(account)}</table>{END}"
        )

    def _label(self, name: str) -> str:
        return self._labels.get(name) or spelled_out(name)

    def _time(self, text: str) -> str:
        try:
            return f"{datetime.fromisoformat(text).astimezone(self._zone):%Y-%m-%d %H:%M}"
        except ValueError, OverflowError:
            return text

    def _text(self, value: Any, name: str = "") -> str:
        """Return the value of the field `name` as plain text."""
        if isinstance(value, Mapping):
            fields = ((key, each) for key, each in value.items() if each is not None)
            return " · ".join(f"{self._label(key)}: {self._text(each, key)}" for key, each in fields)
        if isinstance(value, list | tuple):
            return ", ".join(map(self._text, value))
        if isinstance(value, bool):
            return self._words.t("yes") if value else self._words.t("no")
        return self._time(value) if isinstance(value, str) and name.endswith(("At", "Until", "Since")) else str(value)


def _table_row(heading: str, cell: str) -> str:
    return f"<tr><th>{escape(heading)}</th><td>{cell}</td></tr>\n"


def _links(listed: Listed) -> str:
    if len(listed.pages) == 1:
        return f'<a href="{listed.pages[0]}">{listed.rows}</a>'
    links = " ".join(f'<a href="{page}">[{number}]</a>' for number, page in enumerate(listed.pages, 1))
    return f"{listed.rows} {links}"
