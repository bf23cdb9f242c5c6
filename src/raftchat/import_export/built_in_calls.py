"""Imports the settings of built-in calls, and validates calls' messages. An export lacks the TURN secret."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Annotated, Any

import msgspec

from raftchat.chat.team.built_in_calls import (
    LISTED_MAX,
    SERVERS_MAX,
    CallSettings,
    CallSummary,
    SetBuiltInCalls,
    is_login_part,
    is_server_url,
)
from raftchat.import_export.model import Lose
from raftchat.import_export.new_log import NewLog

_SECONDS_MAX = 2**32


class _Settings(msgspec.Struct, rename="pascal"):
    on: bool = False
    servers: Annotated[tuple[str, ...], msgspec.Meta(max_length=SERVERS_MAX)] = ()
    relay_only: bool = False
    username: str = ""

    @property
    def has_relay(self) -> bool:
        return bool(CallSettings(servers=self.servers).relays)

    def __post_init__(self) -> None:
        if not all(map(is_server_url, self.servers)):
            raise ValueError("an item of Servers is not the URL of a STUN or TURN server")
        if self.relay_only and not self.has_relay:
            raise ValueError("RelayOnly needs a TURN server")
        if self.username and not is_login_part(self.username):
            raise ValueError("Username is not up to 256 ASCII characters")


def add_call_settings(log: NewLog, given: Iterable[Any], lose: Lose) -> None:
    """Write the settings. Calls reveal IP addresses, so the strictest of several exports wins."""
    try:
        found = [msgspec.convert(each or {}, _Settings) for each in given]
    except ValueError as error:
        lose("settings of built-in calls: invalid, so set them again with `raft-chat calls set`", str(error))
        return
    if all(each == _Settings() for each in found):
        return
    chosen = max(found, key=lambda each: (each.relay_only, bool(each.servers)))
    is_on = all(each.on for each in found)
    # Without a key: the leader makes one that whoever has the export cannot work out.
    change = SetBuiltInCalls(
        is_on=is_on, servers=chosen.servers, is_relay_only=chosen.relay_only, username=chosen.username or None
    )
    log.append(change.command(), "settings of built-in calls")
    if not is_on and any(each.on for each in found):
        lose("setting: off, because not all exports have it on", "built-in calls")
    for url in dict.fromkeys(url for each in found for url in each.servers if url not in chosen.servers):
        lose("STUN or TURN server of a further team", url)
    if chosen.has_relay:
        until = "no call can begin" if chosen.relay_only else "no call is relayed"
        lose(
            "TURN servers: give their secret again",
            f"{until} until `{change.applied_to(CallSettings()).secret_command}`",
        )


def checked_summary(given: Any, name_of: Callable[[str], str | None]) -> CallSummary:
    """Return a message's `BuiltInCall`, ended if it was open. Raises ValueError if it is malformed.

    `name_of` returns a person's name in the new chat, or None to leave the person out.
    """
    summary = msgspec.convert(given, CallSummary)
    if (summary.seconds or 0) >= _SECONDS_MAX:
        raise ValueError("Seconds is too high")

    def renamed(names: list[str] | None) -> list[str] | None:
        return None if names is None else list(dict.fromkeys(filter(None, map(name_of, names))))[:LISTED_MAX]

    state = "ended" if summary.state == "open" else summary.state
    return CallSummary(state, renamed(summary.people), summary.seconds, renamed(summary.declined))
