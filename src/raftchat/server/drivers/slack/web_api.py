"""Declares a method of the Web API, and reads its arguments.

    @method("pins.add", writes=True)
    async def _add(call: Call) -> Json:
        room, message_id = await call.message("timestamp")
        await pin(call.services, call.writer, room, message_id, on=True)
        return {}

That is all for a method in a module that `methods/__init__.py` lists. It returns the members of its answer besides
`ok`, or raises SlackError or Problem.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property, partial
from typing import Any, NamedTuple

import orjson
from starlette.types import Scope

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.actions.read_access import reach_room, stored_message
from raftchat.server.core.actions.writers import Writer, admit
from raftchat.server.core.http.body import client_state
from raftchat.server.core.http.host_and_tls import request_origin
from raftchat.server.core.http.idempotency import idempotency_key
from raftchat.server.core.http.paths import proxy_prefix
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.unknown_names import RESTRICTIONS, dropped_restriction
from raftchat.server.core.services.read_queue import ReadQueue, Requester
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.slack_ts import message_of
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.errors import SlackError, invalid_argument
from raftchat.server.drivers.slack.shapes import Json, Shapes

Handler = Callable[["Call"], Awaitable[Json]]


class Method(NamedTuple):
    handler: Handler
    writes: bool
    """The call has passed `admit`, and has a `writer`. Any other call begins with a worker that has caught up."""
    counts: bool
    """False for a write that does not count for `--post-rate`."""
    own_token: bool
    """It takes a token that is no session's, and checks `Call.token` itself."""
    errors: Mapping[str, str]
    """Slack's names for the codes of problems, where this method has its own."""
    restrictions: Sequence[str]
    """The arguments that restrict which only this method reads. Other writes refuse them."""


METHODS: dict[str, Method] = {}
_RESTRICTIONS = RESTRICTIONS | {"threadts"}


def method(
    name: str,
    *,
    writes: bool = False,
    counts: bool = True,
    own_token: bool = False,
    errors: Mapping[str, str] | None = None,
    restrictions: Sequence[str] = (),
) -> Callable[[Handler], Handler]:
    def declare(handler: Handler) -> Handler:
        assert name not in METHODS, f"{name} is declared already"
        METHODS[name] = Method(handler, writes, counts, own_token, errors or {}, restrictions)
        return handler

    return declare


def base_url_of(services: Services, scope: Scope) -> str:
    """The chat's address as the client used it. A program may not reach the one that people use."""
    return request_origin(services.config, scope) + proxy_prefix(scope["headers"]).decode()


class _CaughtUp:
    """The `Consistency` of a call that has caught up already, and needs no second round with the leader."""

    def local(self) -> bool:
        return True

    def min_index(self) -> int:
        return 0


@dataclass
class Call:
    """Methods that read an argument take it from JSON or from a form, in which all values are text."""

    services: Services
    scope: Scope
    token: str
    caller: Caller
    arguments: Json
    warnings: dict[str, str] = field(default_factory=dict)
    """Details by name."""

    @property
    def session(self) -> Session:
        assert self.caller.session is not None, "a method with its own token has no session"
        return self.caller.session

    @property
    def writer(self) -> Writer:
        assert isinstance(self.caller, Writer), "the method does not declare that it writes"
        return self.caller

    @property
    def base_url(self) -> str:
        return base_url_of(self.services, self.scope)

    @cached_property
    def shapes(self) -> Shapes:
        return Shapes(self.services, self.session, self.base_url)

    def text(self, name: str, *, required: bool = False) -> str:
        """Empty if it is missing."""
        value = self.arguments.get(name)
        if isinstance(value, list | dict):
            raise invalid_argument(f"must provide a string [json-pointer:/{name}]")
        if required and value in (None, ""):
            raise invalid_argument(f"missing required field: {name}")
        return "" if value is None else value if isinstance(value, str) else str(value).lower()

    def flag(self, name: str, *, default: bool = False) -> bool:
        return text.lower() in ("1", "true") if (text := self.text(name)) else default

    def restriction(self, name: str) -> bool:
        """A flag for which a value such as `yes` must not count as false."""
        if self.text(name).lower() not in ("", "0", "1", "false", "true"):
            raise invalid_argument(f"must provide a boolean [json-pointer:/{name}]")
        return self.flag(name)

    def refuse_dropped_restriction(self, *read: str) -> None:
        """Slack ignores unknown arguments. A write must not, if one restricts. `read`: those that it honours."""
        if (name := dropped_restriction(self.arguments, ("thread_ts", *read), _RESTRICTIONS)) is not None:
            raise invalid_argument(f"would be ignored, so nothing was done [json-pointer:/{name[:40]}]")

    def number(self, name: str, *, required: bool = False) -> int:
        """0 if it is missing."""
        if (number := whole_number(self.text(name, required=required) or "0")) is None:
            raise invalid_argument(f"must provide a whole number [json-pointer:/{name}]")
        return number

    def array(self, name: str, error: str = "invalid_arguments") -> list[Any]:
        """A form has it as JSON. Empty if it is missing."""
        if not isinstance(value := self._decoded(name), list | None):
            raise SlackError(error, f"must provide an array [json-pointer:/{name}]")
        return value or []

    def object(self, name: str, error: str = "invalid_arguments") -> Json:
        """Like `array`."""
        if not isinstance(value := self._decoded(name), dict | None):
            raise SlackError(error, f"must provide an object [json-pointer:/{name}]")
        return value or {}

    def _decoded(self, name: str) -> Any:
        value = self.arguments.get(name)
        try:
            return orjson.loads(value or "null") if isinstance(value, str) else value
        except orjson.JSONDecodeError:
            return value

    def idempotency_key(self) -> bytes | None:
        return idempotency_key(self.scope["headers"], self.services.config.key_size_max_bytes)

    def words(self, name: str) -> list[str]:
        """A list with commas."""
        value = self.arguments.get(name)
        words = value if isinstance(value, list) else self.text(name).split(",")
        if not all(isinstance(word, str) for word in words):
            raise invalid_argument(f"must provide strings [json-pointer:/{name}]")
        return [word.strip() for word in words if word.strip()]

    def person(self, user: str) -> Account | None:
        """The account with this ID, if the caller may see it."""
        return self.services.visibility.person(self.session, ids.account_of(self.services.replica.state, user))

    def warn(self, name: str, detail: str) -> None:
        """The call succeeds, but not as Slack's would."""
        self.warnings[name] = detail

    def require_invited(self, room: bytes) -> None:
        """A bot that must be invited neither reads nor writes a public room that it is not in."""
        state, account = self.services.replica.state, self.session.account.id
        if state.bots.options_of(account).invited_only and not is_in_room(state, account, room):
            raise SlackError("not_in_channel", "Add the bot to the room, or call conversations.join.")

    async def room(self, name: str = "channel") -> bytes:
        """The room of a channel's ID, once the caller is known to see it. Raises Problem as `reach_room`."""
        if (room := ids.room_of(self.text(name, required=True))) is None:
            raise SlackError("channel_not_found")
        return await self.reach(room)

    async def reach(self, room: bytes, *, caught_up: bool = False, to_post: bool = False) -> bytes:
        must_wait = isinstance(self.caller, Writer) and not caught_up
        await reach_room(self.services, self.caller, room, None if must_wait else _CaughtUp(), to_post=to_post)
        return room

    def admit_again(self) -> None:
        """Count a further write of the same call. Raises Problem as `admit`."""
        admit(self.services, self.caller)

    async def queued[T](self, queue: ReadQueue, read: Callable[[TimeSlices], Awaitable[T]]) -> T:
        """Run an expensive read in slices. Rights may change meanwhile. Raises as `ReadQueue.run`."""
        return await queue.run(Requester(self.session.account.id, partial(client_state, self.scope)), read)

    async def message(self, name: str = "ts") -> tuple[bytes, int]:
        """The room of `channel`, and the ID of the live message whose `ts` is in the argument `name`."""
        ts, room = self.text(name, required=True), await self.room()
        message_id = message_of(self.services.replica, room, ts)
        if message_id is None or stored_message(self.services, room, message_id) is None:
            raise SlackError("message_not_found")
        return room, message_id
