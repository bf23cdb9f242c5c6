"""`SyncClient`: the calls of `Client` for programs without asyncio.

It has no requests of its own. The plain calls are generated. Each other method takes its signature, types and docstring
from the method of `Client`.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import inspect
from collections import deque
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator, Sequence
from random import Random
from ssl import SSLContext
from typing import Any, Concatenate, Self

import httpx2

from raftchat.client.client import Client
from raftchat.client.connection import random_key
from raftchat.client.errors import Unreachable
from raftchat.client.generated.sync_calls import SyncPlainCalls
from raftchat.client.lazy import events, streams
from raftchat.client.loop_thread import Call, Closed, LoopThread
from raftchat.client.paging import Items, pages_of
from raftchat.client.timing import Clock

_AHEAD_EVENTS = 256

type _Ahead = deque[tuple[events.Event, int | None, int | None]]
"""Events that were read but not delivered yet, each with the stream's position and epoch after it."""


class SyncStream:
    """A context manager, and an iterator of `Event` that ends only when it or its client is closed. See `Stream`.

    Entering raises Unreachable if no node answers within the client's `patience_s`. After that, the stream reconnects
    for as long as it takes. One thread reads it, and any thread may close it.
    """

    def __init__(self, stream: streams.Stream, loop: LoopThread, client: Client) -> None:
        self._stream = stream
        self._loop = loop
        self._client = client
        self._ahead: _Ahead = deque()
        self._coming: Call[None] | None = None
        """A wait that timed out or was interrupted. The next wait takes it over, so its event is not lost."""
        self.position = stream.position
        """All of this stream's events up to and including this ID were delivered. None: it was never entered."""
        self.epoch = stream.epoch

    @property
    def node(self) -> str | None:
        """The node that it is connected to at the moment."""
        return self._stream.node

    @property
    def online(self) -> set[str]:
        """With `presence`: who is online, by the events so far."""
        return self._stream.online.copy()

    def mark_read(self, room: str, message_id: int) -> bool:
        """As `Stream.mark_read`."""
        return self._loop.run(lambda: self._stream.mark_read(room, message_id))

    def __enter__(self) -> Self:
        self.close()
        self._loop.run(self._enter)
        self.position, self.epoch = self._stream.position, self._stream.epoch
        return self

    async def _enter(self) -> None:
        # The inner stream may be ahead by events that nobody received.
        self._ahead.clear()
        self._stream.position, self._stream.epoch = self.position, self.epoch
        patience_s, urls = self._client._patience_s, self._client._nodes.urls
        try:
            async with asyncio.timeout(patience_s):
                await self._stream.__aenter__()
        except TimeoutError:
            raise Unreachable(f"{', '.join(urls)}: no stream within {patience_s:g} s") from None

    def __exit__(self, failure: object = None, *_: object) -> None:
        self.close()
        if failure is None:
            self._stream._save(self.position, self.epoch)

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> events.Event:
        return self.next()

    def next(self, timeout_s: float | None = None) -> events.Event:
        """The next event. Raises TimeoutError, after which the stream goes on, and StopIteration if it is closed."""
        if self._coming or not self._ahead:
            with contextlib.suppress(Closed):
                coming = self._coming = self._coming or Call(functools.partial(_read_ahead, self._stream, self._ahead))
                self._loop.begin(coming)
                if not coming.wait(timeout_s):
                    raise TimeoutError(f"no event within {timeout_s} s")
                self._coming = None
                coming.result()
        elif not self._is_closed:
            self._stream._save(self.position, self.epoch)
        if self._is_closed or not self._ahead:
            raise StopIteration
        event, self.position, self.epoch = self._ahead.popleft()
        return event

    @property
    def _is_closed(self) -> bool:
        return self._stream._closed or self._loop.is_closed

    def close(self) -> None:
        """Close the connection, and end the iteration of a waiting thread."""
        with contextlib.suppress(Closed):
            self._loop.run(self._stream.close)
        self._coming = None


async def _read_ahead(stream: streams.Stream, ahead: _Ahead) -> None:
    """Wait for an event, and add it and all that arrived with it to `ahead`, to save switches between threads."""
    event = await anext(stream, None)
    while event is not None:
        ahead.append((event, stream.position, stream.epoch))
        if (event := stream._arrived()) is None and len(ahead) < _AHEAD_EVENTS:
            await asyncio.sleep(0)  # Let the stream's reader queue the frames for which it had no room.
            event = stream._arrived()


def _like[F: Callable[..., Any]](method: Callable[..., Any], twin: F) -> F:
    """Give `twin` the name, docstring and signature of `method`, for `help`."""
    signature = inspect.signature(method)
    functools.update_wrapper(twin, method)
    twin.__qualname__ = f"SyncClient.{method.__name__}"
    returns = signature.return_annotation.replace("AsyncIterator", "Iterator").replace("streams.Stream", "SyncStream")
    vars(twin)["__signature__"] = signature.replace(return_annotation=returns)
    return twin


def _call[**P, T](
    method: Callable[Concatenate[Client, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate[SyncClient, P], T]:
    def call(self: SyncClient, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return self._loop.run(lambda: method(self._client, *args, **kwargs))

    return _like(method, call)


def _each[**P, T](
    method: Callable[Concatenate[Client, P], AsyncIterator[T]],
) -> Callable[Concatenate[SyncClient, P], Iterator[T]]:
    def each(self: SyncClient, /, *args: P.args, **kwargs: P.kwargs) -> Iterator[T]:
        pages = pages_of(method)(self._client, *args, **kwargs)
        next_page = functools.partial(self._loop.run, lambda: anext(pages, None))
        return Items(item for page in iter(next_page, None) for item in page)

    return _like(method, each)


def _stream[**P](
    method: Callable[Concatenate[Client, P], streams.Stream],
) -> Callable[Concatenate[SyncClient, P], SyncStream]:
    def stream(self: SyncClient, /, *args: P.args, **kwargs: P.kwargs) -> SyncStream:
        return SyncStream(method(self._client, *args, **kwargs), self._loop, self._client)

    return _like(method, stream)


class SyncClient(SyncPlainCalls):
    """`Client` with calls that block, and a context manager. It has the same arguments. Many threads may share it.

    It also works where an event loop runs, as in a notebook, and blocks that loop like any blocking call. Ctrl-C ends
    a call, and the client stays usable; a change that was under way may still take effect. `on_progress` is called in
    the client's own thread.
    """

    _client: Client

    def __init__(
        self,
        urls: str | Sequence[str],
        *,
        patience_s: float = 60.0,
        timeout_s: float = 15.0,
        token: str | None = None,
        ssl: SSLContext | None = None,
        clock: Clock | None = None,
        random: Random | None = None,
        transport: httpx2.AsyncBaseTransport | None = None,
        new_key: Callable[[], str] = random_key,
    ) -> None:
        self._client = Client(
            urls,
            patience_s=patience_s,
            timeout_s=timeout_s,
            token=token,
            ssl=ssl,
            clock=clock,
            random=random,
            transport=transport,
            new_key=new_key,
        )
        self._loop = LoopThread()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the connections and the streams. Calls that other threads wait for raise RuntimeError."""
        with contextlib.suppress(Closed):
            self._loop.run(self._client.close)
        self._loop.close()

    stream = _stream(Client.stream)
    resolve_room = _call(Client.resolve_room)

    login = _call(Client.login)
    use_reset_link = _call(Client.use_reset_link)
    check_reset_link = _call(Client.check_reset_link)
    logout = _call(Client.logout)
    people = _call(Client.people)
    online = _call(Client.online)
    create_token = _call(Client.create_token)
    sessions = _call(Client.sessions)
    revoke_session = _call(Client.revoke_session)
    revoke_sessions = _call(Client.revoke_sessions)
    users = _each(Client.users)
    create_user = _call(Client.create_user)
    set_role = _call(Client.set_role)
    set_profile = _call(Client.set_profile)
    all_people = _call(Client.all_people)
    grants = _call(Client.grants)
    confirm_mail_address = _call(Client.confirm_mail_address)
    add_device = _call(Client.add_device)

    create_bot = _call(Client.create_bot)
    set_bot = _call(Client.set_bot)

    add_node = _call(Client.add_node)
    retention = _call(Client.retention)
    set_retention = _call(Client.set_retention)
    delete_retention = _call(Client.delete_retention)
    audit = _call(Client.audit)

    upload = _call(Client.upload)
    download = _call(Client.download)
    room_files = _each(Client.room_files)
    set_avatar = _call(Client.set_avatar)
    logo = _call(Client.logo)
    set_logo = _call(Client.set_logo)
    set_emoji = _call(Client.set_emoji)

    rename_team = _call(Client.rename_team)
    set_closed = _call(Client.set_closed)
    register = _call(Client.register)
    check_link = _call(Client.check_link)
    set_up_team = _call(Client.set_up_team)
    create_invite = _call(Client.create_invite)
    mail_invites = _call(Client.mail_invites)
    invites = _call(Client.invites)
    groups = _call(Client.groups)
    group_owners = _call(Client.group_owners)
    set_group = _call(Client.set_group)
    emoji = _call(Client.emoji)
    call_service = _call(Client.call_service)
    set_call_service = _call(Client.set_call_service)

    commands = _call(Client.commands)
    click = _call(Client.click)
    use_offer = _call(Client.use_offer)
    open_assistant_thread = _call(Client.open_assistant_thread)
    give_hint = _call(Client.give_hint)

    post = _call(Client.post)
    post_poll = _call(Client.post_poll)
    edit = _call(Client.edit)
    messages = _call(Client.messages)
    history = _each(Client.history)
    react = _call(Client.react)
    unreact = _call(Client.unreact)
    pin = _call(Client.pin)
    fetch_link_preview = _call(Client.fetch_link_preview)

    rooms = _call(Client.rooms)
    all_rooms = _each(Client.all_rooms)
    my_rooms = _each(Client.my_rooms)
    create_room = _call(Client.create_room)
    direct = _call(Client.direct)
    room_people = _call(Client.room_people)
    set_private = _call(Client.set_private)
    add_member = _call(Client.add_member)
    room_call = _call(Client.room_call)

    schedule = _call(Client.schedule)
    remind = _call(Client.remind)
    scheduled = _each(Client.scheduled)
    change_scheduled = _call(Client.change_scheduled)

    search = _each(Client.search)
    mentions = _each(Client.mentions)
    saved = _each(Client.saved)

    inbox = _each(Client.inbox)
    unread_rooms = _each(Client.unread_rooms)
    my_threads = _call(Client.my_threads)

    my_tasks = _each(Client.my_tasks)
    room_tasks = _each(Client.room_tasks)

    download_own_data = _call(Client.download_own_data)
    download_transcript = _call(Client.download_transcript)
