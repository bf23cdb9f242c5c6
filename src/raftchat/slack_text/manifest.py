"""Reads what a bot offers from the manifest of a Slack app. Scopes, events and URLs mean nothing here."""

from __future__ import annotations

from typing import Any

import msgspec
from msgspec import Struct, field

from raftchat.chat.bots.command_names import checked_commands
from raftchat.chat.bots.options import Options
from raftchat.chat.errors import Refused


class _Command(Struct):
    command: str


class _Shortcut(Struct):
    name: str
    callback_id: str
    type: str = "global"


class _Home(Struct):
    home_tab_enabled: bool = False


class _Features(Struct):
    slash_commands: list[_Command] = field(default_factory=list)
    shortcuts: list[_Shortcut] = field(default_factory=list)
    app_home: _Home = field(default_factory=_Home)
    assistant_view: Any = None
    agent_view: Any = None


class _Manifest(Struct):
    display_information: dict[str, Any]
    features: _Features = field(default_factory=_Features)


def read_manifest(manifest: Any) -> tuple[list[str], Options]:
    """Its slash commands, and `home`, `assistant` and `shortcuts`. Raises Refused."""
    try:
        features = msgspec.convert(manifest, _Manifest).features
        offers = {
            "Home": features.app_home.home_tab_enabled,
            "Assistant": features.assistant_view is not None or features.agent_view is not None,
            "Shortcuts": [
                {"Label": each.name, "Name": each.callback_id, "OnMessage": each.type == "message"}
                for each in features.shortcuts
            ],
        }
        options = msgspec.convert(offers, Options)
    except msgspec.ValidationError as error:
        raise Refused("manifest_invalid", f"This is not the manifest of a Slack app: {error}") from None
    return list(checked_commands([each.command for each in features.slash_commands])), options
