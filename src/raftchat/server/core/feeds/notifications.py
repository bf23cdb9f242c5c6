"""What a client needs to tell by itself which messages are meant for its account."""

from __future__ import annotations

from typing import Annotated, Any

from msgspec import UNSET, UnsetType

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.settings import PersonSettingsChanged
from raftchat.chat.settings.declared import Notify, Sound
from raftchat.search.keyword_patterns import patterns_for
from raftchat.server.core.feeds.feed import AccountEventFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Rule, Shape


class KeywordPattern(Shape):
    phrases: Annotated[
        list[str], Rule("A message must have one of these as whole words, folded as search folds case and accents.")
    ]
    literal: Annotated[str, Rule("Its text in NFC and lower case must also contain this, which is mostly empty.")]
    part: Annotated[
        str | UnsetType,
        Rule("In place of `Phrases`, for a keyword with `*`: the folded words, between spaces, must contain this."),
    ] = UNSET


class Keyword(Shape):
    text: str
    after: Annotated[int, Rule("The keyword counts in messages with a higher ID.")]
    patterns: Annotated[list[KeywordPattern], Rule("The forms of the keyword that count in a message.")]


class NotificationChoices(Shape):
    keywords: list[Keyword]
    notify: Notify
    name_in_muted: bool
    sound: Sound
    language: str
    browser_language: str


class NotificationsFrame(Frame):
    meaning = (
        "the account's choices of `PUT /me/settings`, at the start and after each change. A change may alter `Notify`"
        " and `Mentions` of all rooms, for which no `MyRoom` is sent."
    )
    notifications: NotificationChoices


class NotificationsFeed(AccountEventFeed):
    flag, frames, events = "notifications", (NotificationsFrame,), (PersonSettingsChanged,)
    note = "It needs a login that is not limited to rooms."

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        super().logged_in(subscription, session)
        if session.rooms is None:
            subscription.send(self._frame_of(session.account.id))

    def tell(self, account: int, events: list[Any]) -> None:
        self.send(account, self._frame_of(account), room=None)

    def _frame_of(self, account: int) -> NotificationsFrame:
        settings = self._services.replica.state.person_settings
        own = settings.of(account)
        keywords = [Keyword(text, after, patterns_sent(text)) for text, after in settings.keywords_of(account)]
        return NotificationsFrame(
            NotificationChoices(keywords, own.notify, own.name_in_muted, own.sound, own.language, own.browser_language)
        )


def patterns_sent(keyword: str) -> list[KeywordPattern]:
    """Return what rings for a keyword, in the form in which the page gets it."""
    return [
        KeywordPattern([], each.literal, each.words.decode())
        if each.is_part
        else KeywordPattern(sorted(phrase.decode().strip() for phrase in each.phrases()), each.literal)
        for each in patterns_for(keyword)
    ]
