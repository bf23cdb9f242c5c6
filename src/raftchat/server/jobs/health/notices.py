"""Writes a notice about the cluster's problems, and posts it to each administrator in a direct room."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.cluster.health import NoticeText, OpenProblem, Paragraph
from raftchat.chat.migrations import rules
from raftchat.languages.catalog import ENGLISH
from raftchat.server.core.actions.system_account import encode_notice, post_once, sender_account
from raftchat.server.core.mail.queueing import mail_notice
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import Markdown, load_catalog_for
from raftchat.server.jobs.health import templates
from raftchat.server.jobs.health.facts import Finding, format_time
from raftchat.server.jobs.health.report import Assessment

IN_ENGLISH = Markdown(ENGLISH)
_TEXT_MAX_BYTES = 16_000


def notice_text(
    assessment: Assessment, new: Sequence[Finding], lasting: Sequence[Finding], ended: Sequence[OpenProblem]
) -> NoticeText:
    """Compose a notice, as the log stores it at the cluster's feature level."""
    parts = [
        Paragraph("critical" if each.is_critical else "warning", {"detail": each.detail, "remedy": each.remedy})
        for each in new
    ]
    for each in lasting:
        since = format_time(assessment.first_seen[each.id])
        parts.append(Paragraph("unresolved", {"time": since, "detail": each.detail, "remedy": each.remedy}))
    parts += [Paragraph("resolved", {"detail": each.detail}) for each in ended]
    if not assessment.findings and len(ended) == len(assessment.facts.state.health.open):
        parts.append(Paragraph("healthy", {}))
    elif any(each.code.startswith("member_") for each in (*new, *lasting)) and not assessment.facts.survives:
        parts.append(Paragraph("no_spare_node", {}))
    kept = list(parts)
    while len(templates.written(kept, IN_ENGLISH).encode()) > _TEXT_MAX_BYTES:
        kept.pop()
    if kept != parts:
        kept.append(Paragraph("shortened", {}))
    return kept if rules.NOTICES_AS_PARAGRAPHS.holds(assessment.facts.state) else templates.written(kept, IN_ENGLISH)


async def deliver(services: Services, write: Callable[[Markdown], str], label: str) -> None:
    """Post and mail a notice in each administrator's language. Raises Problem.

    A second call with the same `label` within a day sends nothing.
    """
    texts = {}
    # The mails come first, because they also reach administrators while nothing can be posted to them.
    for admin in _administrators(services):
        texts[admin.id] = write(Markdown(await load_catalog_for(services.replica.state, admin.id)))
        await mail_notice(services, admin.id, texts[admin.id], label)
    sender = await sender_account(services)
    for admin_id, translated in texts.items():
        await post_once(services, {sender.id, admin_id}, encode_notice(sender, translated), label)


def _administrators(services: Services) -> list[Account]:
    return [account for account in services.replica.state.accounts.by_id.values() if account.is_admin]
