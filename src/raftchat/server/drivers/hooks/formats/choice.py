"""Tells which format a request to an incoming hook has, if it has nothing to show in Slack's."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple

from raftchat.server.drivers.hooks.formats import alertmanager, discord, github, gitlab
from raftchat.server.drivers.hooks.formats.cards import Rendered
from raftchat.slack_text.mrkdwn import Part


class Format(NamedTuple):
    name: str
    matches: Callable[[Mapping[str, str], Part], bool]
    """Takes the request's headers and its payload, as `render` does."""
    render: Callable[[Mapping[str, str], Part], Rendered]


DISCORD = Format("Discord", discord.matches, discord.render)
FORMATS = {
    # First, because Gitea sends GitHub's headers also with Discord's format.
    "discord": DISCORD,
    "github": Format("GitHub", github.matches, github.render),
    "gitlab": Format("GitLab", gitlab.matches, gitlab.render),
    "alertmanager": Format("Alertmanager", alertmanager.matches, alertmanager.render),
}
"""By the word that a sender may append to the hook's URL."""
_DELIVERY_HEADERS = ("x-github-delivery", "x-gitlab-event-uuid")
_FORKS = {"x-forgejo-event": "Forgejo", "x-gitea-event": "Gitea"}


def format_of(headers: Mapping[str, str], payload: Part) -> Format | None:
    return next((each for each in FORMATS.values() if each.matches(headers, payload)), None)


def sender_of(headers: Mapping[str, str], format: Format) -> str:
    """Return the sending program's name, which is a card's author if its hook has no label."""
    return next((name for header, name in _FORKS.items() if header in headers), format.name)


def delivery_of(headers: Mapping[str, str]) -> str:
    """The ID that a forge sends again with a redelivery. Empty if there is none."""
    return next((headers[name] for name in _DELIVERY_HEADERS if name in headers), "")
