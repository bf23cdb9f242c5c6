"""The card of a push. All forges describe one with the same members: `ref`, `before`, `after` and `commits`."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from raftchat.server.drivers.hooks.formats.cards import BLUE, NO_DOT, ORANGE, Event, Subject, at, linked, text
from raftchat.slack_text.mrkdwn import Part, parts_of, string_of

_COMMITS_SHOWN = 5
_NO_COMMIT = re.compile("0{40,64}")
_SHORT_HASH = re.compile("[0-9a-f]{7}")


def push_card(payload: Part, url: Any, fields: Mapping[str, str]) -> str:
    """Return the card of a push. `url`: of the changes. `fields`: as in `Subject`."""
    ref, commits = string_of(payload.get("ref")), parts_of(payload.get("commits"))
    is_tag = ref.startswith("refs/tags/")
    if commits and commits[0].get("id") == payload.get("after"):
        commits.reverse()  # Gitea lists the newest first.
    total = at(payload, "total_commits_count|total_commits")
    total = max(total, len(commits)) if type(total) is int else len(commits)
    if is_zero_hash(payload.get("after")):
        dot, headline, url = NO_DOT, "Tag deleted" if is_tag else "Branch deleted", None
    elif is_tag:
        dot, headline, commits = BLUE, "Tag pushed", []
    elif is_zero_hash(payload.get("before")):
        dot, headline = BLUE, "Branch created"
    elif payload.get("forced") is True:
        dot, headline = ORANGE, "Force-pushed"
    else:
        dot, headline = BLUE, {0: "Pushed", 1: "1 commit pushed"}.get(total, f"{total} commits pushed")
    lines = [_line(commit) for commit in commits[-_COMMITS_SHOWN:]]
    if lines and total > len(lines):
        lines.append(f"… and {total - len(lines)} earlier")
    name = ref.removeprefix("refs/tags/" if is_tag else "refs/heads/")
    subject = Subject("{ref}", "url", fields, excerpt="message")  # Only GitLab sends one, as of a tag.
    return Event(dot, headline, subject).card({**payload, "ref": name, "url": url}, lines)


def is_zero_hash(commit: Any) -> bool:
    """Return whether a commit's hash is all zeros, as before a new branch and after a deleted one."""
    return _NO_COMMIT.fullmatch(string_of(commit)) is not None


def _line(commit: Part) -> str:
    short = _SHORT_HASH.match(string_of(commit.get("id")))
    subject = string_of(commit.get("message")).strip().partition("\n")[0]
    return f"{linked(commit.get('url'), f'`{short[0]}`' if short else 'Commit')} {text(subject)}"
