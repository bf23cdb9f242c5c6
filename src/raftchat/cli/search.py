"""`raft-chat search`: finds messages, over the REST API of any node."""

from __future__ import annotations

import os
import time
from collections.abc import Iterator
from datetime import datetime
from itertools import islice, pairwise
from typing import Any
from urllib.parse import urlencode

import click

from raftchat.cli import api, output
from raftchat.console import terminal

_EXCERPT, _BEFORE_MARK = 200, 40
"""Characters."""
EPILOG = api.example(
    "raft-chat search 'deploy* -staging from:zoe'",
    """raft-chat search '"release notes" in:general after:2026-11-30'""",
    "raft-chat search has:link --limit 500 --json | jq -r '.[].Post.Message'",
)


# Without `-h`, so that `-has:file` and `-without` are parts of the query.
@click.command(epilog=EPILOG, context_settings={"ignore_unknown_options": True, "help_option_names": ["--help"]})
@api.url_option
@click.argument("query", nargs=-1, required=True)
@click.option(
    "--limit",
    type=click.IntRange(1, 10**9),
    metavar="N",
    default=20,
    show_default=True,
    help="Show at most this many results.",
)
@click.option(
    "--match",
    type=click.Choice(["exact", "similar", "fuzzy"]),
    help="similar also finds other forms of a word, and compounds with it. fuzzy also allows a typo."
    " The default is exact, and similar with --order relevance.",
)
@click.option(
    "--order",
    type=click.Choice(["newest", "oldest", "relevance"]),
    default="newest",
    show_default=True,
    help="relevance shows the best conversations, also those that lack some words. Replies are indented.",
)
@click.option("--notes", is_flag=True, help="Also search the notes of rooms.")
@api.json_array_option
def search(
    url: str, query: tuple[str, ...], limit: int, match: str | None, order: str, notes: bool, as_json: bool
) -> None:
    """Find messages, or the best conversations.

    QUERY has words, "a phrase", begin*, *end, -without, from:NAME, in:ROOM, in:@NAME, mentions:me, has:file, has:link,
    has:replies, has::eyes:, is:pinned, is:open, is:done, assignee:NAME, thread:ID, and before:, after: or on: with a
    date. Private rooms need a member's token in RAFTCHAT_TOKEN or RAFTCHAT_TOKEN_FILE.
    Long texts are cut; --json has them whole.
    """
    if query == ("-h",):
        click.echo(click.get_current_context().get_help())
        return
    if unknown := [word for word in query if word.startswith("--")]:
        raise click.NoSuchOption(unknown[0])
    with api.exit_on_error():
        found = list(islice(_results(url, " ".join(query), limit, match, order, notes), limit))
    if as_json:
        click.echo(terminal.as_json(found))
    elif found:
        click.echo("\n".join(map(_lines, found)))
    elif order != "relevance" and sum(":" not in word for word in " ".join(query).split()) > 1:
        output.echo("No message matches. With --order relevance, some of the words are enough.", err=True)
    else:
        output.echo("No message matches.", err=True)


def _results(url: str, query: str, limit: int, match: str | None, order: str, notes: bool) -> Iterator[dict[str, Any]]:
    given = {"q": query, "limit": limit, "order": order, "check_names": "true"}
    given |= ({"match": match} if match else {}) | ({"notes": "true"} if notes else {})
    if not _has_own_zone(url):
        given |= {"utc_offset": time.localtime().tm_gmtoff // 60, "time_zone": _time_zone()}
    for page in api.ask_pages(api.over_http(url), f"/search?{urlencode(given, errors='replace')}"):
        yield from api.require_objects(url, page, "RoomName", "Post", "Marks")


def _has_own_zone(url: str) -> bool:
    """Whether the node goes by the account's time zone. A token that may not ask for it is taken to have one."""
    if api.token() is None:
        return False
    try:
        return bool(api.require_object(url, api.ask(api.over_http(url), "/me/settings")).get("TimeZone"))
    except api.RequestFailed as error:
        return error.code == "room_forbidden"


def _time_zone() -> str:
    """The name of the local time zone. If this is none, the node uses the offset."""
    setting = os.environ.get("TZ", "/etc/localtime").removeprefix(":")
    return (os.path.realpath(setting) if setting.startswith("/") else setting).rpartition("zoneinfo/")[2]


def _lines(found: dict[str, Any]) -> str:
    """Return a line for each message and each matching file of a result, and one for the words that it lacks."""
    posts = found["Conversation"]["Posts"] if "Conversation" in found else [found]
    lacks = [terminal.as_text(f"without: {' '.join(found['Lacks'])}")] if found.get("Lacks") else []
    lines = (line for each in posts for line in (_line(found | each), *map(_file_line, each.get("InFiles", ()))))
    return "\n    ".join([*lines, *lacks])


def _file_line(file: dict[str, Any]) -> str:
    return terminal.as_text(f"in {file['Name']}: ") + _excerpt(file["Passage"], file["Marks"])


def _line(found: dict[str, Any]) -> str:
    post = found["Post"]
    at = datetime.fromisoformat(post["PostedAt"]).astimezone()
    author = f"(guest) {post['User']}" if post.get("Guest") else post["User"]
    head = f"{'note' if found.get('IsNote') else post['ID']}  {at:%Y-%m-%d %H:%M}  #{found['RoomName']}  {author}: "
    files = "".join(f" [{file['Name']}]" for file in post.get("Files", ()))
    return terminal.as_text(head) + _excerpt(post["Message"], found["Marks"]) + terminal.as_text(files)


def _excerpt(text: str, marks: list[list[int]]) -> str:
    """One line with the marked parts in bold. A long text is cut around the first of them."""
    first = max(0, min(marks[0][0] - _BEFORE_MARK, len(text) - _EXCERPT)) if marks else 0
    last = first + _EXCERPT
    edges = [first, *(edge for mark in marks for edge in mark if edge < last), last]
    parts = [terminal.as_text(text[start:end].replace("\n", " ")) for start, end in pairwise(edges)]
    parts[1::2] = [click.style(part, bold=True, underline=True) for part in parts[1::2]]
    return "".join(["…" if first else "", *parts, "…" if last < len(text) else ""])
