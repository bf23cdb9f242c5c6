"""The part of `raft-chat user disable` that hands over an account's rooms, groups, hooks, reminders and tasks."""

from __future__ import annotations

from typing import Any

from raftchat.cli import api, output

_COUNTED = {"Hooks": "hook", "Reminders": "reminder", "Tasks": "open task"}


def hand_over(url: str, name: str, successor: str) -> None:
    """Hand the account's holdings to the successor, and print who got what. Raises RequestFailed."""
    answer = api.send(url, f"{api.user_path(name)}/handover", "POST", {"To": successor})
    holdings = api.require_object(url, answer, "Rooms", "Groups")
    for room in holdings["Rooms"]:
        heir = f"{room['To']} takes over" if "To" in room else "Nobody is in a position to take over"
        output.echo(f"{heir} {_in_room(room)}.")
    for group in holdings["Groups"]:
        output.echo(f"{successor} takes over the group {group}.")
    if not (holdings["Rooms"] or holdings["Groups"]):
        output.echo(f"{name} has nothing to hand over.")


def report_left_behind(url: str, name: str) -> None:
    """Print what a disabled account still holds. Print nothing if the request fails, as after disabling oneself."""
    try:
        holdings = api.require_object(url, api.ask(url, f"{api.user_path(name)}/holdings"), "Rooms", "Groups")
    except api.RequestFailed:
        return
    things = [*map(_in_room, holdings["Rooms"]), *(f"the group {group}" for group in holdings["Groups"])]
    for thing in things:
        output.echo(f"Nobody looks after {thing}.")
    if things:
        output.echo("To hand that over, run this again with --successor NAME.")


def _in_room(room: dict[str, Any]) -> str:
    counts = ", ".join(f"{room[key]} {noun}{'s' * (room[key] != 1)}" for key, noun in _COUNTED.items() if room[key])
    if not room["Owner"]:
        return f"{counts} in {room['RoomName']}"
    return f"the room {room['RoomName']}{f' with {counts}' if counts else ''}"
