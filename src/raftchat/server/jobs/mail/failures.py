"""Tells people in a direct message which of their mails were given up, and why."""

from __future__ import annotations

from collections import defaultdict
from contextlib import suppress

from raftchat.chat.conversation.escaping import as_text
from raftchat.chat.mail.commands import FailuresTold
from raftchat.chat.mail.queue import ENDED_BY_RECOVERY, NO_REASON, OVERDUE, SERVER_REMOVED, Failure
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.actions.system_account import encode_notice, post_once, sender_account
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import Markdown, load_catalog_for

_LISTED_MAX = 20


async def tell_of_failures(services: Services) -> None:
    """Post one message to each person concerned."""
    state = services.replica.state
    by_requester: dict[int, dict[int, Failure]] = defaultdict(dict)
    for id, failure in state.mail_queue.failures.items():
        if len(own := by_requester[failure.by]) < _LISTED_MAX:
            own[id] = failure
    for by, failures in by_requester.items():
        with suppress(Problem):  # This person is told next time.
            await _tell(services, by, failures)


async def _tell(services: Services, by: int, failures: dict[int, Failure]) -> None:
    state, accounts = services.replica.state, services.replica.state.accounts.by_id
    # Root on a server has no account.
    readers = [by] if by > 0 else [id for id, each in accounts.items() if each.is_admin]
    # Single sign-on confirms a changed address by itself.
    news = [each for each in failures.values() if each.error or not state.mailboxes.of(each.account).address]
    for reader in readers if news and services.auth != "open" else ():
        if reader in accounts and not accounts[reader].disabled:
            sender = await sender_account(services)
            text = _text(Markdown(await load_catalog_for(state, reader)), news)
            label = f"mail {min(failures)}-{max(failures)}"
            await post_once(services, {sender.id, reader}, encode_notice(sender, text), label)
    await commit_change(services, FailuresTold(list(failures)).command())


def _reason(words: Markdown, error: str) -> str:
    """Translate the chat's own sentence. What the mail server has said stays as it is."""
    own = {
        OVERDUE: words.t("It has waited too long."),
        NO_REASON: words.t("No reason is known."),
        SERVER_REMOVED: words.t("An administrator removed the mail server."),
        ENDED_BY_RECOVERY: words.t("Its link ended when the chat was recovered."),
    }
    start = next((each for each in own if error.startswith(each)), "")
    return f"{own.get(start, '')} {as_text(error.removeprefix(start).strip())}".strip()


def _text(words: Markdown, failures: list[Failure]) -> str:
    lines = []
    for each in failures:
        address = as_text(each.to)
        if not each.error:
            what = words.t(
                "The address in your profile has changed, so {address} gets no more mail. Confirm an address under"
                " Settings › Notifications.",
                address=address,
            )
        elif not each.account:
            what = words.t("<b>Not sent:</b> the invite for {address}, which has therefore ended.", address=address)
        elif each.account != each.by:
            what = words.t("<b>Not sent:</b> the personal link for {address}.", address=address)
        else:
            what = words.t(
                "<b>Not sent:</b> a mail to your address {address}. Check it under Settings › Notifications.",
                address=address,
            )
        lines.append(f"{what}\n{_reason(words, each.error)}" if each.error else what)
    return "\n\n".join(lines)
