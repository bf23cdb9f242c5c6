"""Puts names and IDs into the path of a request, so that none of them can lead to another path."""

from __future__ import annotations

from urllib.parse import quote


def segment(name: str) -> str:
    """A name as one part of a path. Raises ValueError."""
    if not name:
        raise ValueError("the name of a room or user must not be empty")
    # httpx2 would resolve `.` and `..`, and request another path.
    return quote(name, safe="") if name.strip(".") else name.replace(".", "%2E")


def room_path(name: str) -> str:
    return f"/rooms/{segment(name)}"


def message_path(room: str, message_id: int) -> str:
    return f"{room_path(room)}/messages/{int(message_id)}"


def user_path(user: str) -> str:
    return f"/users/{segment(user)}"
