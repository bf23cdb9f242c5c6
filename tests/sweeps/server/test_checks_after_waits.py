"""A right or a rule that changes while a request waits is checked again before the request acts or is answered.

`test_revocation_races.py` has more about tokens: nodes that lag, slow bodies on the fast path, queued posts of sockets.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace
from hashlib import sha256
from pathlib import Path
from typing import Any
from urllib.parse import quote

import httpx2
import pytest
from websockets.exceptions import ConnectionClosed

from raftchat.chat.accounts import account_commands
from raftchat.chat.commands import KIND_POST, Command, delete_message, set_retention
from raftchat.chat.files.commands import note_upload
from raftchat.chat.hooks.commands import remove_hook
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms.access_commands import RoomRole, set_member
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.team import commands as team_commands
from raftchat.ipc.file_requests import PIECE_MAX_BYTES
from raftchat.server.core.services.link.raft_link import RaftLink
from raftchat.server.drivers.routes import directory
from raftchat.server.drivers.slack import ids as slack_ids
from tests.support.rest import bearer
from tests.support.server import changes
from tests.support.server.files import Archive
from tests.support.server.people import FAST, PASSWORD, login, member, register
from tests.support.server.sockets import closed
from tests.support.server.team import ADMIN, NAME, TEXT
from tests.support.server.waits import Wait, during
from tests.support.server.worker import Worker, running

PNG = b"\x89PNG\r\n\x1a\n and so on"
ROOM = f"/rooms/{NAME}"
MENTION = {"Message": "hello @zoe"}
"""A post that waits for a read round."""
FORM = "form"
"""In place of a body: a post that brings a file along."""


class Scene(Archive):
    """ada and root administer. zoe and yan own the private room, and yan has posted in it. `hall` is public."""

    def __init__(self, worker: Worker) -> None:
        self.root = member(worker, "root", Role="admin")
        assert register(worker, "ada", token=self.root, Role="admin").status_code == 201
        self.ada, self.guest = login(worker, "ada"), ""
        super().__init__(worker)
        self.commit(set_member(NAME.encode(), self.account("yan"), RoomRole.OWNER, ADMIN))
        self.own = self.post(self.yan).json()["ID"]
        self.say("hall", TEXT)

    def change(self, name: str, user: str) -> Command:
        """One of `changes.py`, at the expense of this user."""
        if name == "revocation":
            return changes.revocation(self.worker, getattr(self, user))
        return getattr(changes, name)(*([] if name in ("archiving", "closing") else [self.account(user)]))

    def send(self, user: str, request: str, body: Any = None) -> httpx2.Response:
        """`request`: a method and a path, in which ID stands for yan's message."""
        method, path = request.replace("ID", str(self.own)).split()
        if body == FORM:
            content = {"data": {"Message": "m"}, "files": {"File": ("a.txt", b"a file")}}
        else:
            content = {"content": body} if isinstance(body, bytes) else {"json": body}
        return self.worker.client.request(method, path, headers=bearer(getattr(self, user)), **content)

    def tool(self, name: str, **arguments: Any) -> httpx2.Response:
        call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": name, "arguments": arguments}}
        return self.send("yan", "POST /mcp", call)

    def slack(self, method: str, **arguments: Any) -> dict[str, Any]:
        channel = slack_ids.channel_id(self.state, NAME.encode())
        return self.send("yan", f"POST /slack/api/{method}", {"channel": channel, **arguments}).json()


@pytest.fixture
def scene(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, request: pytest.FixtureRequest) -> Iterator[Scene]:
    with running(tmp_path, config=replace(FAST, **getattr(request, "param", {}))) as worker:
        scene = Scene(worker)
        monkeypatch.setattr(RaftLink, "files", scene.answer)
        yield scene


def cases(names: str, *rows: tuple[Any, ...]) -> pytest.MarkDecorator:
    """Each row is named by its wait, change, user and request."""
    ids = ["-".join((row[0].name, *row[1:4])) + " form" * (FORM in row) for row in rows]
    return pytest.mark.parametrize(("wait", "change", "user", "asked", *names.split()), rows, ids=ids)


def code_of(answer: httpx2.Response) -> str:
    assert not answer.is_success, answer.text
    return answer.json()["code"]


# Requests that are refused


@cases(
    "body code",
    (Wait.BODY, "revocation", "yan", "PUT /me/activity", {"Active": True}, "token_invalid"),
    (Wait.BODY, "closing", "guest", "PUT /rooms/new", {"Create": True}, "login_required"),
    (Wait.READ_ROUND, "revocation", "yan", "GET /me", None, "token_invalid"),
    (Wait.APPLYING, "disabling", "yan", "GET /me", None, "token_invalid"),
    (Wait.READ_QUEUE, "revocation", "yan", "GET /search?q=between", None, "token_invalid"),
    (Wait.READ_ROUND, "closing", "guest", "GET /rooms", None, "login_required"),
    # Pages on the fast path.
    (Wait.APPLYING, "revocation", "yan", f"GET {ROOM}", None, "token_invalid"),
    (Wait.APPLYING, "closing", "guest", "GET /rooms/hall", None, "login_required"),
    # Posts.
    (Wait.READ_ROUND, "closing", "guest", "POST /rooms/hall", {"User": "eve", "Message": "m"}, "login_required"),
    (Wait.READ_ROUND, "revocation", "yan", f"POST {ROOM}", MENTION, "token_invalid"),
    (Wait.READ_ROUND, "removal", "yan", f"POST {ROOM}", MENTION, "room_private"),
    (Wait.APPLYING, "archiving", "yan", f"POST {ROOM}", MENTION, "room_archived"),
    (Wait.STORING, "revocation", "yan", f"POST {ROOM}", FORM, "token_invalid"),
    (Wait.STORING, "removal", "yan", f"POST {ROOM}", FORM, "room_private"),
    (Wait.STORING, "archiving", "yan", f"POST {ROOM}", FORM, "room_archived"),
    (Wait.STORING, "closing", "guest", "POST /rooms/hall", FORM, "login_required"),
    # Other uses of a room.
    (Wait.READ_ROUND, "revocation", "yan", f"PUT {ROOM}/pins/ID", None, "token_invalid"),
    (Wait.READ_ROUND, "removal", "yan", f"GET {ROOM}/messages/ID", None, "message_not_found"),
    (Wait.READ_ROUND, "removal", "yan", f"PATCH {ROOM}/messages/ID", {"Message": "m"}, "message_not_found"),
    (Wait.READ_ROUND, "archiving", "yan", f"PATCH {ROOM}/messages/ID", {"Message": "m"}, "room_archived"),
    (Wait.READ_ROUND, "archiving", "yan", f"PUT {ROOM}/pins/ID", None, "room_archived"),
    (Wait.READ_ROUND, "removal", "yan", f"PUT {ROOM}/note", {"Text": "t", "Base": ""}, "room_not_found"),
    (Wait.READ_ROUND, "archiving", "yan", f"PUT {ROOM}/topic", {"Topic": "t"}, "room_archived"),
    (Wait.READ_ROUND, "archiving", "yan", f"POST {ROOM}/commands", {"Command": "/a", "Text": ""}, "room_archived"),
    (Wait.READ_ROUND, "removal", "yan", f"POST {ROOM}/hooks", {}, "room_private"),
    (Wait.READ_ROUND, "removal", "yan", f"GET {ROOM}/members", None, "room_not_found"),
    (Wait.READ_ROUND, "revocation", "yan", f"PUT /me/rooms/{NAME}", {"Starred": True}, "token_invalid"),
    (Wait.READ_ROUND, "removal", "yan", f"PUT /me/rooms/{NAME}", {"Starred": True}, "room_not_found"),
    (Wait.READ_ROUND, "revocation", "yan", "POST /me/devices/1/test", None, "token_invalid"),
    # Owners.
    (Wait.READ_ROUND, "removal", "yan", f"PUT {ROOM}/members/bob", {"Role": "member"}, "room_not_found"),
    (Wait.READ_ROUND, "removal", "yan", f"DELETE {ROOM}/members/zoe", None, "room_not_found"),
    (Wait.READ_ROUND, "removal", "yan", f"PUT {ROOM}/settings", {"Title": "t"}, "admin_only"),
    (Wait.READ_ROUND, "removal", "yan", f"GET {ROOM}/retention", None, "admin_only"),
    # Administrators.
    (Wait.READ_ROUND, "demotion", "ada", "GET /audit", None, "admin_only"),
    (Wait.READ_ROUND, "demotion", "ada", "GET /invites", None, "admin_only"),
    (Wait.BODY, "demotion", "ada", "PUT /users/bob/role", {"Role": "admin"}, "admin_only"),
    (Wait.BODY, "demotion", "ada", "POST /raft/transfer", {}, "admin_only"),
    (Wait.READ_ROUND, "removal", "yan", f"DELETE {ROOM}?dry_run=true", None, "admin_only"),
    (Wait.TIME_SLICE, "removal", "yan", f"DELETE {ROOM}?dry_run=true", None, "admin_only"),
    (Wait.READ_ROUND, "revocation", "yan", f"DELETE {ROOM}?dry_run=true", None, "token_invalid"),
    (Wait.READ_ROUND, "removal", "yan", f"DELETE {ROOM}/retention?dry_run=true", None, "admin_only"),
    (Wait.READ_ROUND, "demotion", "ada", "PUT /retention?dry_run=true", {"MaxAge": "1d"}, "admin_only"),
    (Wait.READ_ROUND, "revocation", "ada", "PUT /retention?dry_run=true", {"MaxAge": "1d"}, "token_invalid"),
    (Wait.TIME_SLICE, "demotion", "ada", "PUT /retention?dry_run=true", {"MaxMessages": 1}, "admin_only"),
    (Wait.TIME_SLICE, "removal", "yan", f"PUT {ROOM}/retention?dry_run=true", {"MaxMessages": 1}, "admin_only"),
    (Wait.STORING, "demotion", "ada", "PUT /team/logo", PNG, "admin_only"),
)
def test_the_worker_refuses_and_proposes_nothing(
    scene: Scene, wait: Wait, change: str, user: str, asked: str, body: Any, code: str
) -> None:
    with during(scene.worker, wait, scene.change(change, user)) as interruption:
        assert code_of(scene.send(user, asked, body)) == code
    assert interruption.entries_after == 0


@cases(
    "body code",
    (Wait.COMMIT, "archiving", "yan", f"POST {ROOM}", {"Message": "m"}, "room_archived"),
    (Wait.COMMIT, "archiving", "yan", f"PATCH {ROOM}/messages/ID", {"Message": "m"}, "room_archived"),
    (Wait.COMMIT, "archiving", "yan", f"PUT {ROOM}/pins/ID", None, "room_archived"),
    (Wait.COMMIT, "archiving", "yan", f"PUT {ROOM}/note", {"Text": "t", "Base": ""}, "room_archived"),
    (Wait.COMMIT, "revocation", "yan", f"PUT {ROOM}/note", {"Text": "t", "Base": ""}, "token_invalid"),
    (Wait.COMMIT, "removal", "yan", f"PUT {ROOM}/note", {"Text": "t", "Base": ""}, "room_not_found"),
    (Wait.COMMIT, "archiving", "yan", f"PUT {ROOM}/topic", {"Topic": "t"}, "room_archived"),
    (Wait.COMMIT, "revocation", "yan", f"PUT {ROOM}/pins/ID", None, "token_invalid"),
    (Wait.COMMIT, "revocation", "yan", f"PUT {ROOM}/topic", {"Topic": "t"}, "token_invalid"),
    (Wait.COMMIT, "revocation", "yan", f"POST {ROOM}/hooks", {}, "token_invalid"),
    (Wait.COMMIT, "revocation", "yan", f"PUT /me/saved/{NAME}/ID", None, "token_invalid"),
    (Wait.COMMIT, "revocation", "yan", f"PUT /me/threads/{NAME}/ID", {"Following": True}, "token_invalid"),
    (Wait.COMMIT, "revocation", "yan", "POST /me/read", None, "token_invalid"),
    (Wait.COMMIT, "revocation", "yan", "PUT /me/profile", {"Title": "t"}, "token_invalid"),
    (Wait.COMMIT, "revocation", "yan", "PUT /me/settings", {"QuietFrom": "19:00"}, "token_invalid"),
    (Wait.COMMIT, "revocation", "yan", "PUT /rooms/new", {"Create": True}, "token_invalid"),
    (Wait.COMMIT, "revocation", "yan", "POST /direct", {"Users": ["bob"]}, "token_invalid"),
    (Wait.COMMIT, "revocation", "ada", "POST /invites", {}, "token_invalid"),
    (Wait.COMMIT, "revocation", "ada", "POST /team/bots", {"Name": "robot"}, "token_invalid"),
    (Wait.COMMIT, "revocation", "ada", "POST /users/bob/reset-link", None, "token_invalid"),
    (Wait.COMMIT, "removal", "yan", f"PUT {ROOM}/pins/ID", None, "message_not_found"),
    (Wait.COMMIT, "removal", "yan", f"PUT {ROOM}/topic", {"Topic": "t"}, "room_not_found"),
    (Wait.COMMIT, "removal", "yan", f"PUT /me/saved/{NAME}/ID", None, "message_not_found"),
    (Wait.COMMIT, "removal", "yan", f"PUT {ROOM}/messages/ID/task", {}, "message_not_found"),
    (Wait.COMMIT, "revocation", "yan", f"PUT {ROOM}/messages/ID/task", {}, "token_invalid"),
    (Wait.COMMIT, "archiving", "yan", f"PUT {ROOM}/messages/ID/task", {}, "room_archived"),
    (Wait.COMMIT, "removal", "yan", f"POST {ROOM}/hooks", {}, "room_private"),
    (Wait.COMMIT, "removal", "yan", f"PUT {ROOM}/members/bob", {"Role": "member"}, "room_not_found"),
    (Wait.COMMIT, "removal", "yan", f"DELETE {ROOM}", None, "room_not_found"),
    (Wait.COMMIT, "demotion", "ada", "DELETE /rooms/hall", None, "admin_only"),
    (Wait.COMMIT, "demotion", "ada", "POST /users/bob/disable", None, "admin_only"),
    (Wait.BODY, "demotion", "ada", "POST /users/bob/tokens", {}, "admin_only"),
    (Wait.COMMIT, "demotion", "ada", "POST /users/bob/reset-link", None, "admin_only"),
    (Wait.BODY, "demotion", "ada", "POST /invites", {}, "admin_only"),
    (Wait.BODY, "demotion", "ada", "POST /team/bots", {"Name": "robot"}, "admin_only"),
    (Wait.BODY, "demotion", "ada", "PUT /team/profile", {"Closed": True}, "admin_only"),
    (Wait.BODY, "demotion", "ada", "PUT /retention", {"MaxAge": "1d"}, "admin_only"),
    (Wait.BODY, "demotion", "ada", "PUT /team/logo", PNG, "admin_only"),
    (Wait.HASHING, "closing", "guest", "POST /users", {"User": "eve", "Password": PASSWORD}, "registration_closed"),
    (Wait.HASHING, "closing", "bob", "POST /users", {"User": "eve", "Password": PASSWORD}, "registration_closed"),
    (Wait.HASHING, "demotion", "ada", "PUT /users/bob/password", {"Password": PASSWORD}, "admin_only"),
    (Wait.STORING, "revocation", "yan", "POST /files", b"a file", "token_invalid"),
    (Wait.STORING, "disabling", "yan", "PUT /me/avatar", PNG, "token_invalid"),
)
def test_the_chat_state_refuses_the_only_entry(
    scene: Scene, wait: Wait, change: str, user: str, asked: str, body: Any, code: str
) -> None:
    with during(scene.worker, wait, scene.change(change, user)) as interruption:
        assert code_of(scene.send(user, asked, body)) == code
    assert interruption.entries_after == 1


@cases(
    "body code",
    (Wait.ANSWER, "revocation", "yan", f"PUT /me/rooms/{NAME}", {"Starred": True}, "token_invalid"),
    (Wait.ANSWER, "removal", "yan", f"PUT /me/rooms/{NAME}", {"Starred": True}, "room_not_found"),
    (Wait.ANSWER, "removal", "yan", f"POST {ROOM}/hooks", {}, "room_private"),
    (Wait.COUNTING, "removal", "yan", f"PUT /me/rooms/{NAME}", {"Starred": True}, "room_not_found"),
    (Wait.ANSWER, "revocation", "yan", f"PUT /me/threads/{NAME}/ID", {"Following": True}, "token_invalid"),
    (Wait.ANSWER, "removal", "yan", f"PUT /me/threads/{NAME}/ID", {"Following": True}, "message_not_found"),
)
def test_a_change_that_was_allowed_is_not_answered_with_newer_data(
    scene: Scene, wait: Wait, change: str, user: str, asked: str, body: Any, code: str
) -> None:
    with during(scene.worker, wait, scene.change(change, user)):
        assert code_of(scene.send(user, asked, body)) == code


def test_a_rooms_new_title_is_not_shown_to_an_owner_who_was_just_removed(scene: Scene) -> None:
    retitle = ChangeSettings(title="after yan left").command(NAME.encode())
    with during(scene.worker, Wait.ANSWER, scene.change("removal", "yan"), retitle, skip=1):  # Skips the audit record.
        assert scene.send("yan", f"PUT {ROOM}/settings", {"Announcements": True}).json()["Title"] == ""


@pytest.mark.parametrize(("change", "code"), [("revocation", "token_invalid"), ("removal", "room_private")])
def test_a_post_that_names_a_file(scene: Scene, change: str, code: str) -> None:
    body = {"Files": [{"Hash": scene.uploaded(b"a file"), "Name": "a.txt"}]}
    with during(scene.worker, Wait.STORING, scene.change(change, "yan")) as interruption:
        assert code_of(scene.send("yan", f"POST {ROOM}", body)) == code
    assert interruption.entries_after == 0


@pytest.mark.parametrize("wait", [Wait.BODY, Wait.READ_ROUND], ids=lambda wait: wait.name)
def test_a_post_that_is_refused_after_its_upload_stores_no_file(scene: Scene, wait: Wait) -> None:
    with during(scene.worker, wait, scene.change("removal", "yan")):
        assert code_of(scene.send("yan", f"POST {ROOM}", FORM)) == "room_private"
    assert not list(scene.worker.directory.rglob(f"*{sha256(b'a file').hexdigest()[8:]}*"))


def test_a_reply_whose_token_ends(scene: Scene) -> None:
    """Unlike a mention, it has passed the fast path's first checks before it waits."""
    with during(scene.worker, Wait.READ_ROUND, scene.change("revocation", "yan")) as interruption:
        assert code_of(scene.send("yan", f"POST {ROOM}", {"Message": "m", "ReplyTo": scene.own})) == "token_invalid"
    assert interruption.entries_after == 0


def test_a_guests_name_is_registered_while_the_post_waits(scene: Scene) -> None:
    with during(scene.worker, Wait.READ_ROUND, account_commands.register("eve", "a hash")):
        assert code_of(scene.send("guest", "POST /rooms/hall", {"User": "eve", "Message": "m"})) == "name_registered"


def test_no_direct_room_is_opened_with_an_account_that_was_just_disabled(scene: Scene) -> None:
    with during(scene.worker, Wait.READ_ROUND, scene.change("disabling", "bob")) as interruption:
        assert code_of(scene.send("yan", "POST /direct", {"Users": ["bob"]})) == "account_disabled"
    assert interruption.entries_after == 0


def test_nothing_is_posted_to_an_account_that_was_just_disabled(scene: Scene) -> None:
    room = scene.send("yan", "POST /direct", {"Users": ["bob"]}).json()["Name"]
    with during(scene.worker, Wait.READ_ROUND, scene.change("disabling", "bob")):
        assert code_of(scene.post(scene.yan, "hello @bob", quote(room))) == "recipient_disabled"


@pytest.mark.parametrize("scene", [{"unposted_max": 1}], indirect=True, ids=["one upload"])
def test_an_upload_counts_those_that_ended_while_it_arrived(scene: Scene) -> None:
    me = scene.send("yan", "GET /me").json()
    other = note_upload({"Hash": "0" * 64, "Name": "a", "Type": "text/plain", "Size": 1}, 60_000)
    with during(scene.worker, Wait.BODY, account_commands.bind_to_session(other, me["ID"], me["Session"]["ID"])):
        assert code_of(scene.upload(b"a file")) == "too_many_uploads"


def test_a_deletion_whose_token_ends_behind_its_audit_record(scene: Scene) -> None:
    with during(scene.worker, Wait.ANSWER, scene.change("revocation", "zoe")):
        assert code_of(scene.send("zoe", f"DELETE {ROOM}/messages/ID")) == "token_invalid"
    assert scene.send("yan", f"GET {ROOM}/messages/ID").status_code == 200


@pytest.mark.parametrize(("change", "code"), [("revocation", "token_invalid"), ("removal", "room_private")])
def test_a_repeated_post_is_not_posted_again_without_the_right(scene: Scene, change: str, code: str) -> None:
    """The room refused the first one, so the repeat would be a new post."""
    scene.worker.call(scene.worker.raft.know_keys)
    key = {"Idempotency-Key": "k"}
    with during(scene.worker, Wait.COMMIT, changes.archiving()):
        assert code_of(scene.post(scene.yan, **key)) == "room_archived"
    scene.commit(ChangeSettings(archived=False).command(NAME.encode()))
    with during(scene.worker, Wait.READ_ROUND, scene.change(change, "yan")) as interruption:
        assert code_of(scene.post(scene.yan, **key)) == code
    assert interruption.entries_after == 0


def test_a_guests_repeated_post_is_not_posted_again_under_a_name_that_was_taken(scene: Scene) -> None:
    scene.worker.call(scene.worker.raft.know_keys)
    key = {"Idempotency-Key": "k"}
    with during(scene.worker, Wait.COMMIT, changes.archiving("hall")):
        assert code_of(scene.post(room="hall", **key)) == "room_archived"
    scene.commit(ChangeSettings(archived=False).command(b"hall"))
    # A guest's post has a round of its own before it is proposed.
    with during(scene.worker, Wait.READ_ROUND, account_commands.register("guest", "a hash"), skip=1):
        assert code_of(scene.post(room="hall", **key)) == "name_registered"


def test_a_demoted_administrator_does_not_change_pushes(scene: Scene) -> None:
    assert scene.send("ada", "GET /team/push").json()["On"]
    with during(scene.worker, Wait.BODY, scene.change("demotion", "ada")):
        assert code_of(scene.send("ada", "PUT /team/push", {"Contact": "mailto:ada@example.org"})) == "admin_only"


# Reads that leave out what is hidden now


@pytest.mark.parametrize(
    ("wait", "path", "shown"),
    [
        (Wait.READ_ROUND, ROOM, TEXT),
        (Wait.APPLYING, ROOM, TEXT),
        (Wait.READ_ROUND, f"{ROOM}/at?time=2020-01-01T00:00:00Z", 'ID":ID'),
        (Wait.READ_ROUND, f"{ROOM}/hooks", "alarms"),
        (Wait.READ_QUEUE, "/rooms?details=true", NAME),
        (Wait.READ_QUEUE, "/me/rooms", NAME),
        (Wait.READ_QUEUE, "/search?q=between", NAME),
        (Wait.READ_QUEUE, "/search?q=between&order=relevance", NAME),
        (Wait.READ_QUEUE, "/me/inbox", NAME),
        (Wait.READ_QUEUE, "/me/inbox/rooms", NAME),
        (Wait.TIME_SLICE, f"/me/threads/{NAME}?ids=ID", "Following"),
    ],
    ids=lambda value: getattr(value, "name", value),
)
def test_a_read_shows_nothing_of_a_room_that_was_left(scene: Scene, wait: Wait, path: str, shown: str) -> None:
    scene.post(scene.zoe, "for @yan")
    scene.send("zoe", f"POST {ROOM}/hooks", {"Label": "alarms"})
    shown = shown.replace(":ID", f":{scene.message}")
    assert shown in scene.send("yan", f"GET {path}").text
    with during(scene.worker, wait, scene.change("removal", "yan")):
        answer = scene.send("yan", f"GET {path}")
    assert answer.status_code == 200
    assert shown not in answer.text


@pytest.mark.parametrize("order", ["newest", "relevance"])
def test_a_search_shows_no_message_that_was_deleted_after_it_was_found(scene: Scene, order: str) -> None:
    with during(scene.worker, Wait.READ_QUEUE, delete_message(NAME.encode(), scene.own, scene.account("yan"))):
        found = scene.send("yan", f"GET /search?q=between+in:{NAME}&order={order}").json()
    assert [row["Post"]["ID"] for row in found] == [scene.message]


def test_the_list_of_accounts_is_not_shown_after_a_demotion(scene: Scene, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(directory, "_STEP", 2)
    with during(scene.worker, Wait.TIME_SLICE, scene.change("demotion", "ada")):
        assert code_of(scene.send("ada", "GET /users")) == "admin_only"


@pytest.mark.parametrize(
    ("asked", "shown"),
    [("GET /me/grants", "of yan"), ("GET /users/ada/grants", "of yan"), ("POST /slack/api/users.list", "yan@")],
)
def test_a_long_list_omits_what_only_administrators_see_if_its_reader_is_demoted_meanwhile(
    scene: Scene, asked: str, shown: str
) -> None:
    scene.send("ada", "POST /users/yan/tokens", {})
    scene.send("ada", "PUT /users/yan/profile", {"Email": "yan@example.org"})
    assert shown in scene.send("ada", asked).text
    with during(scene.worker, Wait.TIME_SLICE, scene.change("demotion", "ada")):
        assert shown not in scene.send("ada", asked).text


def test_a_dry_run_shows_no_other_room_to_an_owner_who_is_demoted_meanwhile(scene: Scene) -> None:
    scene.commit(set_member(NAME.encode(), scene.account("ada"), RoomRole.OWNER, ADMIN))
    scene.say("hall", TEXT)
    scene.commit(set_retention(b"hall", Policy(max_messages=1)))
    asked = "ada", f"PUT {ROOM}/retention?dry_run=true", {"MaxMessages": 1}
    assert "hall" in scene.send(*asked).text
    with during(scene.worker, Wait.TIME_SLICE, scene.change("demotion", "ada")):
        assert [room["Name"] for room in scene.send(*asked).json()["Rooms"]] == [NAME]


def test_the_list_of_grants_leaves_out_an_account_that_is_deleted_meanwhile(scene: Scene) -> None:
    for name in ("bob", "yan"):
        scene.send("ada", f"POST /users/{name}/tokens", {})
    with during(scene.worker, Wait.TIME_SLICE, account_commands.delete(scene.account("bob"), ADMIN)):
        assert [grant["Description"] for grant in scene.send("ada", "GET /me/grants").json()] == ["API token of yan"]


@pytest.mark.parametrize(
    ("wait", "change", "code"),
    [(Wait.BODY, "demotion", "admin_only"), (Wait.READ_ROUND, "revocation", "token_invalid")],
)
def test_an_empty_change_does_not_show_the_allowed_receivers(scene: Scene, wait: Wait, change: str, code: str) -> None:
    assert scene.send("ada", "PUT /hooks/outgoing", {"Allowed": ["https://example.org"]}).status_code == 200
    with during(scene.worker, wait, scene.change(change, "ada")):
        assert code_of(scene.send("ada", "PUT /hooks/outgoing", {})) == code


def test_an_empty_change_does_not_show_a_rooms_settings(scene: Scene) -> None:
    with during(scene.worker, Wait.READ_ROUND, scene.change("revocation", "yan")):
        assert code_of(scene.send("yan", f"PUT {ROOM}/settings", {})) == "token_invalid"


@pytest.mark.parametrize(
    ("change", "user", "room"), [("revocation", "yan", NAME), ("removal", "yan", NAME), ("closing", "guest", "hall")]
)
def test_a_download_is_broken_off(scene: Scene, change: str, user: str, room: str) -> None:
    digest = scene.uploaded(bytes(2 * PIECE_MAX_BYTES))
    assert scene.send("yan", f"POST /rooms/{room}", {"Files": [{"Hash": digest, "Name": "a"}]}).status_code == 201
    with (
        during(scene.worker, Wait.FILE_PIECE, scene.change(change, user), skip=1),
        pytest.raises(httpx2.TransportError),
    ):
        scene.send(user, f"GET /files/{digest}/a")


# Passwords


@pytest.mark.parametrize("wait", [Wait.HASHING, Wait.ANSWER], ids=lambda wait: wait.name)
@pytest.mark.parametrize("change", ["disabling", "new password"])
def test_a_login_fails(scene: Scene, wait: Wait, change: str) -> None:
    yan = scene.account("yan")
    reset = account_commands.set_password(yan, "a hash", if_password=None, by=ADMIN)
    with during(scene.worker, wait, changes.disabling(yan) if change == "disabling" else reset):
        code = code_of(scene.send("guest", "POST /login", {"User": "yan", "Password": PASSWORD}))
    assert code == ("account_disabled" if (wait, change) == (Wait.HASHING, "disabling") else "login_failed")
    assert not scene.state.accounts.by_id[yan].sessions


def test_only_who_still_administers_logs_in_where_passwords_are_off(scene: Scene) -> None:
    object.__setattr__(scene.worker.config, "oidc_only", True)  # From the start, the team could not have registered.
    with during(scene.worker, Wait.HASHING, scene.change("demotion", "ada")):
        assert code_of(scene.send("guest", "POST /login", {"User": "ada", "Password": PASSWORD})) == "passwords_off"


def test_an_old_password_does_not_replace_a_newer_one(scene: Scene) -> None:
    me = scene.send("yan", "GET /me").json()
    newer = account_commands.set_password(me["ID"], "newer", if_password=None, keep=me["Session"]["ID"])
    with during(scene.worker, Wait.HASHING, newer):
        answer = scene.send("yan", "PUT /me/password", {"Password": PASSWORD, "NewPassword": "another horse"})
    assert code_of(answer) == "password_changed"


def test_an_invite_that_is_revoked_creates_no_account(scene: Scene) -> None:
    invite = scene.send("ada", "POST /invites", {}).json()
    body = {"User": "eve", "Password": PASSWORD, "Invite": invite["URL"].rpartition("/")[2]}
    with during(scene.worker, Wait.HASHING, team_commands.revoke(invite["ID"], ADMIN)):
        assert code_of(scene.send("guest", "POST /users", body)) == "invite_invalid"


def test_a_reset_link_ends_with_the_right_of_its_maker(scene: Scene) -> None:
    code = scene.send("ada", "POST /users/yan/reset-link").json()["URL"].rpartition("/")[2]
    with during(scene.worker, Wait.HASHING, scene.change("demotion", "ada")):
        answer = scene.send("guest", "POST /login/reset", {"Code": code, "Password": "another horse"})
    assert code_of(answer) == "reset_link_invalid"


# Hooks, Slack's API and MCP


@pytest.mark.parametrize(
    ("change", "code"),
    [("deletion", "hook_not_found"), ("disabling", "account_disabled"), ("archiving", "room_archived")],
)
def test_an_incoming_hook(scene: Scene, change: str, code: str) -> None:
    hook = scene.send("yan", f"POST {ROOM}/hooks", {}).json()
    command = remove_hook(NAME.encode(), hook["ID"]) if change == "deletion" else scene.change(change, "yan")
    with during(scene.worker, Wait.BODY, command) as interruption:
        assert code_of(scene.ask("POST", hook["URL"], body={"text": "m"})) == code
    assert interruption.entries_after == 0


@pytest.mark.parametrize(
    ("wait", "change", "method", "error"),
    [
        (Wait.BODY, "revocation", "chat.postMessage", "invalid_auth"),
        (Wait.READ_ROUND, "removal", "chat.postMessage", "channel_not_found"),
        (Wait.READ_QUEUE, "revocation", "conversations.list", "invalid_auth"),
        (Wait.READ_QUEUE, "removal", "conversations.history", "channel_not_found"),
    ],
)
def test_a_method_of_slack(scene: Scene, wait: Wait, change: str, method: str, error: str) -> None:
    with during(scene.worker, wait, scene.change(change, "yan")) as interruption:
        assert scene.slack(method, text="m").get("error") == error
    assert interruption.entries_after == 0


def test_slacks_list_leaves_out_a_room_that_was_left(scene: Scene) -> None:
    assert len(scene.slack("conversations.list", types="private_channel")["channels"]) == 1
    with during(scene.worker, Wait.READ_QUEUE, scene.change("removal", "yan")):
        assert scene.slack("conversations.list", types="private_channel")["channels"] == []


def test_slack_shares_no_file_for_a_token_that_ended(scene: Scene) -> None:
    ticket = scene.slack("files.getUploadURLExternal", filename="a.txt", length=1)
    assert scene.worker.client.post(ticket["upload_url"], content=b"a").status_code == 200
    with during(scene.worker, Wait.STORING, scene.change("revocation", "yan")) as interruption:
        answer = scene.slack("files.completeUploadExternal", files=[{"id": ticket["file_id"]}], channels="hall")
    assert (answer.get("error"), interruption.entries_after) == ("invalid_auth", 0)


def test_a_tool_of_mcp_shows_nothing_to_a_token_that_ended(scene: Scene) -> None:
    assert TEXT in scene.tool("search", Query="between").text
    with during(scene.worker, Wait.READ_QUEUE, scene.change("revocation", "yan")):
        assert code_of(scene.tool("search", Query="between")) == "token_invalid"


# WebSockets


@pytest.mark.parametrize(("change", "user"), [("revocation", "yan"), ("closing", "guest")])
def test_a_socket_whose_handshake_waited_is_closed(scene: Scene, change: str, user: str) -> None:
    """It resumes from the change, which this worker has yet to apply."""
    since = scene.worker.raft.log.last_index + 1
    later = Command(KIND_POST, b"hall", b'"User":"zoe","Message":"later"')
    with (
        during(scene.worker, Wait.READ_ROUND, scene.change(change, user), later, skip=user == "guest"),
        scene.socket(getattr(scene, user), f"?since={since}") as stream,
    ):
        if user == "guest":
            stream.send(json.dumps({"RoomName": "hall", "User": "eve", "Message": "m"}))  # In place of a token.
        with pytest.raises(ConnectionClosed, match="1008"):
            stream.recv(timeout=10)


@pytest.mark.parametrize(
    ("change", "frame", "code"),
    [
        ("removal", {"RoomName": NAME, **MENTION}, "room_private"),
        ("archiving", {"RoomName": NAME, **MENTION}, "room_archived"),
        ("removal", {"Read": {"RoomName": NAME, "ID": 1000}}, "room_not_found"),
    ],
    ids=["post-removal", "post-archiving", "mark-removal"],
)
def test_a_frame_of_a_socket(scene: Scene, change: str, frame: dict[str, Any], code: str) -> None:
    scene.post(scene.zoe)
    with scene.socket(scene.yan, "?compact=true") as stream:
        with during(scene.worker, Wait.READ_ROUND, scene.change(change, "yan")) as interruption:
            stream.send(json.dumps(frame))
            while "Error" not in (said := json.loads(stream.recv(timeout=10))):
                pass
        assert (said["Error"]["code"], interruption.entries_after) == (code, 0)


def test_a_socket_posts_nothing_for_a_token_that_ended(scene: Scene) -> None:
    scene.commit(ChangeSettings(announcements=True).command(NAME.encode()))  # So a plain post waits, too.
    with (
        scene.socket(scene.yan) as stream,
        during(scene.worker, Wait.READ_ROUND, scene.change("revocation", "yan")) as interruption,
    ):
        stream.send(json.dumps({"RoomName": NAME, "Message": "late"}))
        assert closed(stream) == 1008
    assert "late" not in scene.texts(scene.zoe)
    assert interruption.entries_after == 0
