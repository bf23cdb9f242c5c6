"""`SyncClient`: the calls of `Client` for programs without asyncio.

It has no requests of its own. Each method takes its signature, types and docstring from the method of `Client`.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import inspect
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator, Sequence
from random import Random
from ssl import SSLContext
from typing import Any, Concatenate, Self

import httpx2

from raftchat.client.client import Client
from raftchat.client.connection import random_key
from raftchat.client.errors import Unreachable
from raftchat.client.loop_thread import Call, Closed, LoopThread
from raftchat.client.stream import Stream
from raftchat.client.timing import Clock
from raftchat.client.types import Event


class SyncStream:
    """A context manager, and an iterator of `Event` that ends only when it or its client is closed. See `Stream`.

    Entering raises Unreachable if no node answers within the client's `patience_s`. After that, the stream reconnects
    for as long as it takes. One thread reads it, and any thread may close it.
    """

    def __init__(self, stream: Stream, loop: LoopThread, client: Client) -> None:
        self._stream = stream
        self._loop = loop
        self._client = client
        self._coming: Call[Event | None] | None = None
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
        # The inner stream may be ahead by an event that nobody received.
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

    def __next__(self) -> Event:
        return self.next()

    def next(self, timeout_s: float | None = None) -> Event:
        """The next event. Raises TimeoutError, after which the stream goes on, and StopIteration if it is closed."""
        try:
            coming = self._coming = self._coming or Call(functools.partial(_next, self._stream))
            self._loop.begin(coming)
            if not coming.wait(timeout_s):
                raise TimeoutError(f"no event within {timeout_s} s")
            self._coming = None
            event = coming.result()
        except Closed:
            event = None
        if event is None:
            raise StopIteration
        self.position, self.epoch = self._stream.position, self._stream.epoch
        return event

    def close(self) -> None:
        """Close the connection, and end the iteration of a waiting thread."""
        with contextlib.suppress(Closed):
            self._loop.run(self._stream.close)
        self._coming = None


async def _next[T](items: AsyncIterator[T]) -> T | None:
    return await anext(items, None)


def _like[F: Callable[..., Any]](method: Callable[..., Any], twin: F) -> F:
    """Give `twin` the name, docstring and signature of `method`, for `help`."""
    signature = inspect.signature(method)
    functools.update_wrapper(twin, method)
    twin.__qualname__ = f"SyncClient.{method.__name__}"
    returns = signature.return_annotation.replace("AsyncIterator", "Iterator").replace("Stream", "SyncStream")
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
        items = method(self._client, *args, **kwargs)
        while (item := self._loop.run(lambda: _next(items))) is not None:
            yield item

    return _like(method, each)


def _stream[**P](method: Callable[Concatenate[Client, P], Stream]) -> Callable[Concatenate[SyncClient, P], SyncStream]:
    def stream(self: SyncClient, /, *args: P.args, **kwargs: P.kwargs) -> SyncStream:
        return SyncStream(method(self._client, *args, **kwargs), self._loop, self._client)

    return _like(method, stream)


class SyncClient:
    """`Client` with calls that block, and a context manager. It has the same arguments. Many threads may share it.

    It also works where an event loop runs, as in a notebook, and blocks that loop like any blocking call. Ctrl-C ends
    a call, and the client stays usable; a change that was under way may still take effect. `on_progress` is called in
    the client's own thread.
    """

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

    post = _call(Client.post)
    edit = _call(Client.edit)
    delete = _call(Client.delete)
    message = _call(Client.message)
    messages = _call(Client.messages)
    history = _each(Client.history)
    message_at = _call(Client.message_at)
    post_poll = _call(Client.post_poll)
    close_poll = _call(Client.close_poll)
    react = _call(Client.react)
    unreact = _call(Client.unreact)
    pin = _call(Client.pin)
    unpin = _call(Client.unpin)
    pins = _call(Client.pins)
    typing = _call(Client.typing)
    commands = _call(Client.commands)
    run_command = _call(Client.run_command)
    start_answer = _call(Client.start_answer)
    add_to_answer = _call(Client.add_to_answer)
    post_ephemeral = _call(Client.post_ephemeral)
    give_hint = _call(Client.give_hint)
    click = _call(Client.click)
    use_offer = _call(Client.use_offer)
    use_shortcut = _call(Client.use_shortcut)
    open_bot_home = _call(Client.open_bot_home)
    open_assistant_thread = _call(Client.open_assistant_thread)
    claim_notification = _call(Client.claim_notification)

    search = _each(Client.search)
    mentions = _each(Client.mentions)
    saved = _each(Client.saved)
    saved_in = _call(Client.saved_in)
    save = _call(Client.save)
    unsave = _call(Client.unsave)
    scheduled = _each(Client.scheduled)
    schedule = _call(Client.schedule)
    remind = _call(Client.remind)
    room_reminders = _call(Client.room_reminders)
    stop_room_reminder = _call(Client.stop_room_reminder)
    change_scheduled = _call(Client.change_scheduled)
    delete_scheduled = _call(Client.delete_scheduled)
    groups = _call(Client.groups)
    set_group = _call(Client.set_group)
    emoji = _call(Client.emoji)
    set_emoji = _call(Client.set_emoji)
    member_rights = _call(Client.member_rights)
    set_member_rights = _call(Client.set_member_rights)
    my_rights = _call(Client.my_rights)
    writing_marks = _call(Client.writing_marks)
    set_writing_marks = _call(Client.set_writing_marks)
    fetch_link_preview = _call(Client.fetch_link_preview)
    remove_link_preview = _call(Client.remove_link_preview)
    link_preview_settings = _call(Client.link_preview_settings)
    set_link_preview_settings = _call(Client.set_link_preview_settings)
    assistant_settings = _call(Client.assistant_settings)
    set_assistant_settings = _call(Client.set_assistant_settings)
    call_service = _call(Client.call_service)
    set_call_service = _call(Client.set_call_service)
    start_call = _call(Client.start_call)
    call_settings = _call(Client.call_settings)
    set_calls = _call(Client.set_calls)
    call_credentials = _call(Client.call_credentials)
    room_call = _call(Client.room_call)

    inbox = _each(Client.inbox)
    inbox_count = _call(Client.inbox_count)
    mark_done = _call(Client.mark_done)
    mark_all_read = _call(Client.mark_all_read)
    my_threads = _call(Client.my_threads)
    set_thread = _call(Client.set_thread)
    settings = _call(Client.settings)
    set_settings = _call(Client.set_settings)

    devices = _call(Client.devices)
    add_device = _call(Client.add_device)
    remove_device = _call(Client.remove_device)
    test_device = _call(Client.test_device)
    set_active = _call(Client.set_active)
    push_settings = _call(Client.push_settings)
    set_push_settings = _call(Client.set_push_settings)

    upload = _call(Client.upload)
    room_files = _each(Client.room_files)
    download = _call(Client.download)
    download_own_data = _call(Client.download_own_data)
    set_avatar = _call(Client.set_avatar)
    remove_avatar = _call(Client.remove_avatar)
    logo = _call(Client.logo)
    set_logo = _call(Client.set_logo)
    pictures = _call(Client.pictures)

    rooms = _call(Client.rooms)
    all_rooms = _each(Client.all_rooms)
    my_rooms = _each(Client.my_rooms)
    set_my_room = _call(Client.set_my_room)
    sections = _call(Client.sections)
    change_section = _call(Client.change_section)
    order_sections = _call(Client.order_sections)
    delete_section = _call(Client.delete_section)
    create_room = _call(Client.create_room)
    delete_room = _call(Client.delete_room)
    trash_room = _call(Client.trash_room)
    restore_room = _call(Client.restore_room)
    trash = _call(Client.trash)
    resolve_room = _call(Client.resolve_room)
    direct = _call(Client.direct)
    topic = _call(Client.topic)
    set_topic = _call(Client.set_topic)
    room_settings = _call(Client.room_settings)
    set_room_settings = _call(Client.set_room_settings)
    add_person = _call(Client.add_person)
    room_people = _call(Client.room_people)
    set_private = _call(Client.set_private)
    members = _call(Client.members)
    member = _call(Client.member)
    add_member = _call(Client.add_member)
    remove_member = _call(Client.remove_member)

    login = _call(Client.login)
    logout = _call(Client.logout)
    me = _call(Client.me)
    change_password = _call(Client.change_password)
    people = _call(Client.people)
    online = _call(Client.online)
    create_token = _call(Client.create_token)
    sessions = _call(Client.sessions)
    revoke_session = _call(Client.revoke_session)
    revoke_sessions = _call(Client.revoke_sessions)
    users = _each(Client.users)
    user = _call(Client.user)
    create_user = _call(Client.create_user)
    delete_user = _call(Client.delete_user)
    disable_user = _call(Client.disable_user)
    enable_user = _call(Client.enable_user)
    set_role = _call(Client.set_role)
    factors = _call(Client.factors)
    begin_totp = _call(Client.begin_totp)
    confirm_totp = _call(Client.confirm_totp)
    remove_totp = _call(Client.remove_totp)
    remove_passkey = _call(Client.remove_passkey)
    replace_recovery_codes = _call(Client.replace_recovery_codes)
    create_login_code = _call(Client.create_login_code)
    factor_rule = _call(Client.factor_rule)
    require_factor = _call(Client.require_factor)
    remove_factors = _call(Client.remove_factors)
    remove_person = _call(Client.remove_person)
    set_password = _call(Client.set_password)
    create_reset_link = _call(Client.create_reset_link)
    check_reset_link = _call(Client.check_reset_link)
    use_reset_link = _call(Client.use_reset_link)
    unlink_user = _call(Client.unlink_user)

    profile = _call(Client.profile)
    set_profile = _call(Client.set_profile)
    find_people = _call(Client.find_people)
    all_people = _call(Client.all_people)
    grants = _call(Client.grants)
    confirm_grant = _call(Client.confirm_grant)
    revoke_grant = _call(Client.revoke_grant)
    sole_rooms = _call(Client.sole_rooms)
    user_hooks = _call(Client.user_hooks)
    take_over_hook = _call(Client.take_over_hook)
    delete_user_messages = _call(Client.delete_user_messages)

    team_profile = _call(Client.team_profile)
    rename_team = _call(Client.rename_team)
    set_closed = _call(Client.set_closed)
    set_keep_on_devices = _call(Client.set_keep_on_devices)
    default_rooms = _call(Client.default_rooms)
    set_default_rooms = _call(Client.set_default_rooms)
    register = _call(Client.register)
    check_link = _call(Client.check_link)
    set_up_team = _call(Client.set_up_team)
    create_invite = _call(Client.create_invite)
    invites = _call(Client.invites)
    revoke_invite = _call(Client.revoke_invite)

    mail_settings = _call(Client.mail_settings)
    set_mail_settings = _call(Client.set_mail_settings)
    remove_mail_server = _call(Client.remove_mail_server)
    test_mail = _call(Client.test_mail)
    mail_links = _call(Client.mail_links)
    mail_invites = _call(Client.mail_invites)
    my_mail = _call(Client.my_mail)
    set_my_mail = _call(Client.set_my_mail)
    begin_mail_address = _call(Client.begin_mail_address)
    confirm_mail_address = _call(Client.confirm_mail_address)
    remove_mail_address = _call(Client.remove_mail_address)
    forgot_password = _call(Client.forgot_password)

    bots = _call(Client.bots)
    create_bot = _call(Client.create_bot)
    set_bot = _call(Client.set_bot)
    bot_status = _call(Client.bot_status)
    renew_bot_tokens = _call(Client.renew_bot_tokens)
    delete_bot = _call(Client.delete_bot)

    create_hook = _call(Client.create_hook)
    list_hooks = _call(Client.list_hooks)
    delete_hook = _call(Client.delete_hook)
    retry_hook = _call(Client.retry_hook)
    hook_policy = _call(Client.hook_policy)
    set_hook_policy = _call(Client.set_hook_policy)

    status = _call(Client.status)
    health = _call(Client.health)
    dismiss_health = _call(Client.dismiss_health)
    bucket = _call(Client.bucket)
    set_time_back = _call(Client.set_time_back)
    claim_bucket = _call(Client.claim_bucket)
    move_out_of_bucket = _call(Client.move_out_of_bucket)
    node = _call(Client.node)
    add_node = _call(Client.add_node)
    create_join_token = _call(Client.create_join_token)
    certificates = _call(Client.certificates)
    order_certificates = _call(Client.order_certificates)
    replace_certificates = _call(Client.replace_certificates)
    dns = _call(Client.dns)
    former_domains = _call(Client.former_domains)
    drop_former_domain = _call(Client.drop_former_domain)
    remove_node = _call(Client.remove_node)
    promote_node = _call(Client.promote_node)
    demote_node = _call(Client.demote_node)
    transfer_leadership = _call(Client.transfer_leadership)
    retention = _call(Client.retention)
    set_retention = _call(Client.set_retention)
    delete_retention = _call(Client.delete_retention)
    audit = _call(Client.audit)
    audit_limit = _call(Client.audit_limit)
    set_audit_limit = _call(Client.set_audit_limit)
