"""Print new messages of some or all rooms, like `tail -f`. With --state, it
resumes where it stopped.

python follow.py --url http://127.0.0.1:12380 --url http://127.0.0.1:22380 \\
    --state ./position.json general ops

It includes the account's private rooms. On a terminal, headers are bold, so
message text cannot imitate them.
"""

from __future__ import annotations

import argparse
import os
import sys
from datetime import datetime
from pathlib import Path

from common import connected, options, run, visible
from raftchat.client import Access, Arrival, Deleted, Edited, Event, Reset


def tell(head: str, text: str = "") -> None:
    """Print untrusted `text`. Further lines are marked and control codes escaped, so it cannot fake a message."""
    head = visible(head)
    if sys.stdout.isatty() and os.environ.get("TERM", "dumb") != "dumb":
        head = f"\x1b[1m{head}\x1b[0m"
    print(head + "\n    | ".join(map(visible, text.replace("\r\n", "\n").split("\n"))), flush=True)


def at(time: datetime) -> str:
    return time.astimezone().isoformat(" ", "seconds")


def show(event: Event) -> None:
    match event:
        case Arrival(room, message):
            parts = message.text, *(f"[{file.name}]" for file in message.files)
            tell(f"{at(message.posted_at)} [{room}] {message.user}: ", " ".join(filter(None, parts)))
        case Edited(room, message):
            tell(f"--- [{room}] {message.user} has edited what was said at {at(message.posted_at)}: ", message.text)
        case Deleted(room, number):
            tell(f"--- [{room}] message {number} is deleted")
        case Access(room, private=True, role=None):
            tell(f"--- [{room}] is private now, and not for this account")
        case Reset(reason=reason):
            tell(f"--- the history has a gap here: {reason}")


async def follow(given: argparse.Namespace) -> None:
    async with connected(given) as chat, chat.stream(given.rooms, position_file=given.state) as stream:
        async for event in stream:
            show(event)


def main() -> None:
    parser = options(__doc__)
    parser.add_argument("--state", type=Path, help="file that keeps the position")
    parser.add_argument("rooms", nargs="*")
    run(follow(parser.parse_args()), interrupted=0)


if __name__ == "__main__":
    main()
