"""On the leader: tells an heir what they have got, and the administrators what a disabled or deleted account left."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Iterable
from functools import partial

from raftchat.chat.conversation.escaping import as_mention, as_room, as_text
from raftchat.chat.handover.handovers import ADMINISTRATORS, HandoverTold, News
from raftchat.chat.handover.holdings import groups_held, rooms_held
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.actions.system_account import encode_notice, post_once, sender_account
from raftchat.server.core.services.faults import Postponed, Waiting
from raftchat.server.core.services.services import Services, leads
from raftchat.server.core.services.translation import Markdown, load_catalog_for

log = logging.getLogger(__name__)

_LOOK_S = 2.0
_NAMED_MAX = 10
"""Rooms or groups in one line, so that a notice stays within the size of a message."""


def _listed(names: Iterable[str], shown: Callable[[str], str] = as_room) -> str:
    distinct = sorted(set(names))
    return ", ".join([*map(shown, distinct[:_NAMED_MAX]), *["…"] * (len(distinct) > _NAMED_MAX)])


def _lines(news: News, words: Markdown) -> str:
    lines = [
        news.rooms and words.t("Rooms: {rooms}", rooms=_listed(news.rooms)),
        news.groups and words.t("Groups: {groups}", groups=_listed(news.groups, as_text)),
        news.hooks and words.t("Webhooks in {rooms}", rooms=_listed(news.hooks)),
        news.reminders and words.t("Reminders for {rooms}", rooms=_listed(news.reminders)),
        news.tasks and words.tn("{count} open task", "{count} open tasks", news.tasks),
    ]
    return "\n".join(f"- {line}" for line in lines if line)


def heir_text(name: str | None, news: News, words: Markdown, *, has_stopped_hooks: bool) -> str:
    """Return the notice that tells an heir what they got from the account `name`, which is None if it is deleted."""
    if name is None:
        head = words.t("You have taken these over from a deleted account:")
    else:
        head = words.t("You have taken these over from {name}:", name=as_mention(name))
    advice = words.t("The webhooks keep their secret URLs. Replace those that their former owner must not use.")
    stopped = words.t(
        "Those that send messages to another server are stopped. If you trust the address, retry them under the"
        " room’s webhooks."
    )
    parts = [f"📦 {head}", _lines(news, words), *[advice] * bool(news.hooks), *[stopped] * has_stopped_hooks]
    return "\n\n".join(parts)


def left_behind_text(name: str, held: News, words: Markdown, *, has_suspended: bool) -> str:
    head = words.t("The account {name} is disabled, and nobody looks after these:", name=as_mention(name))
    advice = words.t("Its webhooks and reminders have stopped.") if held.hooks or held.reminders else ""
    way = words.t("To name a successor, choose “Hand over” in the account’s menu under Users.")
    suspended = words.t(
        "The bots, tokens or mail server that {name} set up are suspended. Confirm those that you trust under Users,"
        " in the account’s menu.",
        name=as_mention(name),
    )
    parts = [head, _lines(held, words), f"{advice} {way}".strip()] * any(held[1:]) + [suspended] * has_suspended
    return "📦 " + "\n\n".join(parts)


def _deleted_maker_text(words: Markdown) -> str:
    return "📦 " + words.t(
        "The bots, tokens or mail server that a deleted account set up are suspended. Confirm those that you trust"
        " under Settings › Account › Tokens and invites you created."
    )


class HandoverNotices:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._postponed = Postponed(services.faults, services.clock_s, "posting a notice about a handover")
        self._seen: dict[tuple[int, int], News] = {}
        """The news at the last look. A handover takes many entries, and its notice waits until they have ended."""

    async def run(self) -> None:
        """Post the due notices whenever this node leads. One worker of each node runs this."""
        waiting = Waiting(log, "Notices about handovers wait")
        while True:
            await asyncio.sleep(_LOOK_S)
            with waiting.attempt():
                await self.serve()

    async def serve(self) -> None:
        """Post the notices that have not changed since the last call. Raises Problem."""
        services = self._services
        if not leads(services):
            return
        pending = services.replica.state.handovers.news
        before, self._seen = self._seen, dict(pending)
        for people, news in before.items():
            if services.replica.state.handovers.news.get(people) == news and people not in self._postponed:
                with self._postponed.on_error(people):
                    await self._notify(*people, news)

    async def _notify(self, account: int, heir: int, news: News) -> None:
        services = self._services
        readers, write = self._message(account, heir, news)
        for reader in readers:
            sender = await sender_account(services)
            text = write(Markdown(await load_catalog_for(services.replica.state, reader)))
            label = f"handover {account} {news.changed_at}"
            await post_once(services, {sender.id, reader}, encode_notice(sender, text), label)
        await commit_change(services, HandoverTold(account, heir, news.changed_at).command())

    def _message(self, account: int, heir: int, news: News) -> tuple[list[int], Callable[[Markdown], str]]:
        """The accounts to tell, and the function that writes the text."""
        state = self._services.replica.state
        by_id, former = state.accounts.by_id, state.accounts.by_id.get(account)
        if heir != ADMINISTRATORS:
            readers = [heir] if any(news[1:]) and not by_id[heir].disabled else []
            stopped = any(one.url and one.stopped and one.room in news.hooks for one in state.hooks.of_account(heir))
            return readers, partial(heir_text, former.name if former else None, news, has_stopped_hooks=stopped)
        admins = [id for id, each in by_id.items() if each.is_admin and not each.disabled]
        has_suspended = state.suspensions.has_for_team(state, account)
        if former is None:
            return admins if has_suspended else [], _deleted_maker_text
        rooms = {key.decode(): each for key, each in rooms_held(state, account).items()}
        held = News(
            news.changed_at,
            tuple(room for room, each in rooms.items() if each.is_sole_owner),
            tuple(group.name for group in groups_held(state, account)),
            tuple(room for room, each in rooms.items() if each.hooks),
            tuple(room for room, each in rooms.items() if each.reminders),
            sum(len(each.tasks) for each in rooms.values()),
        )
        readers = admins if former.disabled and (any(held[1:]) or has_suspended) else []
        return readers, partial(left_behind_text, former.name, held, has_suspended=has_suspended)
