"""Reads what a bot offers from the manifest of a Slack app. Scopes and subscriptions mean nothing here."""

from __future__ import annotations

from typing import Any

import msgspec
from msgspec import Struct, field

from raftchat.chat.bots.command_names import checked_commands
from raftchat.chat.bots.options import Options
from raftchat.chat.errors import Refused

ListedUrls = tuple[str, str, dict[str, str]]
"""For events, for interactivity, and by slash command. They are not checked."""


class _Command(Struct):
    command: str
    url: Any = None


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
    settings: Any = None


def read_manifest(manifest: Any) -> tuple[list[str], Options, ListedUrls | None]:
    """Its slash commands; `home`, `assistant` and `shortcuts`; and its request URLs, if any. Raises Refused."""
    try:
        features = (parsed := msgspec.convert(manifest, _Manifest)).features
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
    return list(checked_commands([each.command for each in features.slash_commands])), options, _urls(parsed)


def _urls(manifest: _Manifest) -> ListedUrls | None:
    """The URLs that Slack would call. An app keeps those that Socket Mode or a switch has put out of use."""
    if _member(manifest.settings, "socket_mode_enabled"):
        return None
    events, clicks = (_member(manifest.settings, name) for name in ("event_subscriptions", "interactivity"))
    urls = (
        str(_member(events, "request_url") or ""),
        "" if _member(clicks, "is_enabled") is False else str(_member(clicks, "request_url") or ""),
        {each.command: str(each.url) for each in manifest.features.slash_commands if each.url},
    )
    return urls if any(urls) else None


def _member(value: Any, name: str) -> Any:
    return value.get(name) if isinstance(value, dict) else None
