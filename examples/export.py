"""Write every message of rooms, or of all rooms, as lines of JSON that
import_jsonl.py reads.

python export.py --url http://127.0.0.1:12380 general ops > history.jsonl

Lines have replies, mentions, reactions and pins as the API serves them.
"Room" has the Kind of a private or direct room, and in a room's first line also
its Topic, Members and settings. `raft-chat import jsonl` keeps these.
import_jsonl.py only posts: a room that it creates is public.

The export omits private rooms that the account is not in, deleted messages,
and earlier texts of edited ones.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Awaitable
from typing import Any

from common import connected, json_line, options, run
from raftchat.client import Client, Refused


async def describe(chat: Client, name: str) -> dict[str, Any]:
    """Empty for a public room without a topic. It does not use the room list, which some tokens may not read."""
    topic, members = await unless_missing(chat.topic(name)), await unless_missing(chat.members(name))
    about: dict[str, Any] = {"Topic": topic} if topic else {}
    if settings := await unless_missing(chat.room_settings(name)):
        chosen = {"Title": settings.title, "Archived": settings.archived, "Announcements": settings.announcements}
        chosen["TaskPerThread"] = settings.task_per_thread
        about |= {member: value for member, value in chosen.items() if value}
    if members:
        is_direct = name.startswith("dm-") and all(one.role != "owner" for one in members)
        about["Kind"] = "direct" if is_direct else "private"
        about["Members"] = [{"User": one.user, "Owner": one.role == "owner"} for one in members]
    return about


async def unless_missing(request: Awaitable[Any]) -> Any:
    """Return the request's result, or None if there is no such thing, such as the members of a public room."""
    try:
        return await request
    except Refused as refused:
        if refused.problem.status != 404:
            raise
        return None


async def export(given: argparse.Namespace) -> None:
    count = 0
    async with connected(given) as chat:
        names = given.rooms or [room.name async for room in chat.all_rooms()]
        for name in names:
            about = await describe(chat, name)
            async for message in chat.history(name):
                line = {"RoomName": name, **message.to_json()} | ({"Room": about} if about else {})
                sys.stdout.write(json_line(line) + "\n")
                # Every line has the kind, so that no part of the file passes for public.
                about = {"Kind": about["Kind"]} if "Kind" in about else {}
                count += 1
    sys.stdout.flush()
    left_out = "private rooms that this account is not in, deleted messages, earlier texts of edited ones"
    print(f"rooms: {len(names)}, messages: {count}; left out: {left_out}", file=sys.stderr)


def main() -> None:
    parser = options(__doc__)
    parser.add_argument("rooms", nargs="*")
    run(export(parser.parse_args()))


if __name__ == "__main__":
    main()
