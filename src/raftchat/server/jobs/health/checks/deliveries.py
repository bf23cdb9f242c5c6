"""Checks that pushes, mails, outgoing hooks and requests to bots arrive, and that a restore has left nothing off."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from heapq import nlargest

from raftchat.chat.accounts.grant_kinds import MAIL_SERVER_ID, GrantKind
from raftchat.chat.addresses import target_of
from raftchat.chat.attention.push import Device
from raftchat.chat.mail.commands import Result
from raftchat.server.jobs.health.facts import DAY_MS, Facts, Finding, listed
from raftchat.server.jobs.mail.schedule import is_due, is_server_down, last_refused, seems_blocked

_RECENT_DEVICES = 10
_DEFERRAL_RETRIES = 30
"""Deferrals are a problem once they have lasted for so many of the first pause."""
_PUSH_AGE_MAX_MS = 2 * DAY_MS
"""An older attempt no longer counts. The next message for that device may never come."""
_DELIVERY_AGE_MAX_MS = 600_000
"""A hook repeats a delivery at least twice as often. So the message of an older one was deleted."""


def _pushes(facts: Facts) -> Iterator[Finding]:
    """Report push services at which most of the latest attempts failed. A few phones always fail."""
    push = facts.state.push
    by_origin: dict[str, list[Device]] = defaultdict(list)
    for device in push.devices.values() if push.is_on else ():
        if device.tried_ms > facts.now_ms - _PUSH_AGE_MAX_MS and push.is_live(facts.state, device, facts.now_ms):
            by_origin[target_of(device.url).origin].append(device)
    failing = []
    for origin, devices in sorted(by_origin.items()):
        recent = nlargest(_RECENT_DEVICES, devices, key=lambda device: device.tried_ms)
        if recent[0].error and 2 * sum(bool(device.error) for device in recent) > len(recent):
            failing.append(f"{origin}: “{recent[0].error.rstrip('.')}”")
    if failing:
        yield Finding(
            "pushes_failing",
            0,
            f"Pushes fail: {listed(failing)}",
            "Check that all nodes can reach that address, through `--outgoing-proxy` if need be. "
            "Team settings › Mail and pushes shows each service. This ends with the next push that arrives.",
        )


def _mail(facts: Facts) -> Iterator[Finding]:
    """Report a server that takes no mail or refuses some. Greylisting and bad addresses are no fault of it."""
    if not facts.state.mail_settings.is_on:
        return
    if not is_server_down(facts.state) and (refused := last_refused(facts.state)):
        what = "Mail" if seems_blocked(facts.state) else "Some mail"
        yield Finding(
            "mail_failing",
            0,
            f"{what} is not sent. {refused.error.rstrip('.')}.",
            "Ask the server's operator whether the sender is blocked, over its quota, or may not send to that domain. "
            "Refused mails are kept for three days. Once `raft-chat mail test` passes, they are tried again at once.",
        )
    elif why := _why_mail_fails(facts):
        yield Finding(
            "mail_failing",
            0,
            f"Mail is not sent. {why.rstrip('.')}.",
            "Check the server under Team settings › Mail and pushes, or with `raft-chat mail status`. Every voting "
            "node must reach it. This ends with the next mail that it takes, such as that of `raft-chat mail test`.",
        )


def _suspended_mail(facts: Facts) -> Iterator[Finding]:
    state = facts.state
    if state.mail_settings.is_suspended(state):
        owner = state.accounts.by_id.get(state.suspensions.owners[GrantKind.MAIL_SERVER, MAIL_SERVER_ID])
        yield Finding(
            "mail_suspended",
            0,
            f"Mail is suspended, because {owner.name if owner else 'a deleted account'} set it up, and has since left"
            " or had their password reset.",
            "Check the server and the address of links under Team settings › Mail and pushes, or with "
            "`raft-chat mail status`. If both are yours, run "
            f"`raft-chat user confirm {GrantKind.MAIL_SERVER}-{MAIL_SERVER_ID}`, and what waits is sent. If not, "
            "correct them before you turn mail on, or run `raft-chat mail remove`.",
        )


def _why_mail_fails(facts: Facts) -> str:
    queue, trouble = facts.state.mail_queue, facts.state.mail_queue.trouble
    long_ms = _DEFERRAL_RETRIES * facts.config.mail_retry_ms
    if trouble is not None and trouble.tried_ms > facts.now_ms - _PUSH_AGE_MAX_MS:
        is_lasting = bool(queue.mails) and trouble.tried_ms - trouble.since_ms >= long_ms
        if trouble.result is not Result.DEFERRED or is_lasting:
            return trouble.error
    if max(queue.sent_ms, trouble.tried_ms if trouble else 0) < facts.now_ms - long_ms:
        old = (mail for mail in queue.mails.values() if mail.queued_ms < facts.now_ms - long_ms)
        if any(is_due(facts.state, facts.config, mail, facts.now_ms) for mail in old):
            return "Mails are due, but the leader makes no attempt"
    return ""


def _hooks(facts: Facts) -> Iterator[Finding]:
    failing = [
        f"hook {hook.id} of room {hook.room}: {last.error}"
        for hook in facts.hooks
        for last in hook.deliveries[-1:]
        if last.error and (hook.stopped or last.time_ms > facts.now_ms - _DELIVERY_AGE_MAX_MS)
    ]
    if failing:
        yield Finding(
            "hooks_failing",
            0,
            f"Outgoing hooks fail: {listed(failing)}",
            "Repair the receiver, then run `raft-chat hook retry ROOM ID`. Or run `raft-chat hook remove ROOM ID`.",
        )


def _bots(facts: Facts) -> Iterator[Finding]:
    if failing := [f"{name}: {why}" for name, why in sorted(facts.failing_bots.items())]:
        yield Finding(
            "bots_failing",
            0,
            f"Requests to bots fail: {listed(failing)}",
            "Repair the program; `raft-chat bot status NAME` shows more. This ends with the next request that it takes "
            "at that URL. Or run `raft-chat bot disable NAME`.",
        )


def _still_off(facts: Facts) -> Iterator[tuple[str, str]]:
    """Yield each thing that a restore has turned off, with the step that turns it on."""
    state, hooks, features = facts.state, facts.state.hooks, facts.state.dismissals.features_off
    if "hooks" in features and (hooks.by_id or state.bot_endpoints) and hooks.epoch != facts.status.epoch:
        yield "hooks", "run `raft-chat hook outgoing --on`, which also starts incoming hooks"
    if "pushes" in features:
        yield "pushes", "turn pushes on under Team settings › Mail and pushes"
    if "mail" in features:
        yield "mail", "run `raft-chat mail set --on`, which asks for the mail server's password"
    if "link previews" in features:
        yield "link previews", "run `raft-chat previews --on`"
    accounts = (state.accounts.by_id[bot] for bot in sorted(state.dismissals.bots_off))
    if bots := [account.name for account in accounts if not account.disabled]:
        yield f"bots ({listed(bots).rstrip('.')})", "give each bot the tokens from `raft-chat bot new-tokens NAME`"


def _restore(facts: Facts) -> Iterator[Finding]:
    """Report the features and bots that a restore has turned off, and about which nobody has decided yet."""
    if steps := dict(_still_off(facts)):
        yield Finding(
            "off_since_restore",
            0,
            f"The restore from a backup turned these off, and they wait for your decision: {', '.join(steps)}.",
            f"If this is the real chat and no drill: {'; '.join(steps.values())}. If they shall stay off, run "
            "`raft-chat dismiss off_since_restore`.",
        )


def _takeover(facts: Facts) -> Iterator[Finding]:
    """Report which removals are paused since a takeover, a restore or an import."""
    steps = {}
    if facts.state.policies.are_paused:
        steps["retention"] = "check that the retention policies keep what you need, the rooms' first"
    if rooms := len(facts.state.trash.paused()):
        steps[f"the trash ({rooms} room{'s' * (rooms > 1)})"] = (
            "bring back the rooms that you want to keep, with `raft-chat room restore NAME`"
        )
    if facts.state.audit_limit.is_paused:
        steps["the audit log's limit"] = "check that limit with `raft-chat audit-limit`"
    if steps:
        yield Finding(
            "paused_since_recover",
            0,
            f"Since a recovery, restore or import, nothing is removed by {' or '.join(steps)} until you decide.",
            f"First {', and '.join(steps.values())}. Then run `raft-chat dismiss paused_since_recover`.",
        )


OF_MEMBER = ()
OF_CLUSTER = (_pushes, _mail, _suspended_mail, _hooks, _bots, _restore, _takeover)
