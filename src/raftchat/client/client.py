"""The REST client. It retries each request, node after node, until it gets a final answer."""

from __future__ import annotations

import asyncio
import json
import uuid
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from datetime import datetime
from random import Random
from ssl import PROTOCOL_TLS_CLIENT, SSLContext, create_default_context
from typing import Any
from urllib.parse import quote

try:
    import httpx2
except ModuleNotFoundError as error:
    raise ModuleNotFoundError(f"{error}: pip install '.[client]' in the repository", name=error.name) from None

from raftchat.client.conversation import Conversation
from raftchat.client.errors import Problem, Refused, Unknown, Unreachable
from raftchat.client.files import Body, Files
from raftchat.client.hooks import Hooks
from raftchat.client.nodes import Nodes
from raftchat.client.search import SearchCalls
from raftchat.client.social import Social
from raftchat.client.stream import Stream
from raftchat.client.team import Team
from raftchat.client.timing import Backoff, Clock, LoopClock, retry_after_s
from raftchat.client.types import File, Message, MyRoom, Page, Posted, Room, RoomMember, RoomPage

_CONNECT_TIMEOUT_S = 3.0
_PAGE_LIMIT = 1000
_KEY_MAX_CHARS = 255

# 429 and 503 ask for a retry, and 507 ends once there is space. The others come from a proxy or from one node's fault.
_RETRYABLE = frozenset((408, 429, 500, 502, 503, 504, 507))
# After these errors, no part of the request was sent.
_NOT_SENT = (httpx2.ConnectError, httpx2.ConnectTimeout, httpx2.PoolTimeout, httpx2.LocalProtocolError)


class Client(SearchCalls):
    """A client for one cluster, and an async context manager. Many tasks may share it.

    `urls` are the nodes' HTTP URLs, in order of preference. A request is retried for at most `patience_s`, and leaves a
    node that is silent for `timeout_s`. Once the answer to a read has begun, only a pause of `timeout_s` ends it.

    `token` is a login or API token, with outer white space ignored; None for a guest. `ssl` verifies `https://` nodes,
    for requests and streams; None trusts the system's authorities, or SSL_CERT_FILE. `clock`, `random` and `transport`
    (httpx2's) are for tests. Raises ValueError for invalid URLs, limits or token.
    """

    def __init__(
        self,
        urls: Sequence[str],
        *,
        patience_s: float = 60.0,
        timeout_s: float = 15.0,
        token: str | None = None,
        ssl: SSLContext | None = None,
        clock: Clock | None = None,
        random: Random | None = None,
        transport: httpx2.AsyncBaseTransport | None = None,
        new_key: Callable[[], str] = lambda: uuid.uuid4().hex,
    ) -> None:
        self._nodes = Nodes(urls)
        self._stream_nodes = self._nodes.copy()
        if patience_s <= 0 or timeout_s <= 0:
            raise ValueError("patience_s and timeout_s have to be positive")
        self._patience_s = patience_s
        self._clock = clock or LoopClock()
        self._random = random or Random()
        self._new_key = new_key
        self.hooks = Hooks(self._request, _room)
        self.team = Team(self._request)
        self.conversation = Conversation(self._request, _room)
        self.files = Files(self._request)
        self.social = Social(self._request, _room)
        self._headers = {} if token is None else {"Authorization": f"Bearer {_token(token)}"}
        if ssl is None:
            encrypted = any(url.startswith("https:") for url in self._nodes.urls)
            # Reading the system's authorities takes longer than a post.
            ssl = create_default_context() if encrypted else SSLContext(PROTOCOL_TLS_CLIENT)
        self._ssl = ssl
        self._http = httpx2.AsyncClient(
            # This timeout restarts with each chunk. `_attempt` limits the total time.
            timeout=httpx2.Timeout(timeout_s, connect=min(timeout_s, _CONNECT_TIMEOUT_S)),
            follow_redirects=False,
            trust_env=False,
            verify=ssl,
            transport=transport,
        )

    async def __aenter__(self) -> Client:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Close the connections. Streams close by themselves."""
        await self._http.aclose()

    async def login(self, user: str, password: str) -> None:
        """Use this account until `logout`, also in new streams. Raises as `set_private` does."""
        answer = await self._request("POST", "/login", json={"User": user, "Password": password})
        self._headers["Authorization"] = f"Bearer {_token(answer.json()['Token'])}"
        self._http.cookies.clear()  # The login cookie is for browsers.

    async def logout(self) -> None:
        """End the login and invalidate its token. Raises as `set_private` does."""
        await self._request("POST", "/logout")
        self._headers.pop("Authorization", None)

    async def post(
        self,
        room: str,
        user: str | None,
        text: str,
        *,
        key: str | None = None,
        reply_to: int | None = None,
        files: Sequence[File] = (),
    ) -> Posted:
        """Post once, however many attempts it takes. Pass `key` to retry an earlier post.

        `user` None means the token's account. Raises Refused, Unreachable (certainly not posted) or Unknown (may be
        posted; retry with its key). Raises ValueError unless the key has 1 to 255 visible ASCII characters.
        """
        key = self._new_key() if key is None else key
        if not _is_visible(key) or len(key) > _KEY_MAX_CHARS:
            raise ValueError(f"a key has 1 to {_KEY_MAX_CHARS} visible characters of ASCII")
        given = {
            "Message": text,
            "User": user,
            "ReplyTo": reply_to,
            "Files": [file.to_json() for file in files] or None,
        }
        body = json.dumps({name: value for name, value in given.items() if value is not None}).encode()
        headers = {"Idempotency-Key": key, "Content-Type": "application/json"}
        response = await self._request("POST", _room(room), content=body, headers=headers, key=key)
        answer = response.json()
        before = "idempotent-replayed" in response.headers
        return Posted(answer["ID"], datetime.fromisoformat(answer["PostedAt"]), key, before)

    async def messages(
        self,
        room: str,
        *,
        before: int | None = None,
        after: int | None = None,
        around: int | None = None,
        thread: int | None = None,
        limit: int = 100,
        min_index: int | None = None,
        local: bool = False,
    ) -> Page:
        """The newest messages, or those next to an ID; an unknown room has none. Raises Refused, Unreachable.

        `thread`: only the thread that this message begins or is in.
        """
        given = {"before": before, "after": after, "around": around, "thread": thread, "min_index": min_index}
        response = await self._request("GET", _room(room), params={"limit": limit, **_read_params(given, local)})
        link = response.headers.get("link", "")
        messages = tuple(Message.from_json(value) for value in response.json())
        return Page(messages, 'rel="prev"' in link, 'rel="next"' in link)

    async def history(self, room: str, *, after: int = 0, thread: int | None = None) -> AsyncIterator[Message]:
        """Every message of a room or thread with a higher ID, oldest first, page by page, until there are no more."""
        while True:
            page = await self.messages(room, after=after, thread=thread, limit=_PAGE_LIMIT)
            for message in page.messages:
                yield message
            if not page.newer or not page.messages:
                return
            after = page.messages[-1].id

    async def message_at(self, room: str, time: datetime) -> int | None:
        """The ID of the room's first message at or after a time, or else of its last one. None: it has none."""
        response = await self._request("GET", f"{_room(room)}/at", params={"time": time.astimezone().isoformat()})
        number: int | None = response.json()["ID"]
        return number

    async def rooms(self, *, prefix: str = "", after: str = "", limit: int = 1000, local: bool = False) -> RoomPage:
        """One page of the list of rooms. Raises Refused, Unreachable."""
        given = {"prefix": prefix or None, "after": after or None}
        params = {"details": "true", "limit": limit, **_read_params(given, local)}
        response = await self._request("GET", "/rooms", params=params)
        more = 'rel="next"' in response.headers.get("link", "")
        return RoomPage(tuple(Room.from_json(value) for value in response.json()), more)

    async def all_rooms(self, *, prefix: str = "") -> AsyncIterator[Room]:
        """Every room, in order of names, page by page."""
        after = ""
        while True:
            page = await self.rooms(prefix=prefix, after=after)
            for room in page.rooms:
                yield room
            if not page.more or not page.rooms:
                return
            after = page.rooms[-1].name

    async def my_rooms(self, *, prefix: str = "") -> AsyncIterator[MyRoom]:
        """Every room as your account has it, in order of names. Raises Refused, Unreachable."""
        params = {"prefix": prefix}
        while True:
            response = await self._request("GET", "/me/rooms", params=params)
            for value in response.json():
                yield MyRoom.from_json(value)
            if "next" not in response.links:
                return
            params = dict(httpx2.URL(response.links["next"]["url"]).params)

    async def set_my_room(
        self,
        room: str,
        *,
        joined: bool | None = None,
        starred: bool | None = None,
        notify: str | None = None,
        read_id: int | None = None,
        back: bool = False,
    ) -> MyRoom:
        """Change what is given. A lower `read_id` counts only with `back`. Raises as `set_private` does."""
        given = {"Joined": joined, "Starred": starred, "Notify": notify, "ReadID": read_id}
        body = {name: value for name, value in given.items() if value is not None}
        response = await self._request("PUT", f"/me{_room(room)}", json=body, params={"back": back})
        return MyRoom.from_json(response.json())

    async def people(self, contains: str = "", *, limit: int = 100) -> tuple[str, ...]:
        """The names of accounts that contain this text. Raises Refused, Unreachable."""
        response = await self._request("GET", "/me/people", params={"contains": contains, "limit": limit})
        return tuple(value["User"] for value in response.json())

    async def create_room(self, room: str) -> None:
        """Create a public room that stays without messages. Raises as `set_private` does."""
        await self._request("PUT", _room(room), json={"Create": True})

    async def set_private(self, room: str, private: bool = True) -> None:
        """Make a room private and become its owner, or make an empty room public again.

        This and changes of members are idempotent, so they are retried. Raises Refused, Unreachable (certainly not
        done) or Unknown (may be done).
        """
        await self._request("PUT", _room(room), json={"Private": private})

    async def members(self, room: str) -> tuple[RoomMember, ...]:
        """The members of a private room. Raises Refused, Unreachable."""
        response = await self._request("GET", f"{_room(room)}/members")
        return tuple(RoomMember.from_json(value) for value in response.json())

    async def let_in(self, room: str, user: str, *, owner: bool = False) -> None:
        """Make an account a member of a private room, or an owner. Raises as `set_private` does."""
        role = {"Role": "owner" if owner else "member"}
        await self._request("PUT", f"{_room(room)}/members/{_segment(user)}", json=role)

    async def take_out(self, room: str, user: str) -> None:
        """Remove an account from a private room. Name yourself to leave. Raises as `set_private` does."""
        await self._request("DELETE", f"{_room(room)}/members/{_segment(user)}")

    async def status(self) -> Mapping[str, Any]:
        """`GET /raft` of one node: members, leader, term, as JSON has them. Raises Refused, Unreachable."""
        answer: Mapping[str, Any] = (await self._request("GET", "/raft")).json()
        return answer

    def stream(
        self,
        rooms: Sequence[str] = (),
        *,
        since: int | None = None,
        epoch: int | None = None,
        me: bool = False,
        heartbeat_s: int | None = None,
        conversation: bool = False,
        presence: bool = False,
    ) -> Stream:
        """Live events of `rooms`, or of all rooms. They start after ID `since` of `epoch`, or on entering.

        `me` adds `MyRoom` and `AccountChanged`. With `heartbeat_s`, a node that is silent three times as long is left.
        `conversation` adds `Changed` and `TopicChanged`.
        `presence` adds `Typing` and `Presence`, and shows you as online.
        """
        backoff = Backoff(self._random)
        return Stream(
            self._stream_nodes,
            rooms,
            since,
            epoch,
            clock=self._clock,
            backoff=backoff,
            ssl=self._ssl,
            headers=self._headers,
            me=me,
            conversation=conversation,
            presence=presence,
            heartbeat_s=heartbeat_s,
        )

    async def _request(
        self,
        method: str,
        path: str,
        *,
        key: str | None = None,
        idempotent: bool = True,
        extra_s: float = 0.0,
        **arguments: Any,
    ) -> httpx2.Response:
        """Retry until there is a final answer. `key` is a post's idempotency key. `extra_s`: time for a large body.

        Raises Refused if the answer is not 2xx, and Unreachable if there is none. Raises Unknown instead if an attempt
        may have changed something: a refusal says nothing about earlier attempts. Unless the request is `idempotent`,
        such an attempt is the last.
        """
        arguments["headers"] = {**self._headers, **arguments.get("headers", {})}
        if extra_s:
            # The node answers only when a majority has copied the body, which is much faster than sending it.
            usual = self._http.timeout
            arguments["timeout"] = httpx2.Timeout(
                usual.write, connect=usual.connect, read=(usual.read or 0) + extra_s / 20
            )
        end_s = self._clock.now_s() + self._patience_s
        backoff = Backoff(self._random)
        may_be_done = False
        while True:
            url = self._nodes.current
            least_s = 0.0
            try:
                response = await self._attempt(end_s + extra_s, method, url, path, **arguments)
            except _NoAnswer as error:
                why = f"{url}: {error}"
                is_cut_short = isinstance(body := arguments.get("content"), Body) and not body.was_read
                may_be_done |= error.was_sent and method != "GET" and not is_cut_short
            else:
                if response.is_success:
                    return response
                problem = _problem(response)
                why = f"{url}: {problem}"
                if response.status_code not in _RETRYABLE:
                    raise Unknown(key, why) if may_be_done else Refused(problem)
                may_be_done |= method != "GET" and (problem.code == "outcome_unknown" or not problem.retryable)
                if response.status_code == 429:
                    least_s = retry_after_s(response.headers.get("retry-after"), response.headers.get("date"))
                # A rate limit concerns the sender. This node is healthy, and the next one may not be.
                if problem.code != "too_many_posts":
                    self._nodes.failed(url)
            delay_s = max(least_s, backoff.failed())
            if self._clock.now_s() + delay_s >= end_s or (may_be_done and not idempotent):
                raise Unknown(key, why) if may_be_done else Unreachable(why)
            await self._clock.sleep_s(delay_s)

    async def _attempt(self, end_s: float, method: str, url: str, path: str, **arguments: Any) -> httpx2.Response:
        """Send the request once to the node at `url`, and record whether the node failed. Raises _NoAnswer."""
        limit_s = end_s - self._clock.now_s()
        kind = _kind(method, path, arguments.get("params", {}))
        asked_s: float | None = None
        was_sent = is_answering = False

        async def trace(event: str, _: object) -> None:
            # The time before the first event is spent waiting for the pool, and says nothing about the node.
            nonlocal asked_s, was_sent
            asked_s = self._clock.now_s() if asked_s is None else asked_s
            was_sent |= event.startswith(("http11.", "http2."))

        try:
            async with (
                asyncio.timeout(limit_s) as limit,
                self._http.stream(method, url + path, extensions={"trace": trace}, **arguments) as response,
            ):
                is_answering = True
                self._nodes.answered(url, kind, self._clock.now_s())
                if method == "GET":
                    # A page may have 8 MiB. Over a slow link, another attempt would come no further than this one.
                    limit.reschedule(None)
                await response.aread()
                return response
        except (asyncio.CancelledError, TimeoutError) as error:
            # The caller cancelled, or `patience_s` is over. The time may have been too short for any node.
            if asked_s is not None and not is_answering:
                self._nodes.gave_up(url, kind, asked_s, self._clock.now_s())
            if isinstance(error, asyncio.CancelledError):
                raise
            raise _NoAnswer(f"no answer within {limit_s:.3g} s", was_sent=was_sent) from None
        except httpx2.RequestError as error:
            # An exhausted pool is not the node's fault.
            if not isinstance(error, httpx2.PoolTimeout):
                self._nodes.failed(url)
            why = str(error) or type(error).__name__
            raise _NoAnswer(why, was_sent=not isinstance(error, _NOT_SENT)) from error


class _NoAnswer(Exception):
    def __init__(self, why: str, *, was_sent: bool) -> None:
        super().__init__(why)
        self.was_sent = was_sent
        """Some of the request may have come to the node."""


def _kind(method: str, path: str, params: Mapping[str, Any]) -> str:
    """Classify a request. A node without a leader answers some kinds at once, and lets the others wait."""
    if method != "GET":
        return "change"
    return "local read" if path == "/raft" or params.get("consistency") == "local" else "read"


def _is_visible(text: str) -> bool:
    return bool(text) and all("!" <= char <= "~" for char in text)


def _token(text: str) -> str:
    """Strip and check a token. The ValueError does not quote it, because errors get logged."""
    token = text.strip()
    if not _is_visible(token):
        raise ValueError("the token is empty, or has characters in it that no token has")
    return token


def _segment(name: str) -> str:
    """A name as one part of a path. Raises ValueError."""
    if not name:
        raise ValueError("the name of a room or user must not be empty")
    # httpx2 would resolve `.` and `..`, and request another path.
    return quote(name, safe="") if name.strip(".") else name.replace(".", "%2E")


def _room(name: str) -> str:
    return f"/rooms/{_segment(name)}"


def _read_params(given: Mapping[str, object], local: bool) -> dict[str, Any]:
    params = {name: value for name, value in given.items() if value is not None}
    return params | ({"consistency": "local"} if local else {})


def _problem(response: httpx2.Response) -> Problem:
    """Parse an error answer. One from a proxy has no code, and does not tell whether the request took effect."""
    try:
        value = response.json()
        return Problem(response.status_code, value["code"], value["detail"], value["retryable"])
    except (ValueError, LookupError, TypeError):
        return Problem(response.status_code, detail=response.reason_phrase)
