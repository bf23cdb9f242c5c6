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

    to, document = services.replica.state.mailboxes.of(account).address, Texts(services, words)
    try:
        # Its three steps together take no longer than a push, on which the nodes' turns rely.
        key, timeout_s = f"outage {since_ms} {account} {title}", TIMEOUT_S / 3
        await send_now(services, document.for_administrator(title, body), to, key, timeout_s)
    except NotSent as failure:
        services.counters.mails_failed += 1
        return "" if failure.result is Result.UNDELIVERABLE else str(failure)
    services.counters.mails_sent += 1
    return ""
