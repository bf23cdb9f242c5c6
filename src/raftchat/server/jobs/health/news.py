"""Tells administrators once what an upgrade or the setup has changed for their team (`chat/cluster/due_notices.py`).

Each function in `_CHANGES` returns a paragraph if its change concerns this team, and else an empty text.
"""

from __future__ import annotations

from collections.abc import Iterable

from raftchat.chat.cluster.due_notices import Told, Topic
from raftchat.chat.conversation.escaping import as_text
from raftchat.chat.state import ChatState
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import Markdown
from raftchat.server.jobs.health import notices

_NAMES_MAX = 20


async def deliver_due(services: Services) -> None:
    """Send one notice about all topics that are due. Raises Problem."""
    if topics := sorted(services.replica.state.due_notices.topics):
        if _text(services, notices.IN_ENGLISH):
            await notices.deliver(services, lambda words: _text(services, words), "+".join(topics))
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
        "Until this team had an administrator, anybody could register an account. Check under Team settings › Users"
        " that you know all accounts."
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
        "Posting to a room that does not exist no longer creates that room. If one of your scripts posts to new"
        " rooms, create each room first, in the chat or with {command}.",
        command="`raft-chat room create NAME`",
    ) * (services.auth == "required")


def _expired_rooms(services: Services, words: Markdown) -> str:
    """The state has no trace of most such rooms, so a post cannot bring them back (`chat/rooms/expired_rooms.py`)."""
    policies = services.replica.state.policies
    return words.t(
        "If retention removed a room before the upgrade and a script still posts to it, create that room again."
    ) * (services.auth == "required" and bool(policies.cluster or policies.rooms))


def _namesakes(services: Services, words: Markdown) -> str:
    state = services.replica.state
    keys = (key for key in state.rooms if key not in state.access.rooms and key not in state.my_rooms.created)
    accounts = {name: state.accounts.resolve(name.removeprefix("@")) for name in map(bytes.decode, keys)}
    names = _listed(name for name, account in accounts.items() if account is not None and not account.is_bot)
    return names and words.t(
        "These public rooms have a person's name, so they may contain posts that were meant as direct messages:"
        " {names}. If you delete such a room, later posts to its name are refused.",
        names=names,
    )


def _incoming_hooks(services: Services, words: Markdown) -> str:
    return words.t(
        "Incoming webhooks now refuse a message that is addressed to a person or to another private room, or that"
        " replies to a message that does not exist. Until now, such a message appeared in the webhook's own room,"
        " where the wrong people could read it. Each webhook's log shows what it has refused."
    ) * any(not hook.url for hook in services.replica.state.hooks.by_id.values())


def _invites(services: Services, words: Markdown) -> str:
    state = services.replica.state
    return words.t(
        "Some of your invite links may have stopped working. A link for external people or private rooms now admits"
        " only one person, unless a number of uses was set for it. Any link also stops working once an account that"
        " joined with it is disabled or deleted. If somebody still needs to join, send them a new link."
    ) * any(invite.used for invite in state.team.invites.values())


def _newcomers(services: Services, words: Markdown) -> str:
    config = services.config
    has_rule = config.oidc_allowed_groups or config.oidc_allowed_domains or config.oidc_allow_everybody
    return words.t(
        "People who have no account yet now need an invite link to join by single sign-on. To let in everybody who"
        " can log in at your sign-on provider, start the servers with {option}.",
        option="`--oidc-allow-everybody`",
    ) * bool(config.oidc_issuer and not has_rule)


def _leavers(services: Services, words: Markdown) -> str:
    return words.t(
        "The chat now asks your single sign-on provider regularly whether each person still has access. If somebody"
        " has left the allowed groups, their account is disabled. If the provider does not confirm a person for a"
        " week, and that person has no password, their API tokens, assistants and outgoing webhooks are suspended"
        " until they log in again. A script that must keep running should therefore use a bot's token."
    ) * bool(services.config.oidc_issuer)


def _earlier_resets(services: Services, words: Markdown) -> str:
    return words.t(
        "Resetting a password now also suspends the account's e-mail address, passkeys and webhooks until their owner"
        " confirms them, because an intruder could have added them. Resets before this upgrade left all of these"
        " working. If an account was ever broken into, list what still gives access to it with {command}.",
        command="`raft-chat user grants NAME`",
    ) * _has_reset_account(services.replica.state)


def _has_reset_account(state: ChatState) -> bool:
    """Whether a password was ever replaced. The state does not tell by whom."""
    return any(each.password_hash and each.password_id != each.id for each in state.accounts.by_id.values())


_CHANGES = (_new_rooms, _expired_rooms, _namesakes, _incoming_hooks, _invites, _newcomers, _leavers, _earlier_resets)
"""What an upgrade to feature level 7 may change, besides closing the team."""
