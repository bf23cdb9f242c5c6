"""`Client`: all calls in one class. The plain ones are generated, the others have a module for each subject."""

from __future__ import annotations

import os
from collections.abc import Sequence

from raftchat.client.accounts import AccountCalls
from raftchat.client.archives import ArchiveCalls
from raftchat.client.bots import BotCalls
from raftchat.client.cluster import ClusterCalls
from raftchat.client.files import FileCalls
from raftchat.client.inbox import InboxCalls
from raftchat.client.interactions import InteractionCalls
from raftchat.client.lazy import streams
from raftchat.client.messages import MessageCalls
from raftchat.client.position_file import PositionFile
from raftchat.client.rooms import RoomCalls
from raftchat.client.schedule import ScheduleCalls
from raftchat.client.search import SearchCalls
from raftchat.client.tasks import TaskCalls
from raftchat.client.team import TeamCalls
from raftchat.client.timing import Backoff


class Client(
    MessageCalls,
    SearchCalls,
    InboxCalls,
    TaskCalls,
    ScheduleCalls,
    FileCalls,
    RoomCalls,
    AccountCalls,
    ArchiveCalls,
    TeamCalls,
    BotCalls,
    InteractionCalls,
    ClusterCalls,
):
    """A client for one cluster, and an async context manager. Many tasks may share it.

    `urls` is a node's HTTP URL, or several in order of preference. A request is retried for at most `patience_s`, and
    leaves a node that is silent for `timeout_s`. Once the answer to a read has begun, only a pause of `timeout_s` ends
    it. Every call may raise Refused or Unreachable: then it had no effect. A change may also raise Unknown.

    A node is left after about two seconds if it is silent while another is ready. Under `--domain`, the client learns
    the other nodes' names by itself.

    `token` is a login or API token, with outer white space ignored; None for a guest. `ssl` verifies `https://` nodes,
    for requests and streams; None trusts the system's authorities, or SSL_CERT_FILE. `clock`, `random` and `transport`
    (httpx2's) are for tests. Raises ValueError for invalid URLs, limits or token.
    """

    def stream(
        self,
        rooms: Sequence[str] = (),
        *,
        since: int | None = None,
        epoch: int | None = None,
        position_file: str | os.PathLike[str] | None = None,
        me: bool = False,
        heartbeat_s: int | None = None,
        conversation: bool = False,
        presence: bool = False,
        saved: bool = False,
        compact: bool = False,
        settings: bool = False,
        people: bool = False,
        threads: bool = False,
        inbox: bool = False,
        ephemeral: bool = False,
        answers: bool = False,
        clicks: bool = False,
        commands: bool = False,
        late_previews: bool = False,
    ) -> streams.Stream:
        """Live events of `rooms`, or of all rooms. They start after ID `since` of `epoch`, or on entering.

        With `position_file`, a restarted program continues where it stopped; `since` is for its first start.
        An event is handled once you ask for the next, or leave the `with` block without an exception. Others
        come again. The file of another account, or of other rooms, raises ValueError.

        `me` adds `MyRoom` and `AccountChanged`. With `heartbeat_s`, a node that is silent three times as long is left.
        `conversation` adds `Changed`, `TopicChanged` and `NoteChanged`.
        `settings` adds `RoomSettings` and your `Settings`.
        `presence` adds `Typing` and `Presence`, and shows you as online. `saved` adds `Saved`.
        `compact` is for large teams: most reactions come as `Reacted`, and `Stream.mark_read` works.
        `people` adds `PeopleChanged`. `threads` adds `ThreadChanged`. `inbox` adds `AllRead`.
        `ephemeral` adds `Ephemeral`. `answers` adds `Growth`. `clicks` adds `Click`, for a bot.
        `commands` adds `UsedCommand`: the bot then serves its slash commands in `rooms`.
        `Changed` also comes when a message gets its link's preview. Nodes of 0.6.0 need `late_previews` for that.
        """
        return self._new_stream(
            rooms,
            since,
            epoch,
            position_file,
            heartbeat_s,
            me=me,
            conversation=conversation,
            presence=presence,
            saved=saved,
            compact=compact,
            settings=settings,
            people=people,
            threads=threads,
            inbox=inbox,
            ephemeral=ephemeral,
            answers=answers,
            clicks=clicks,
            commands=commands,
            late_previews=late_previews,
        )

    def _new_stream(
        self,
        rooms: Sequence[str],
        since: int | None,
        epoch: int | None,
        position_file: str | os.PathLike[str] | None,
        heartbeat_s: int | None,
        **flags: bool,
    ) -> streams.Stream:
        backoff = Backoff(self._random)
        ask_account = self.me if self._headers else None
        file = None if position_file is None else PositionFile(position_file, rooms, ask_account)
        since, epoch = (file and file.load()) or (since, epoch)
        return streams.Stream(
            self._stream_nodes,
            rooms,
            since,
            epoch,
            clock=self._clock,
            backoff=backoff,
            ssl=self._ssl,
            position_file=file,
            resolve=self.resolve_room,
            probe=self._is_ready,
            on_silent=self._nodes.leave,
            headers=self._headers,
            catch_up=file is not None,  # For nodes of 0.6.0.
            heartbeat_s=heartbeat_s,
            **flags,
        )
