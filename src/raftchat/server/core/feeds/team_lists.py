"""The team's groups and its emoji. These lists can be long, so a socket gets only their versions."""

from __future__ import annotations

from typing import Annotated, Any, ClassVar

import orjson
import xxhash

from raftchat.chat.accounts.externals import ExternalChanged
from raftchat.chat.events import AccountRenamed
from raftchat.chat.team.emoji import EmojiChanged
from raftchat.chat.team.groups import GroupsChanged, names_of
from raftchat.server.core.feeds.feed import Feed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.applying.applied import Slice, Stage
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.visibility import is_external


class ListVersion(Shape):
    version: Annotated[str, Rule("Equal lists have equal versions, on all nodes. Empty: the list is empty.")]


class GroupsFrame(Frame):
    meaning = "the version of `GET /team/groups`, at the start and within a second of a change."
    groups: ListVersion


class TeamEmojiFrame(Frame):
    meaning = "the version of `GET /team/emoji`, at the start and within a second of a change."
    team_emoji: ListVersion


class _ListFeed(Feed, abstract=True):
    event: ClassVar[type[Any]]
    frames: ClassVar[tuple[type[GroupsFrame | TeamEmojiFrame]]]
    stage = Stage.FIRST

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._body: bytes | None = None
        self._version = self._sent_version = ""

    def _listed(self) -> list[Any]:
        raise NotImplementedError

    def body(self) -> bytes:
        """The list in JSON."""
        if self._body is None:
            self._body = orjson.dumps(listed := self._listed())
            self._version = xxhash.xxh3_64_hexdigest(self._body) if listed else ""
        return self._body

    def applied(self, applied: Slice) -> None:
        if applied.events(self.event):
            self._body = None

    def recover(self) -> None:
        self._body = None
        super().recover()

    def opened(self, subscription: Subscription) -> None:
        self._send_change()
        super().opened(subscription)
        self._tell(subscription)

    def _tell(self, subscription: Subscription) -> None:
        subscription.send(self.frames[0](ListVersion(self._version)))

    def tick(self) -> None:
        if self._subscriptions:
            self._send_change()

    def _send_change(self) -> None:
        self.body()
        if self._version != self._sent_version:
            self._sent_version = self._version
            for each in list(self._subscriptions):
                self._tell(each)


class GroupsFeed(_ListFeed):
    flag, frames, event = "groups", (GroupsFrame,), GroupsChanged
    events = (GroupsChanged, ExternalChanged, AccountRenamed)

    def applied(self, applied: Slice) -> None:
        super().applied(applied)
        if applied.events(AccountRenamed):
            self._body = None
        if changed := {each.account for each in applied.events(ExternalChanged)}:
            for each in list(self._subscriptions):
                if each.login.session is not None and each.login.session.account.id in changed:
                    self._tell(each)

    def _tell(self, subscription: Subscription) -> None:
        """For external people, the list is empty."""
        subscription.send(GroupsFrame(ListVersion("" if is_external(subscription.login.session) else self._version)))

    def _listed(self) -> list[Any]:
        state = self._services.replica.state
        return [
            {"Name": group.name, "Users": names_of(state, group.accounts)}
            | ({"Owners": names_of(state, group.owners)} if group.owners else {})
            for group in state.groups.all()
        ]


class EmojiFeed(_ListFeed):
    flag, frames, event = "emoji", (TeamEmojiFrame,), EmojiChanged

    def _listed(self) -> list[Any]:
        emoji = self._services.replica.state.emoji.by_name
        return [{"Name": name, "Hash": emoji[name][0]} for name in sorted(emoji)]
