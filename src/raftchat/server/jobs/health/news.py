"""Tells the administrators once what an upgrade or the setup has changed for their team (`chat/due_notices.py`).

Each function in `_CHANGES` returns a paragraph if its change concerns this team, and else an empty text.
"""

from __future__ import annotations

from collections.abc import Iterable

from raftchat.chat.conversation.escaping import as_text
from raftchat.chat.due_notices import Told, Topic
from raftchat.chat.state import ChatState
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


def _new_rooms(services: Services, words: Markdown) -> str:
    return words.t(
        "A post no longer creates a room. If a script posts to new rooms, create them first, such as with {command}.",
        command="`raft-chat room create`",
    ) * (services.auth == "required")


def _incoming_hooks(services: Services, words: Markdown) -> str:
    return words.t(
        "Incoming hooks now refuse messages for a person or a private room, and replies to missing messages, instead of"
        " posting them in their own room. A hook's log shows each refusal."
    ) * any(not hook.url for hook in services.replica.state.hooks.by_id.values())


def _invites(services: Services, words: Markdown) -> str:
    state = services.replica.state
    return words.t(
        "Unlimited invites for external people or private rooms now work once, so those that were used have ended. So"
        " have invites by which a disabled or deleted account came."
    ) * any(invite.used for invite in state.team.invites.values())


def _newcomers(services: Services, words: Markdown) -> str:
    config = services.config
    has_rule = config.oidc_allowed_groups or config.oidc_allowed_domains or config.oidc_allow_everybody
    return words.t(
        "Single sign-on now gives a newcomer an account only with an invite. To admit everybody whom your provider"
        " knows, start the servers with {option}.",
        option="`--oidc-allow-everybody`",
    ) * bool(config.oidc_issuer and not has_rule)


def _leavers(services: Services, words: Markdown) -> str:
    return words.t(
        "The API tokens of people who have only single sign-on now pause a week after your provider last confirmed"
        " them. People who have left the allowed groups are disabled."
    ) * bool(services.config.oidc_issuer)


def _earlier_resets(services: Services, words: Markdown) -> str:
    return words.t(
        "A password reset now suspends the account's mail address, passkeys and hooks. Earlier resets did not, so if an"
        " account was ever stolen, check it with {command}.",
        command="`raft-chat user grants`",
    ) * _has_reset_account(services.replica.state)


def _has_reset_account(state: ChatState) -> bool:
    """Whether a password was ever replaced. The state does not tell by whom."""
    return any(each.password_hash and each.password_id != each.id for each in state.accounts.by_id.values())


_CHANGES = (_new_rooms, _incoming_hooks, _invites, _newcomers, _leavers, _earlier_resets)
"""What an upgrade to feature level 7 may change, besides closing the team."""
