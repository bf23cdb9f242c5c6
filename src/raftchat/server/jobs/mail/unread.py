"""The unread messages of an account's inbox that count as missed, and their mail."""

from __future__ import annotations

from datetime import datetime
from typing import NamedTuple
from urllib.parse import quote

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.attention.rule import Fields, Reason
from raftchat.chat.conversation.escaping import as_text
from raftchat.chat.state import ChatState
from raftchat.chat.team.built_in_calls import call_state, has_answered
from raftchat.chat.time_zones import zone_named
from raftchat.languages.catalog import Catalog
from raftchat.server.core.access.login_methods import is_upheld
from raftchat.server.core.calls.rosters import Rosters
from raftchat.server.core.mail.document import (
    Block,
    Document,
    Excerpt,
    Footnote,
    Paragraph,
    Quote,
    start_side,
    unlinked,
)
from raftchat.server.core.mail.excerpt import CHARACTERS_MAX, excerpt
from raftchat.server.core.mail.secret import unsubscribe_code
from raftchat.server.core.mail.texts import Texts
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.services.translation import Markdown
from raftchat.server.core.views.inbox import COUNT_MAX, Inbox, Item
from raftchat.server.jobs.push import notification

SHOWN_MAX = 20


class Missed(NamedTuple):
    item: Item
    fields: Fields
    time_ms: int


def recipient(state: ChatState, account: int) -> Account | None:
    """Return the account if it gets mail about what it missed."""
    is_wanted = state.mailboxes.reachable(state, account) and state.mailboxes.of(account).wants_missed
    return state.accounts.by_id[account] if is_wanted else None


class Unread:
    """Raises the log's read errors, or Problem `unreadable`."""

    def __init__(self, services: Services, account: Account, slices: TimeSlices) -> None:
        self._services, self._state, self._account = services, services.replica.state, account
        # Somebody who is away may have no login left. This one only tells the inbox whose rooms to show.
        self._inbox = Inbox(services, Session(0, account, b"", SessionKind.LOGIN, "", None, 0, 0), slices)

    async def up_to(self, last_id: int) -> list[Missed]:
        """Return the newest of the missed messages that were not mailed yet, oldest first."""
        state = self._state
        floor = max(state.mailboxes.of(self._account.id).mailed_id, state.mail_settings.on_index)
        items, _ = await self._inbox.page(last_id + 1, COUNT_MAX, lambda item: self._judge(item) is not None, floor)
        return self.still_missed(items[::-1])

    def still_missed(self, items: list[Item]) -> list[Missed]:
        """Return those of the items that are still unread, and that the account may still read, as they are now."""
        present = (self._inbox.item(each.key, each.id) for each in items)
        return [missed for item in present if item is not None and (missed := self._judge(item)) is not None]

    def _judge(self, item: Item) -> Missed | None:
        replica, sender = self._services.replica, self._state.health.sender
        fields, post = replica.stored_fields(item.key, item.id), replica.post(item.id)
        if item.reason is Reason.REPLY or fields is None or post is None or "Moved" in fields:
            return None
        # Apart from reminders and tasks, the cluster's own messages have their own mail, or are about one that failed.
        is_personal = "Scheduled" in fields or "Reminder" in fields
        if sender and sender.id in self._state.directs.people.get(item.key, ()) and not is_personal:
            return None
        if "BuiltInCall" in fields and self._has_answered(item, fields):
            return None
        return Missed(item, fields, self._state.time_corrections.ordered_ms(item.id, post.time_ms))

    def _has_answered(self, item: Item, fields: Fields) -> bool:
        """Whether the account has joined or declined the call of this line. One can do both without reading it."""
        account = self._account
        if call_state(fields) != "open":
            return has_answered(account.name, fields)
        line, call = self._state.built_in_calls.lines.get(item.id), Rosters.of(self._services).calls.get(item.key)
        return account.id in (*(line.accounts if line else ()), *(call.declined if call else ()))


def missed_mail(services: Services, texts: Texts, account: int, missed: list[Missed]) -> Document:
    state, words = services.replica.state, texts.words
    shown = str(len(missed)) if len(missed) < COUNT_MAX else f"{COUNT_MAX - 1}+"
    count = words.tn("{count} unread message", "{count} unread messages", len(missed), count=shown)
    subject, blocks = f"{words.isolated(texts.team)}: {count}", list[Block]()
    if is_upheld(services, state.accounts.by_id[account]):
        blocks += (quotes := _quotes(services, texts, account, missed[-SHOWN_MAX:]))
        subject += f" · {quotes[-1].heading}"
    if len(missed) > len(blocks):
        blocks.append(Paragraph(words.t("More messages are waiting in your inbox.") if blocks else count))
    url = f"{texts.url}/login/unsubscribe/{unsubscribe_code(state, account)}"
    why = words.t("You get this mail because these messages stayed unread. To answer, open the chat.")
    blocks += texts.open_chat(), Footnote(why, words.t("Stop these mails"), url)
    return texts.document(subject, blocks, url)


def _quotes(services: Services, texts: Texts, account: int, missed: list[Missed]) -> list[Quote]:
    state, words = services.replica.state, texts.words
    zone = zone_named(state.profiles.of(account).time_zone)
    return [
        Quote(
            unlinked(notification.title_of(services, words, item.key, item.id, fields, item.reason)),
            datetime.fromtimestamp(time_ms / 1000, zone).strftime("%Y-%m-%d %H:%M %Z"),
            _excerpt(words, fields) if state.mail_settings.current.has_texts else Excerpt(),
            f"{texts.url}/#/{quote(item.key, safe='')}/{item.id}",
        )
        for item, fields, time_ms in missed
    ]


def _excerpt(words: Catalog, fields: Fields) -> Excerpt:
    message = fields["Message"]
    # The stored texts of polls and calls are English, because programs read them.
    if "Poll" in fields:
        question, _, options = message.removeprefix("Poll: ").partition("\n")
        # The space keeps a mark of direction out of a URL that ends the question.
        message = Markdown(words).t("Poll: {question}", question=question + " ").rstrip() + "\n" + options
    elif "Call" in fields:
        message = message.replace("Call:", Markdown(words).t("Call:"), 1)
    elif "BuiltInCall" in fields:
        message = as_text(notification.excerpt_of(words, fields, CHARACTERS_MAX))
    return excerpt(message, [file["Name"] for file in fields.get("Files", ())], start_side(words))
