"""Writes the made-up team as an export (docs/admin/import.md), because only an import can date messages in the past."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from datetime import date, datetime, time, timedelta
from pathlib import Path
from typing import Any

from demo import team
from demo.story import Earlier, Post, Room, Today

Line = dict[str, Any]


def write_export(folder: Path, now: datetime) -> Path:
    """Write the export and its files into `folder`, and return its path."""
    shutil.copytree(Path(__file__).with_name("files"), folder / "files")
    path = folder / "team.jsonl"
    path.write_text("".join(json.dumps(line) + "\n" for line in _lines(now)))
    return path


def _lines(now: datetime) -> Iterator[Line]:
    yield {"Export": 1, "Team": team.NAME, "Closed": True, "Groups": team.GROUPS}
    for user, person in team.PEOPLE.items():
        profile = {"DisplayName": person.name, "Title": person.title, "TimeZone": person.time_zone}
        yield {"Account": user, "Role": "admin" if user == team.YOU else "member", "Status": person.status, **profile}
    for room in team.ROOMS:
        members = [
            {"User": user, "Owner": room.kind == "private", "Starred": room.starred, "ByDefault": False}
            for user in room.members.split() or team.PEOPLE
        ]
        yield {"Room": room.name, "Kind": room.kind, "Topic": room.topic, "Members": members}
    for room in team.ROOMS:
        for id, post in enumerate(room.posts, 1):
            # The import looks for mentions only in messages without an ID.
            yield _message(room, post, now) | ({"ID": id} if post.replies else {})
            for reply in post.replies:
                yield _message(room, reply, now) | {"ReplyTo": id, "Thread": id, "ThreadOnly": True}


def _message(room: Room, post: Post, now: datetime) -> Line:
    line: Line = {"RoomName": room.name, "User": post.user, "Message": post.text, "Pinned": post.pinned}
    line["PostedAt"] = _time(post.when, now).isoformat()
    reactions = dict(post.reactions)
    if post.user not in team.PEOPLE:
        line["Hook"] = {}
    if post.task:
        line["Task"] = {"State": post.task.state, "Assignee": post.task.assignee, "By": post.user}
    if post.file:
        line["Files"] = [{"Path": f"files/{post.file[0]}", "Alt": post.file[1]}]
    if post.votes:
        options = {f"{number}\ufe0f\u20e3": text for number, text in enumerate(post.votes, 1)}
        listed = [{"Emoji": emoji, "Text": text} for emoji, text in options.items()]
        line["Poll"] = {"Question": post.text, "Options": listed, "Multiple": False}
        line["Message"] = "\n".join([f"Poll: {post.text}", *map(" ".join, options.items())])
        reactions |= {emoji: post.votes[text] for emoji, text in options.items()}
    line["Reactions"] = [{"Emoji": emoji, "Users": users.split()} for emoji, users in reactions.items()]
    return line


def _time(when: Earlier | Today, now: datetime) -> datetime:
    if isinstance(when, Today):
        return now - timedelta(minutes=when.minutes_ago)
    day = _working_days_before(now.date())[when.days - 1]
    return datetime.combine(day, time.fromisoformat(when.clock), now.tzinfo)


def _working_days_before(today: date) -> list[date]:
    days = (today - timedelta(days=back) for back in range(1, 15))
    return [day for day in days if day.weekday() < 5]
