"""Checks the domains that the chat had before its present `--domain`."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from raftchat.chat.cluster.domain_names import domain_of, former_domains
from raftchat.server.jobs.domain.former_users import users_of
from raftchat.server.jobs.domain.schedule import is_overdue, is_recalled, is_valid
from raftchat.server.jobs.health.facts import DAY_MS, Facts, Finding, format_time, listed

_QUIET_MS = 7 * DAY_MS
"""A former domain that no hook or program has used for this long is no problem: a team may keep it for old links."""


def _former_domains(facts: Facts) -> Iterator[Finding]:
    state, present = facts.state, facts.state.domain_names.present
    if not facts.config.domain or state.domain.is_paused:
        return
    # While a change is rolled through the nodes, the new domain has a certificate before it is the present one.
    coming = {each.options.domain.partition(" ")[0] for each in facts.status.reporting if each.options}
    domains = [each for each in former_domains(state.domain, present) if each not in coming]
    failing = {each: why for each in domains if (why := _failure(facts, each))}
    if failing:
        details = (f"The former domain {each} is failing. {why} {_usage(facts, each)}" for each, why in failing.items())
        remedy = (
            f"If you no longer need it, run {_drop(failing)}. Otherwise point its DNS records at the nodes, and run "
            "`raft-chat certificate order`."
        )
        yield Finding("former_domain_failing", 0, " ".join(details), remedy)
    if used := [each for each in domains if each not in failing and _is_in_use(facts, each)]:
        details = (f"The move away from {each} is not finished. {_usage(facts, each)}" for each in used)
        sign_on = f"Register `https://{present}/login/oidc/callback` at your sign-on provider. "
        remedy = (
            f"{sign_on * bool(facts.config.oidc_issuer)}Change the URLs of hooks and programs to {present}. Browsers "
            "are redirected, but people have to add their passkeys and turn on notifications again. "
            f"`raft-chat domain list` shows who is left. Then run {_drop(used)}."
        )
        yield Finding("former_domain", 0, " ".join(details), remedy)


def _failure(facts: Facts, domain: str) -> str:
    if why := dict(facts.state.domain_names.dns.lost).get(domain):
        return why
    for name, row in sorted(facts.state.domain.names.items()):
        if domain_of(facts.state.domain, name) == domain and (row.forced or is_recalled(row, facts.now_ms)):
            return f"The certificate of {name} has to be replaced, and is not yet. {row.error}".strip()
    row = facts.state.domain.names[domain]
    if (old := row.certificate) is None or not is_overdue(row, facts.now_ms):
        return ""
    ends = f"{'expires' if is_valid(old, facts.now_ms) else 'expired'} on {format_time(old.ends_ms)}"
    return f"Its certificate {ends}, and is not renewed. {row.error}".strip()


def _is_in_use(facts: Facts, domain: str) -> bool:
    seen_ms = [user.seen_ms for user in users_of(facts.state, domain) if user.kind != "browser"]
    return facts.now_ms < max([facts.state.domain_names.present_since_ms, *seen_ms]) + _QUIET_MS


def _usage(facts: Facts, domain: str) -> str:
    users = [
        f"{user.text}, last seen {format_time(user.seen_ms)}" if user.seen_ms else user.text
        for user in users_of(facts.state, domain)
    ]
    return f"It is used by {listed(users)}" if users else "Nobody has been seen to use it so far."


def _drop(domains: Iterable[str]) -> str:
    return " and ".join(f"`raft-chat domain drop {each}`" for each in domains)


OF_MEMBER = ()
OF_CLUSTER = (_former_domains,)
