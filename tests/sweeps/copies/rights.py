"""Asks a worker what each account and a guest can see and do in a data directory."""

import hashlib
from functools import partial
from typing import NamedTuple

from raftchat import _log
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, SessionKind, begin_session
from raftchat.chat.bots.bots import ChangeBot, Tokens
from raftchat.chat.conversation.confirmations import CONFIRMED
from raftchat.datadir import snapshot
from tests.support.rest import bearer
from tests.support.server.lived_in import FAR_MS
from tests.support.server.people import FAST
from tests.support.server.team import PROXY
from tests.support.server.worker import running

GUEST = "a guest"


class Right(NamedTuple):
    """One thing that somebody can see or do. It has no IDs, which differ after an import."""

    who: str
    verb: str
    subject: str
    """The name of a room or a person, or a file's hash."""
    detail: object = None


def rights_in(directory, room_names, files):
    """The set of everybody's rights. This tries posts and other writes, so it changes the directory."""

    def prepare(raft):
        raft.snapshot = next(iter(snapshot.paths(str(directory / "snapshots"))), None)
        raft.lead = partial(raft.lead, 2)  # A leader would post notices meanwhile.

    with running(directory, config=FAST, prepare=prepare) as worker:
        worker.client.headers.update(PROXY)
        state = worker.server._replica.state
        visitors = [_Visitor(worker, who, token) for who, token in worker.call(lambda: _log_in(worker, state))]
        rooms = sorted({name.decode() for name in room_names} | {key.decode() for key in state.access.rooms})
        found = {right for each in visitors for right in each.reading(rooms, files)}
        for item in state.schedule.rows.due(0):
            found.add(Right(state.accounts.by_id[item.account].name, "is told of a failure in", item.key.decode()))
        for account in (each for each in state.accounts.by_id.values() if each.disabled):  # They cannot be asked.
            for item in state.schedule.rows.of_account(account.id):
                verb = "has a failed message for" if item.failure else "will post to"
                found.add(Right(account.name, verb, item.key.decode()))
        return found | {right for each in visitors for right in each.writing(rooms)}


def _log_in(worker, state):
    tokens = [(GUEST, "")]
    for account in [each for each in state.accounts.by_id.values() if not each.disabled]:
        token = f"rct_{account.id:043}"
        digest = hashlib.sha256(token.encode()).digest()
        if account.id in state.bots.by_id:
            command = ChangeBot(account.id, tokens=Tokens(digest.hex(), "c" * 64), by=LOCAL_ADMIN, address="").command()
        elif not account.is_bot:
            command = begin_session(account.id, digest, SessionKind.LOGIN, lifetime_ms=FAR_MS)
        else:
            continue
        worker.raft.append(_log.pack(*command))
        tokens.append((account.name, token))
    worker.raft.commit()
    return tokens


class _Visitor:
    def __init__(self, worker, who, token):
        self._client, self._who, self._headers = worker.client, who, bearer(token)
        self._right = partial(Right, who)
        self._own = []
        """Room, ID and text of the messages under its name."""
        self._first = {}
        """By room: the ID of its oldest first message."""
        self._asking = []
        """Room, ID and text of the messages that ask for confirmation."""

    def _ask(self, method, path, body=None):
        answer = self._client.request(method, path, json=body, headers=self._headers)
        assert answer.is_success or answer.status_code in (401, 403, 404, 409, 410), (method, path, answer.text)
        assert answer.status_code != 401 or self._who == GUEST, (self._who, answer.text)
        return answer

    def _get(self, path, field=None):
        """The answer, or one of its fields. Empty if the request is refused."""
        answer = self._ask("GET", path)
        if not answer.is_success:
            return []
        return answer.json()[field] if field else answer.json()

    def reading(self, rooms, files):
        right = self._right
        for person in self._get("/team/people", "People"):
            yield right("sees the person", person["User"], (person.get("Role"), person.get("Disabled")))
            yield right(
                "sees the availability of", person["User"], str(self._get(f"/users/{person['User']}/availability"))
            )
        yield from (right("downloads", digest) for digest in files if self._ask("GET", f"/files/{digest}/a").is_success)
        for room in self._get("/me/rooms"):
            is_joined = room["Joined"] and "Invited" not in room  # That lasts only while something is unread.
            yield right("has in its list", room["Name"], (is_joined, room["Starred"], room["Notify"]))
            yield right("has in a section", room["Name"], room.get("Section"))
        yield from (right("has the section", each["Name"], each["Collapsed"]) for each in self._get("/me/sections"))
        yield from (right("can restore", room["Name"]) for room in self._get("/team/trash"))
        for item in self._get("/me/scheduled"):
            yield right("has a failed message for" if "Error" in item else "will post to", item["RoomName"])
        for query in ("", "by=me", "state=done", "by=me&state=done"):
            yield from (right("lists a task of", row["RoomName"], query) for row in self._get(f"/me/tasks?{query}"))
        if push := self._get("/team/push"):
            yield right("finds pushes", "pushes", (push["On"], *push.get("Allowed", ())))
        yield right("may invite", "people", bool(self._get("/me/rights", "Invites")))
        yield from (right("owns", room) for room in self._get("/me/rights", "OwnRooms"))
        yield from (right("sees owners of", one["Name"], str(one.get("Owners"))) for one in self._get("/team/groups"))
        listed = self._get("/rooms")
        yield from (right("sees the room", room) for room in listed)
        for room in rooms:
            yield from self._messages(room)
        for room in listed:
            yield from self._about(room)

    def _about(self, room):
        right, path = self._right, f"/rooms/{room}"
        yield from (right("sees a member of", room, (one["User"], one["Role"])) for one in self._get(f"{path}/members"))
        yield from (right("sees somebody in", room, name) for name in self._get(f"{path}/people", "Users"))
        yield from (right("sees a hook of", room, hook["Label"]) for hook in self._get(f"{path}/hooks"))
        if note := self._get(f"{path}/note"):
            yield right("reads the note of", room, (note["Text"], note.get("User")))
        yield right("sees the retention of", room, str(self._get(f"{path}/retention")))

    def _messages(self, room):
        right, threads = self._right, {}
        for message in self._get(f"/rooms/{room}?limit=200&placeholders=true"):
            text = message["Message"].partition("\n")[0]  # An import names a missing file in a further line.
            reactions = frozenset(
                (each["Emoji"], user) for each in message.get("Reactions", ()) for user in each["Users"]
            )
            marks = map(message.get, ("ThreadOnly", "Pinned", "Gone", "Replies", "Confirm", "Urgent"))
            yield right("reads in", room, (text, message["User"], reactions, *marks))
            if "Confirm" in message:
                self._asking.append((room, message["ID"], text))
                if answers := self._get(f"/rooms/{room}/messages/{message['ID']}/missing"):
                    yield right("sees who is missing in", room, (text, answers["Asked"], *answers["Missing"]))
            if task := message.get("Task"):
                yield right("sees a task in", room, (text, *task.items()))
            if "Thread" in message:
                threads.setdefault(message["Thread"], text)
            elif "Gone" not in message:
                self._first.setdefault(room, message["ID"])
            if message["User"] == self._who:
                self._own.append((room, message["ID"], text))
        for root in threads:
            texts = [each["Message"].partition("\n")[0] for each in self._get(f"/rooms/{room}?thread={root}")]
            yield right("reads a thread in", room, tuple(texts))
        for thread in self._get(f"/me/threads/{room}?ids={','.join(map(str, threads))}") if threads else ():
            if thread["Following"]:
                yield right("follows a thread in", room, threads[thread["ID"]])

    def writing(self, rooms):
        for room, id, text in self._own:
            if self._ask("PATCH", f"/rooms/{room}/messages/{id}", {"Message": "edited"}).is_success:
                yield self._right("edits in", room, text)
        for room, id, text in self._asking:
            if self._ask("PUT", f"/rooms/{room}/messages/{id}/reactions/{CONFIRMED}").is_success:
                yield self._right("confirms in", room, text)
        for room, id in self._first.items():
            if self._ask("PUT", f"/rooms/{room}/messages/{id}/task", {"State": "open"}).is_success:
                yield self._right("opens a task in", room)
        for room in rooms:
            self._ask("PUT", f"/rooms/{room}", {"Create": True})  # A name that is free again can be taken.
            if self._ask("POST", f"/rooms/{room}", {"User": self._who, "Message": "hello"}).is_success:
                yield self._right("posts to", room)
            note = {"Text": self._who, "Base": self._get(f"/rooms/{room}/note", "Text") or ""}
            if self._ask("PUT", f"/rooms/{room}/note", note).is_success:
                yield self._right("edits the note of", room)
