"""Tells which format a request to an incoming hook has, if not Slack's."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple

from raftchat.server.drivers.hooks.formats import alertmanager, discord, github, gitlab, teams
from raftchat.server.drivers.hooks.formats.cards import Rendered, at, more
from raftchat.slack_text.markdown import joined
from raftchat.slack_text.mrkdwn import Part, string_of


class Format(NamedTuple):
    name: str
    matches: Callable[[Mapping[str, str], Part], bool]
    """Takes the request's headers and its payload, as `render` does."""
    render: Callable[[Mapping[str, str], Part], Rendered]
    is_certain: Callable[[Mapping[str, str], Part], bool] = lambda headers, payload: False
    """Whether a payload has this format even though Slack's would show a part of it."""
    is_message: bool = False
    """Whether its senders write messages. In an event, names such as `channel` and `username` are its own data."""


DISCORD = Format("Discord", discord.matches, discord.render, is_message=True)
FORMATS = {
    # First, because Gitea sends GitHub's headers also with these formats.
    "discord": DISCORD,
    "teams": Format("Teams", teams.matches, teams.render, teams.matches, is_message=True),
    "github": Format("GitHub", github.matches, github.render),
    "gitlab": Format("GitLab", gitlab.matches, gitlab.render, gitlab.is_certain),
    "alertmanager": Format("Alertmanager", alertmanager.matches, alertmanager.render, alertmanager.is_certain),
}
"""By the word that a sender may append to the hook's URL."""
_DELIVERY_HEADERS = ("x-github-delivery", "x-gitlab-event-uuid")
_FORKS = {"x-forgejo-event": "Forgejo", "x-gitea-event": "Gitea"}
_OF_OTHER_CHATS = ("embeds", "sections", "potentialAction", "cards", "cardsV2", "props.card")
"""Where messages for Discord, Teams, Google Chat and Mattermost have content."""


def format_of(headers: Mapping[str, str], payload: Part) -> Format | None:
    return next((each for each in FORMATS.values() if each.matches(headers, payload)), None)


def certain_format_of(headers: Mapping[str, str], payload: Part) -> Format | None:
    """Return the format that goes before Slack's for this payload, if there is one."""
    return next((each for each in FORMATS.values() if each.is_certain(headers, payload)), None)


def left_out_by_slack(payload: Part) -> str:
    """Return a note on the content that Slack's format does not show. Empty if there is none."""
    unread = ", ".join(path for path in _OF_OTHER_CHATS if at(payload, path))
    return joined((more(alertmanager.truncated_of(payload), "alert"), unread and f"(not shown: {unread})"))


def sender_of(headers: Mapping[str, str], format: Format) -> str:
    """Return the sending program's name, which is a card's author if its hook has no label."""
    return next((name for header, name in _FORKS.items() if header in headers), format.name)


def delivery_of(headers: Mapping[str, str], payload: Part) -> str:
    """The ID that a forge repeats in a redelivery, or in another report of the event. Empty if there is none."""
    if (run := github.finished_run(headers, payload)) and (ended_at := string_of(run.get("stopped"))):
        return ended_at  # It is only compared together with the card, which has the run's link.
    return next((headers[name] for name in _DELIVERY_HEADERS if name in headers), "")
