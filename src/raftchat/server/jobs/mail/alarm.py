"""Mails an outage to an administrator straight from this node, since the queue needs the log."""

from __future__ import annotations

from collections.abc import Sequence

from raftchat.chat.mail.commands import Result
from raftchat.languages.catalog import Catalog
from raftchat.server.core.mail.loading import load_smtp
from raftchat.server.core.mail.texts import Texts
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.outgoing.request import TIMEOUT_S


async def mail_outage(
    services: Services, account: int, words: Catalog, since_ms: int, title: str, body: Sequence[str]
) -> str:
    """Return the error, which is empty if no further attempt is needed."""
    await load_smtp()
    from raftchat.server.core.mail.smtp import NotSent, send_now

    to = services.replica.state.mailboxes.of(account).address
    document = Texts(services, words).for_administrator(account, title, body)
    try:
        # It takes no longer than a push, on which the nodes' turns rely.
        await send_now(services, document, to, f"outage {since_ms} {account} {title}", TIMEOUT_S)
    except NotSent as failure:
        services.counters.mails_failed += 1
        return "" if failure.result is Result.UNDELIVERABLE else str(failure)
    services.counters.mails_sent += 1
    return ""
