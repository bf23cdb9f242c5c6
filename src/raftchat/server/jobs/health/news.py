"""Tells the administrators once what an upgrade or the setup has changed for their team (`chat/due_notices.py`).

Each function in `_CHANGES` returns a paragraph if its change concerns this team, and else an empty text.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from raftchat.chat.conversation.escaping import as_text
from raftchat.chat.due_notices import Told, Topic
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import Markdown
from raftchat.server.jobs.health import notices, templates

_NAMES_MAX = 20


async def deliver_due(services: Services) -> None:
    """Send one notice about all topics that are due. Raises Problem."""
    if topics := sorted(services.replica.state.due_notices.topics):
        if _text(services, templates.STORED):
            await notices.deliver_each(services, lambda words: _text(services, words), "+".join(topics))
        await commit_change(services, Told(topics).command())


def _text(services: Services, words: Markdown) -> str:
    is_upgrade = Topic.UPGRADE in services.replica.state.due_notices.topics
    changes = [change(services, words) for change in (_team_closed, *(_CHANGES if is_upgrade else ()))]
    heading = words.t("<b>Upgraded to version {version}.</b> This has changed for your team:", version="0.7")
    paragraphs = [heading * any(changes), *changes, _uninvited_kept(services, words), _uninvited(services, words)]
    return "\n\n".join(filter(None, paragraphs))


def _listed(names: Iterable[str]) -> str:
    whole = sorted(set(names))
    return ", ".join([*map(as_text, whole[:_NAMES_MAX]), *["…"] * (len(whole) > _NAMES_MAX)])


def _team_closed(services: Services, words: Markdown) -> str:
    state = services.replica.state
    if Topic.TEAM_CLOSED not in state.due_notices.topics or not state.team.closed:
        return ""
    return words.t(
        "The team is closed now: people without an account can no longer read, post or register. Existing accounts"
        " stay, so check under Team settings › Users that you know them all. To let guests in again, open the team"
        " under Team settings › Team, or run {command}.",
        command="`raft-chat team open`",
    )


def _uninvited_kept(services: Services, words: Markdown) -> str:
    if Topic.UNINVITED_KEPT not in services.replica.state.due_notices.topics:
        return ""
    return words.t(
        "Anybody could register before the setup. Check under Team settings › Users that you know everybody."
    )


def _uninvited(services: Services, words: Markdown) -> str:
    state = services.replica.state
    accounts = map(state.accounts.by_id.get, state.due_notices.topics.get(Topic.UNINVITED_DISABLED, ()))
    names = _listed(each.name for each in accounts if each is not None and each.disabled)
    return names and words.t(
        "These accounts registered before the setup, without an invite, so they are disabled: {names}. Enable"
        " those that belong to the team under Team settings › Users.",
        names=names,
    )


_CHANGES: tuple[Callable[[Services, Markdown], str], ...] = ()
"""What an upgrade to feature level 7 may change, besides closing the team."""
