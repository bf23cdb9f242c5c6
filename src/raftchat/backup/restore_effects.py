"""Describes what the event `Restored` ends or turns off, what is in the trash, and how each thing comes back."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.rooms.trash import KEPT_MS, NO_END_MS, message_count
from raftchat.chat.state import ChatState


def ended_by_restore(state: ChatState) -> Iterator[str]:
    """Lines for the user. `state` is that of the copy, before the event. What had expired by then is not counted."""
    now_ms = state.applied_time_ms
    sessions = Counter(
        "bot" if session.account.is_bot else "assistant" if state.assistants.of(session) else session.kind
        for session in state.accounts.sessions.values()
        if session.expires_ms > now_ms
    )
    invites = sum(not invite.refusal(state.accounts, now_ms) for invite in state.team.invites.values())
    links = sum(link.expires_ms > now_ms for link in state.reset_links.links.values())
    joins = sum(not state.join_tokens.refusal(state, digest, "", now_ms) for digest in state.join_tokens.tokens)
    for what, count, remedy in (
        ("logins", sessions[SessionKind.LOGIN], "people log in again"),
        ("API tokens", sessions[SessionKind.API], "replace them with `raft-chat token create`"),
        ("assistants' logins", sessions["assistant"], "people connect them again"),
        ("bots' tokens", sessions["bot"], "replace them with `raft-chat bot new-tokens`"),
        ("invites", invites, "replace them with `raft-chat invite create`"),
        ("reset links", links, "replace them under Team settings › Users"),
        ("join tokens", joins, "replace them with `raft-chat member invite`"),
        ("push subscriptions", len(state.push.devices), "each returns at its device's next login"),
    ):
        if count:
            yield f"ended: {what} ({count}); {remedy}"
    if with_factor := sum(map(state.factors.is_on, state.factors.by_account)):
        yield (
            f"as in the copy: accounts with second factors ({with_factor}); those removed and recovery codes used since"
            " then work again"
        )
    if people := len(state.sign_on.identities):
        yield f"as in the copy: accounts with single sign-on ({people}); they need the --oidc-… options on each node"
    if state.hooks.by_id:
        yield f"turned off: hooks ({len(state.hooks.by_id)}); `raft-chat hook outgoing --on` also starts incoming ones"
    if bots := len(state.bot_endpoints):
        yield f"turned off: requests to bots ({bots}); after their new tokens, run `raft-chat hook outgoing --on`"
    if state.push.is_on and state.push.key:
        yield "turned off: pushes; turn them on in the web client, under Team settings › Mail and pushes"
    if state.mail_settings.is_on:
        yield "turned off: mail; turn it on with `raft-chat mail set --on`, which asks for the mail server's password"
    if (calls := state.built_in_calls.settings).relays:
        effect = "no call can begin" if calls.is_relay_only else "no call is relayed"
        yield f"missing: the secret of the TURN servers, so {effect}; run `{calls.secret_command}`"
    if state.link_previews.is_on:
        yield "turned off: link previews; turn them on with `raft-chat previews --on`"
    if state.domain:
        yield "paused: orders of certificates; resume them with `raft-chat certificate order`"


def paused_removals(state: ChatState) -> list[str]:
    """Name what would remove data from the restored `state`, and waits for an administrator."""
    paused = {
        "retention": state.policies.are_paused,
        "the trash": state.trash.paused(),
        "the audit log's limit": state.audit_limit.is_paused,
    }
    return [name for name, is_paused in paused.items() if is_paused]


def paused_notice(state: ChatState) -> Iterator[str]:
    if paused := paused_removals(state):
        yield f"paused: removals by {' and '.join(paused)}; resume them with `raft-chat dismiss paused_since_recover`"


def kept_in_trash(state: ChatState) -> Iterator[str]:
    """Yield lines that tell the user which rooms the restored `state` has in its trash, and for how long."""
    for key, trashed in state.trash.rooms.items():
        messages, days = message_count(state, key), KEPT_MS // 86_400_000
        has_no_end = trashed.expires_ms == NO_END_MS
        until = "until you decide" if has_no_end else f"until {days} days after the new cluster starts"
        yield f"in the trash: {key.decode()} ({messages} messages), kept {until}"
    if state.trash:
        yield "bring a room back from the trash with `raft-chat room restore NAME`"
