"""Sends the same requests to two workers while their team changes. Answers and logs must be equal.

One worker has the whole fast path. Beside it is one that has only the ASGI application, or one that parses every head.
Only the second gets broken HTTP: the application answers some requests before their bodies, and the fast path after.
"""

from __future__ import annotations

import asyncio
import re
import tempfile
from collections import Counter
from hashlib import sha256
from pathlib import Path

import orjson

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role, SessionKind
from raftchat.chat.commands import KIND_POST, Command, RoomTrim, delete_message, remove_room, trim_json, trim_rooms
from raftchat.chat.rooms import access_commands as access
from raftchat.chat.rooms.my_rooms import Mark, set_marks
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.team.commands import set_closed
from raftchat.config import FEATURE_LEVEL, FEATURE_LEVEL_OLDEST
from raftchat.ipc.frames import Refusal
from raftchat.server.drivers.fast_path.commands import CommandCycle
from tests.support.fuzz import Mutator
from tests.support.server.socketless_worker import Connection, Way, Worker
from tests.support.steady_loop import run_steadily
from tests.sweeps.differential import bodies

_STEPS = 150
_ROOT = By(LOCAL_ADMIN, "")
_NAMES = ("ann", "bob", "ann lee", 'z"oë')
_OTHER_ORIGIN = "https://other.example"
_ROOMS = (b"a", b"a", b"a", b"b", b"secret", b"%C3%A9")
_ODD_ROOMS = (b"%zz", b"a%2Fb", b"..", b"r" * 300, b"a?x=1", b"a/", b"a#b", b"%00")
_EMOJI = (b"%F0%9F%91%8D", b"%E2%9D%A4", b"%E2%9D%A4%EF%B8%8F")
_ODD_KEYS = (b"k", b'"k"', b'a"b', b'"a\\"b"', b"a\\b", b"k" * 255, b"k" * 256, b"", b"a b", b" k", b"k ", b"\xc3\xa9")
_ORIGINS = (b"http://chat", b"http://chat", _OTHER_ORIGIN.encode(), b"https://foreign.example")
_ODD_FIELDS = (b"Connection: close", b"Idempotency-Key: again", b"Idempotency-Key:tight", b"Content-Type: text/plain")
_BROKEN_FIELDS = (
    *(b"Content-Length: 4", b"content-length:4", b" folded", b"Transfer-Encoding: chunked", b"Expect: 100-continue"),
    *(b"Broken", b"X: a\nb", b"X: a\rb", b"X: " + b"x" * 1900, b"X: " + b"x" * 4000, b"Idempotency-Key : k"),
)
_ANSWER = re.compile(rb"(HTTP/1.1 \d+) .*?\r\n(.*?)\r\n\r\n(.*?)(?=HTTP/1.1 \d\d\d |\Z)", re.DOTALL)


def _answers(written: bytes) -> list[tuple[bytes, list[bytes], bytes]]:
    """The order of headers means nothing."""
    return [(status, sorted(fields.split(b"\r\n")), body) for status, fields, body in _ANSWER.findall(written)]


class _Story:
    def __init__(self, seed: int, directory: Path, other: Way) -> None:
        self._mutator = Mutator(seed)
        self._random = random = self._mutator.random
        self._breaks_http = other == "parser"
        self._auth = random.choice(("optional", "optional", "optional", "open", "required"))
        settings = {"auth": self._auth, "message_size_max_bytes": 60, "allow_origins": (_OTHER_ORIGIN,)}
        level = random.choice((FEATURE_LEVEL_OLDEST, *[FEATURE_LEVEL] * 3))
        self.workers = [Worker(directory / way, way, level, **settings) for way in ("C", other)]
        self._connections = [Connection(worker) for worker in self.workers]
        self._accounts: list[int] = []
        self._tokens: list[bytes] = [b"unknown"]
        self._clients: list[tuple[list[bytes], bool]] = []
        """Their header fields, and whether they are guests."""
        self._sent: list[bytes] = []
        self._replies: list[bytes] = []
        """The requests that were stored as replies."""
        self._posts: dict[bytes, list[int]] = {}
        """IDs by room. The first few of each are the usual parents."""
        self.cases: Counter[str] = Counter()

    async def run(self) -> None:
        random = self._random
        for name in _NAMES if random.random() < 0.9 else ():
            role = Role.ADMIN if name == "ann" and random.random() < 0.7 else Role.MEMBER
            self._accounts.append(await self._commit(accounts.register(name, "hash", role, _ROOT)))
            await self._log_in(self._accounts[-1])
        for account in self._accounts[:1]:
            await self._commit(access.make_private(b"secret", By(account, "")))
        self._clients = [self._client() for _ in range(4)]
        for _ in range(_STEPS):
            if random.random() < 0.1:
                await self._change()
            await self._exchange()
            if random.random() < 0.5:
                await self._exchange(self._command())
            if self._replies and random.random() < 0.3:
                await self._exchange(self._reply_again())
        if not self._breaks_http:
            await self._burst()

    async def _commit(self, command: Command) -> int:
        return max([await worker.commit(command) for worker in self.workers])

    async def _log_in(self, account: int) -> None:
        random, token = self._random, b"token%d" % len(self._tokens)
        rooms, lifetime_ms = random.choice((None, None, None, ["a"])), random.choice((10**9, 10**9, 2500))
        digest = sha256(token).digest()
        await self._commit(
            accounts.begin_session(account, digest, SessionKind.API, lifetime_ms=lifetime_ms, rooms=rooms)
        )
        self._tokens.append(token)

    async def _change(self) -> None:
        random, state = self._random, self.workers[0].services.replica.state
        self._clients[random.randrange(len(self._clients))] = self._client()
        for worker in self.workers:
            worker.raft.time_ms += 500
        commands = [remove_room(b"a")]
        if state.applied_index:
            commands += self._expiry(self._parent(b"a"))
            commands.append(delete_message(b"a", self._parent(b"a"), 0))
        if self._accounts:
            account, owner = random.choice(self._accounts), By(self._accounts[0], "")
            commands += [
                random.choice((accounts.disable, accounts.enable, accounts.enable))(account, _ROOT),
                accounts.revoke(account, None),
                access.set_member(b"secret", account, access.RoomRole.MEMBER, owner),
                access.remove_member(b"secret", account, owner),
            ]
            await self._log_in(account)
            if account in state.accounts.by_id:
                session = max(state.accounts.by_id[account].sessions, default=0)
                commands.append(set_marks([Mark(account, session, "a", joined=False)]))
        commands.append(set_closed(_ROOT, closed=random.random() < 0.3))
        settings = ChangeSettings(archived=random.random() < 0.2, announcements=random.random() < 0.6)
        commands.append(settings.command(random.choice((b"a", b"b"))))
        command = random.choice(commands)
        if self._replies and random.random() < 0.3:
            await self._exchange_behind(command)
        else:
            await self._commit(command)
        if random.random() < 0.3:
            self._posts.pop(b"a", None)

    def _expiry(self, last_id: int) -> list[Command]:
        """The command with which retention removes the messages of room `a` up to this ID, if there are any."""
        replica = self.workers[0].services.replica
        if (room := replica.state.room(b"a")) is None or not 0 < room.first_id <= last_id:
            return []
        trim = replica.reader.trim(
            b"a", room.floor, replica.applied_index, messages=0, bytes=0, before_ms=0, below=last_id + 1
        )
        return [trim_rooms([trim_json(RoomTrim(b"a", room.floor, *trim))])]

    async def _exchange_behind(self, command: Command) -> None:
        """Commit a command elsewhere. The workers get a reply before they hear of it."""
        for worker in self.workers:
            worker.append(command)
        await self._exchange(self._reply_again())

    def _client(self) -> tuple[list[bytes], bool]:
        random = self._random
        token = random.choice(self._tokens[-4:])
        fields = [b"Host: chat", b"Content-Type: application/json"]
        login = random.choice((b"Authorization: Bearer ", b"Authorization: Bearer ", b"Cookie: raftchat=", None))
        if login is not None:
            fields.append(login + token)
        # With `--auth open`, the fast path does not look at a guest's origin.
        origins = _ORIGINS[:-1] if self._auth == "open" and login is None else _ORIGINS
        if random.random() < (0.9 if login == b"Cookie: raftchat=" else 0.2):
            fields.append(b"Origin: " + random.choice(origins))
        fields.append(random.choice((b"Content-Length: <size>", b"content-length: <size>")))
        if random.random() < 0.7:
            fields.append(random.choice((b"Idempotency-Key: <key>", b"idempotency-key: <key>")))
        random.shuffle(fields)
        return fields, login is None

    def _parent(self, room: bytes) -> int:
        random = self._random
        if (posts := self._posts.get(room)) and random.random() < 0.85:
            return random.choice((*posts[:2], *posts[:2], posts[-1]))
        return max(1, self.workers[0].raft.log.last_index - random.randrange(4))

    def _request(self, *, odd_keys: bool = True) -> bytes:
        random = self._random

        def mostly(usual: bytes, *odd: bytes) -> bytes:
            return random.choice(odd) if random.random() < 0.06 else usual

        fields, is_guest = random.choice(self._clients)
        room = mostly(random.choice(_ROOMS), *_ODD_ROOMS)
        if random.random() < 0.08:
            kept = [field for field in fields if b"<" not in field and not field.startswith(b"Origin")]
            return b"\r\n".join((b"GET /rooms/%b?limit=3 HTTP/1.1" % random.choice(_ROOMS), *kept, b"", b""))
        members = [b'"User":"%b"' % mostly(b"guest", b"ann", b"", b"\\u00e9")] if is_guest or mostly(b"", b"x") else []
        if random.random() < 0.4:
            members.append(b'"ReplyTo":%d' % self._parent(room))
            members += random.sample(
                (b'"ThreadOnly":true', b'"KeepUnread":true', b'"ThreadOnly":1'), random.randrange(3)
            )
        body = bodies.body(self._mutator, members, 0.04)
        if random.random() < 0.04:
            fields = [*fields, random.choice(_ODD_FIELDS + _BROKEN_FIELDS * self._breaks_http)]
            random.shuffle(fields)
        size = b"%d" % len(body)
        if self._breaks_http:
            size = mostly(
                size, b"0" + size, size + b" ", b"+" + size, b"0", b"%d" % (len(body) - 1), b"9" * 7, b"9" * 20
            )
            room = mostly(room, b"a%cb" % random.randrange(256))
        key = mostly(random.randbytes(8).hex().encode(), *(_ODD_KEYS if odd_keys else [b""]))
        head = b"\r\n".join((b"POST /rooms/%b HTTP/1.1" % room, *fields, b"", b""))
        head = head.replace(b"<size>", size).replace(b"<key>", key)
        return (self._mutator.one_of([head]) if self._breaks_http and random.random() < 0.1 else head) + body

    def _command(self) -> bytes:
        """A reaction, an edit or a change of one's record of a room."""
        random = self._random

        def mostly(usual: bytes, *odd: bytes) -> bytes:
            return random.choice(odd) if random.random() < 0.06 else usual

        fields, _ = random.choice(self._clients)
        room = mostly(random.choice(_ROOMS), *_ODD_ROOMS)
        message = b"/rooms/%b/messages/%b" % (room, mostly(b"%d" % self._parent(room), b"0", b"x", b"", b"9" * 20))
        emoji = mostly(random.choice(_EMOJI), b"x", b"%zz", b":own:", b"%F0%9F%91%8D?x=1", b"%F0%9F%91%8D/", b"")
        if self._breaks_http:
            emoji = mostly(emoji, b"a%cb" % random.randrange(256))
        target, body = random.choice(
            (
                *((b"%b %b/reactions/%b" % (method, message, emoji), b"") for method in (b"PUT", b"PUT", b"DELETE")),
                (b"PATCH " + message, bodies.body(self._mutator, [], 0.04)),
                (b"PUT /me/rooms/" + room, mostly(b'{"Starred":true}', b"", b"[]", b'{"Joined":false}')),
            )
        )
        if not body and random.random() < 0.9:
            fields = [field for field in fields if b"<key>" not in field and not field.startswith(b"Content-Type")]
        if random.random() < 0.04:
            fields = [*fields, random.choice(_ODD_FIELDS + _BROKEN_FIELDS * self._breaks_http)]
        head = b"\r\n".join((target + b" HTTP/1.1", *fields, b"", b""))
        return head.replace(b"<size>", b"%d" % len(body)).replace(b"<key>", random.randbytes(8).hex().encode()) + body

    def _reply_again(self) -> bytes:
        """A recent reply with a new key, so that its permit and parent are likely to be cached."""
        key = self._random.randbytes(8).hex().encode()
        return re.sub(rb"(?<=ey: )[0-9a-f]{16}", key, self._random.choice(self._replies[-3:]))

    def _reads(self, request: bytes) -> list[bytes]:
        chance, body_at = self._random.random(), request.find(b"\r\n\r\n") + 4
        if chance < 0.2:
            return [request[:body_at], request[body_at:]]
        if chance < 0.25:
            return [request[:body_at], *self._mutator.chunks(request[body_at:])]
        if chance < 0.3:
            return list(self._mutator.chunks(request))
        return [request, self._request()] if chance < 0.35 and self._breaks_http else [request]

    async def _exchange(self, request: bytes | None = None) -> None:
        random = self._random
        if request is None:
            request = random.choice(self._sent[-10:]) if self._sent and random.random() < 0.1 else self._request()
        self._sent.append(request)
        reads = [each for each in self._reads(request) if each]
        refusal = random.choice((Refusal.LOST, Refusal.DISK_FULL)) if random.random() < 0.03 else None
        is_leaderless = random.random() < 0.02
        results = []
        for worker, connection in zip(self.workers, self._connections, strict=True):
            worker.raft.refuse, worker.raft.leaderless_reads = refusal, is_leaderless and self._breaks_http
            for data in reads:
                connection.send(data)
            if not results:
                self.cases["in C" if connection.is_in_c else "in Python"] += 1
                self.cases["replies in C"] += connection.is_in_c and b"ReplyTo" in request
                self.cases["commands without ASGI"] += isinstance(connection.protocol.cycle, CommandCycle)
            await worker.settle()
            if worker.services.replica.applied_index < worker.raft.committed:
                worker.raft.commit()
                await worker.settle()
            written = connection.take()
            if not written and not connection.transport.closing:
                connection.protocol.eof_received()
                await worker.settle()
                connection.transport.close()
            results.append((_answers(written + connection.take()), connection.transport.closing, worker.new_entries()))
        assert results[0] == results[1], f"{reads}\nC:      {results[0]}\nPython: {results[1]}"
        for entry in results[0][2]:
            if entry.kind == KIND_POST:
                self._posts.setdefault(entry.key, []).append(entry.index)
            if entry.value.startswith(b'"ReplyTo"'):
                self._replies.append(request)
        if self._connections[0].transport.closing:
            for connection in self._connections:
                connection.close()
            self._connections = [Connection(worker) for worker in self.workers]

    async def _burst(self) -> None:
        """Many at once, in batches. Their IDs may differ, so the story ends here."""
        requests = [self._request(odd_keys=False) for _ in range(30)]
        requests = [each for each in requests if each.startswith(b"POST")]
        requests = [each for each in requests if b"again" not in each and b"tight" not in each]
        requests += requests[:1] * self._random.randrange(2)
        results = []
        for worker in self.workers:
            worker.raft.refuse = None
            connections = [await worker.connect() for _ in requests]
            for connection, request in zip(connections, requests, strict=True):
                connection.send(request)
            await worker.settle()
            stored = {entry.index: entry[3:] for entry in worker.new_entries()}
            answers = [orjson.loads(connection.take().partition(b"\r\n\r\n")[2]) for connection in connections]
            results.append([stored[answer["ID"]] if "ID" in answer else answer for answer in answers])
        assert results[0] == results[1], requests


def _fuzz(seed: int, other: Way) -> Counter[str]:
    errors: list[object] = []

    async def run(directory: Path) -> Counter[str]:
        asyncio.get_running_loop().set_exception_handler(lambda loop, context: errors.append(context))
        story = _Story(seed, directory, other)
        try:
            await story.run()
        finally:
            for worker in story.workers:
                worker.close()
        return story.cases

    with tempfile.TemporaryDirectory(prefix="raft-chat-fuzz-") as name:
        cases = run_steadily(run(Path(name)))
    assert not errors
    return cases


def fuzz_beside_asgi(seed: int) -> Counter[str]:
    return _fuzz(seed, "ASGI")


def fuzz_beside_parser(seed: int) -> Counter[str]:
    return _fuzz(seed, "parser")
