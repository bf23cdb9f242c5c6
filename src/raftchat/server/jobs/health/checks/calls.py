"""Checks that built-in calls can use their TURN servers."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.server.jobs.health.facts import Facts, Finding


def _secret(facts: Facts) -> Iterator[Finding]:
    settings = facts.state.built_in_calls.settings
    if settings.is_on and settings.relays and not facts.has_turn_secret:
        effect = "so no call can begin, because calls are limited to a relay"
        if not settings.is_relay_only:
            effect = "so people without a direct connection cannot call each other"
        secret = "the password" if settings.username else "coturn's `static-auth-secret`"
        yield Finding(
            "calls_lack_relay",
            0,
            f"The secret of the TURN servers is missing, {effect}. Backups and exports do not have it.",
            f"Give {secret} again under Team settings › Features, or with "
            f"`{settings.secret_command}`. To do without the servers, run "
            "`raft-chat calls set --no-servers --no-relay-only`.",
        )


OF_MEMBER = ()
OF_CLUSTER = (_secret,)
