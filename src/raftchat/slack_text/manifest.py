"""Reads what a bot offers from the manifest of a Slack app. Scopes mean nothing here."""

from __future__ import annotations

from typing import Any, NamedTuple

import msgspec
from msgspec import Struct, field

from raftchat.chat.bots.command_names import checked_commands
from raftchat.chat.bots.options import Options
from raftchat.chat.bots.subscriptions import EVENT_NAMES, EventName, known_names
from raftchat.chat.errors import Refused

ListedUrls = tuple[str, str, dict[str, str]]
"""For events, for interactivity, and by slash command. They are not checked."""
_NAMED_MAX, _NAME_MAX = 20, 60
"""Unknown events that a warning names, and the characters of each."""


class Manifest(NamedTuple):
    commands: list[str]
    options: Options
    """`home`, `assistant`, `shortcuts` and `subscriptions`."""
    urls: ListedUrls | None
    is_for_socket_mode: bool
    warning: str
    """Names listed events that this chat never sends, or says that their list is malformed."""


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


def read_manifest(manifest: Any) -> Manifest:
    """Return what a Slack app's manifest sets here. Raises Refused."""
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
    commands = list(checked_commands([each.command for each in features.slash_commands]))
    options.subscriptions, warning = _subscriptions(_member(parsed.settings, "event_subscriptions"))
    # An app keeps the URLs that Socket Mode has put out of use.
    is_for_socket_mode = bool(_member(parsed.settings, "socket_mode_enabled"))
    return Manifest(commands, options, None if is_for_socket_mode else _urls(parsed), is_for_socket_mode, warning)


def _subscriptions(settings: Any) -> tuple[tuple[EventName, ...] | None, str]:
    """Return the listed events that exist here, or None if there is no list, and a warning about the others.

    Slack sends `user_events` to the same program. A malformed list is not refused, since releases take it.
    """
    lists = [found for name in ("bot_events", "user_events") if (found := _member(settings, name)) is not None]
    try:
        names = [name for each in msgspec.convert(lists, list[list[str]]) for name in each]
    except msgspec.ValidationError:
        return None, "The manifest's subscriptions were not set, because they are not a list of names."
    unknown = [name[:_NAME_MAX] for name in dict.fromkeys(names) if name not in EVENT_NAMES]
    named = ", ".join(unknown[:_NAMED_MAX]) + " and more" * (len(unknown) > _NAMED_MAX)
    return known_names(names) if lists else None, named and f"This chat never sends these events: {named}."


def _urls(manifest: _Manifest) -> ListedUrls | None:
    """Return the request URLs that Slack would call. A manifest can list one whose feature is turned off."""
    events, clicks = (_member(manifest.settings, name) for name in ("event_subscriptions", "interactivity"))
    urls = (
        str(_member(events, "request_url") or ""),
        "" if _member(clicks, "is_enabled") is False else str(_member(clicks, "request_url") or ""),
        {each.command: str(each.url) for each in manifest.features.slash_commands if each.url},
    )
    return urls if any(urls) else None


def _member(value: Any, name: str) -> Any:
    return value.get(name) if isinstance(value, dict) else None
