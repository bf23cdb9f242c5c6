"""Checks the previews of links in raft-chat's own export, and writes their settings."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

import msgspec

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.addresses import allow_list
from raftchat.chat.links.preview import Preview, pictures_of, without_picture
from raftchat.chat.links.state import SetLinkPreviews
from raftchat.import_export.model import Lose
from raftchat.import_export.new_log import NewLog


class _Settings(msgspec.Struct, rename="pascal"):
    on: bool
    allowed: list[str]


def add_preview_settings(log: NewLog, given: Iterable[Any], lose: Lose) -> None:
    """Write the first export's list of internal sites. Previews stay off: the new nodes may be in another network."""
    if (first := next(filter(None, given), None)) is None:
        return
    try:
        settings = msgspec.convert(first, _Settings)
        command = SetLinkPreviews(LOCAL_ADMIN, "0" * 64, on=False, allowed=allow_list(settings.allowed)).command()
        log.append(command, "settings of link previews")
    except ValueError as error:
        lose("settings of link previews: invalid", str(error))
        return
    if settings.on:
        lose("fetching of link previews: turned off", "turn it on with `raft-chat previews --on`")


def checked_preview(given: Any, store: Callable[[dict[str, Any]], dict[str, Any] | None]) -> dict[str, Any]:
    """Return an exported preview as a message stores it. Raises ValueError if it is malformed.

    `store` copies its picture, and returns None if the export lacks that file.
    """
    preview = without_picture(msgspec.convert(given, dict[str, Any]))
    for picture in pictures_of(given):
        # Without a path, retention has removed the picture.
        if "Path" in picture and (
            file := store({"Name": "preview", "Hash": picture["Hash"], "Path": str(picture["Path"])})
        ):
            preview["Picture"] = {name: (picture | file).get(name) for name in ("Hash", "Size", "Width", "Height")}
    checked: dict[str, Any] = msgspec.to_builtins(msgspec.convert(preview, Preview))
    return checked
