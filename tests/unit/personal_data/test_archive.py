"""What the archive of one account holds, read from a data directory."""

from __future__ import annotations

import hashlib
import re
import zipfile
from contextlib import closing
from pathlib import Path

import orjson
import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.account_commands import By, Role
from raftchat.chat.accounts.names import guards
from raftchat.chat.accounts.reset_links import create_link
from raftchat.chat.audit.names import ABOUT_ACCOUNT
from raftchat.chat.cluster.health import CreateSender
from raftchat.chat.commands import KIND_POST, Command, delete_message, edit_message
from raftchat.chat.conversation.commands import react
from raftchat.chat.conversation.polls import OPTION_EMOJI, new_poll
from raftchat.chat.mail.mailboxes import ImportMailbox
from raftchat.chat.messages.message import encode_post
from raftchat.chat.messages.saved import save
from raftchat.chat.rooms import access_commands as access
from raftchat.chat.rooms.direct import open_direct
from raftchat.chat.rooms.notes import SetNote
from raftchat.chat.schedule.commands import Add, Content
from raftchat.chat.tasks.commands import SetTask
from raftchat.datadir.file_store import FileStore
from raftchat.import_export.personal import export_own_data
from raftchat.personal_data import archive
from tests.support.repository import ROOT
from tests.support.server.lived_in import ADMIN, FAR_MS, RandomTeam, Team
from tests.support.storage.exports import exported, lines

OTHERS = "not-for-ada"


@pytest.fixture
def team(tmp_path):
    with closing(Team(tmp_path)) as team:
        yield team


class Own:
    def __init__(self, directory: Path, name: str = "ada") -> None:
        path = directory.parent / f"{directory.name}-{name}.zip"
        self.written = export_own_data(str(directory), str(path), name)
        with zipfile.ZipFile(path) as file:
            self.files = {name: file.read(name) for name in file.namelist()}
        self.index, self.everything = (
            orjson.loads(self.files["json/index.json"]),
            b"".join(self.files.values()).decode(),
        )

    def rows(self, name, *fields):
        parts = (data for path, data in self.files.items() if path.startswith(f"json/{name}-"))
        rows = [orjson.loads(line) for part in parts for line in part.splitlines()]
        assert len(rows) == self.index["Counts"][name]
        return [tuple(map(row.get, fields)) for row in rows] if fields else rows


def own(team: Team) -> Own:
    team.close()
    return Own(team.folder / "old")


def say(team, user, text, room=b"a", **members):
    return team.do(Command(KIND_POST, room, encode_post(user, text, members)))


def stored(team, name, data):
    digest = hashlib.sha256(data).hexdigest()
    path = Path(FileStore(str(team.folder / "old")).path(digest))
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(data)
    return {"Hash": digest, "Name": name, "Type": "text/plain", "Size": len(data)}


def test_archive_has_the_notes_that_one_changed_last_but_no_text_of_a_lost_room(team):
    for room, editor, text in ((b"kept", "ada", "mine"), (b"lost", "ada", OTHERS), (b"other", "bob", OTHERS)):
        team.private(room, "bob", "ada")
        team.do(SetNote(text, by=team.ids[editor]).command(room))
    team.do(access.remove_member(b"lost", team.ids["ada"], ADMIN))
    assert own(team).rows("notes", "RoomName", "Message") == [("kept", "mine"), ("lost", None)]


def test_archive_has_the_own_messages_of_every_room_and_nobody_elses(team):
    say(team, "ada", f"{OTHERS}: a deleted namesake")
    team.do(accounts.delete(team.ids["ada"], ADMIN))
    team.register("ada")
    ada = team.ids["ada"]
    say(team, "ada", "expired", b"short")
    say(team, "ada", "left by retention", b"short")
    team.expire(b"short", 1)
    for user, members in (("ada", {"Guest": True}), ("ada", {"Hook": {"ID": 1}}), ("Adà", {}), ("bob", {})):
        root = say(team, user, OTHERS, **members)
    say(team, "ada", "a reply", ReplyTo=root, Thread=root, ThreadOnly=True, Mentions=[OTHERS])
    edited = say(team, "ada", "old text")
    team.do(edit_message(b"a", edited, ada, "ada", "new text", team.config))
    team.do(react(b"a", edited, team.ids["cyd"], "🦓"))
    team.do(delete_message(b"a", say(team, "ada", "deleted"), ada))
    team.private(b"lost", "bob", "ada")
    say(team, "ada", "in a lost room", b"lost")
    team.do(access.remove_member(b"lost", ada, ADMIN))
    team.do(open_direct(b"dm-1", (ada, team.ids["bob"])))
    say(team, "ada", "direct", b"dm-1")
    say(team, "bob", OTHERS, b"dm-1")

    found = own(team)
    assert found.rows("messages", "RoomName", "Message", "People") == [
        ("short", "left by retention", None),
        ("a", "a reply", None),
        ("a", "new text", None),
        ("lost", "in a lost room", None),
        ("dm-1", "direct", ["ada", "bob"]),
    ]
    assert not re.search(f"{OTHERS}|old text|deleted|🦓|cyd|hash", found.everything)


def test_archive_has_reactions_votes_and_reminders_without_the_messages_that_they_are_about(team):
    ada, poll = team.ids["ada"], new_poll(OTHERS, [f"{OTHERS} 1", f"{OTHERS} 2"], multiple=False)
    plain, asked = say(team, "bob", OTHERS), say(team, "bob", OTHERS, Poll=poll.to_member())
    for id, account in ((plain, ada), (asked, ada), (asked, team.ids["bob"])):
        team.do(react(b"a", id, account, OPTION_EMOJI[1]))
    team.do(save(b"a", plain, ada))
    team.do(SetTask(plain, team.ids["bob"], assignee=ada).command(b"a"))
    team.do(Add(ada, FAR_MS, Content("later")).command(b"a"))
    team.do(Add(team.ids["bob"], FAR_MS, Content(OTHERS)).command(b"a"))
    sender = team.do(CreateSender("raft-chat", guards("raft-chat")).command())
    team.do(open_direct(b"dm-1", (ada, sender)))
    say(team, "raft-chat", "⏰ **Reminder**\nwater the plants", b"dm-1")
    say(team, "raft-chat", f"{OTHERS} has signed up", b"dm-1")

    found = own(team)
    assert found.rows("reactions", "ID", "Vote") == [(plain, None), (asked, 2)]
    assert found.rows("saved", "RoomName", "ID") == [("a", plain)]
    assert found.rows("tasks", "ID", "Role", "State") == [(plain, "assignee", "open")]
    assert found.rows("scheduled", "Message") == [("later",)]
    assert found.rows("reminders", "Message") == [("⏰ **Reminder**\nwater the plants",)]
    assert OTHERS not in found.everything


def test_files_come_once_under_safe_names_and_a_missing_one_is_reported(team, monkeypatch):
    monkeypatch.setattr(archive, "PART_MAX_BYTES", 1)
    hostile, lost = stored(team, "../../<b>x\u202e.txt.", b"bytes"), stored(team, "lost.txt", b"other bytes")
    Path(FileStore(str(team.folder / "old")).path(lost["Hash"])).write_bytes(b"damaged....")
    say(team, "ada", "<script>", Files=[hostile, stored(team, "長" * 80 + ".txt", b"")])
    say(team, "ada", "again", Files=[hostile, lost])
    say(team, "bob", "hers?", Files=[stored(team, "bobs.txt", OTHERS.encode())])

    found = own(team)
    (first, empty), (again, missing) = (files for (files,) in found.rows("messages", "Files"))
    assert first["Path"] == again["Path"] == "files/1-.._..__b_x_.txt_"
    assert (found.files[first["Path"]], found.files[empty["Path"]]) == (b"bytes", b"")
    assert empty["Path"].endswith(".txt")
    assert len(empty["Path"].encode()) < 170
    assert (missing["Missing"], found.index["MissingFiles"], found.written.missing) == (
        True,
        ["lost.txt"],
        ["lost.txt"],
    )
    assert b"could not read: 1" in found.files["index.html"]
    assert b'href="pages/messages-2.html"' in found.files["index.html"]
    assert not re.search(b"<script|<b>", found.files["pages/messages-1.html"])
    assert OTHERS not in found.everything


def test_audit_records_leave_out_other_peoples_addresses_and_rooms(team):
    ada, admin = team.ids["ada"], By(ADMIN.account, OTHERS)
    team.do(access.make_private(b"ada", By(team.ids["bob"], OTHERS)))
    team.do(access.make_private(OTHERS.encode(), By(team.ids["bob"], OTHERS)))
    team.do(access.set_member(OTHERS.encode(), ada, access.RoomRole.MEMBER, admin))
    team.do(access.remove_member(OTHERS.encode(), ada, admin))
    team.do(accounts.set_role(ada, Role.ADMIN, admin))
    team.do(accounts.disable(team.ids["cyd"], By(ada, "192.0.2.1")))
    team.do(accounts.record("get reset link by mail", "ada", By(ada, OTHERS)))
    team.do(accounts.record("register by invite 1", "dan", By(ada, OTHERS)))

    found = own(team)
    assert found.rows("audit", "What", "Of", "From") == [
        ("register member", "ada", None),
        ("room member", "ada", None),
        ("remove from room", "ada", None),
        ("role admin", "ada", None),
        ("disable", "cyd", "192.0.2.1"),
        ("get reset link by mail", "ada", None),
    ]
    assert OTHERS not in found.everything


def test_archive_has_the_own_mail_address_and_no_secret(team):
    team.do(ImportMailbox(team.ids["ada"], "ada@example.org", False, False).command())
    team.do(ImportMailbox(team.ids["bob"], f"{OTHERS}@example.org", True, False).command())
    team.do(accounts.set_password(team.ids["ada"], OTHERS, if_password=None))
    found = own(team)
    assert found.index["Account"]["Mail"] == {"Confirmed": "ada@example.org", "Missed": False}
    assert not re.search(f"{OTHERS}|{team.ids['ada'].to_bytes(32).hex()}", found.everything)


def test_archive_tells_who_had_a_way_into_the_account(team):
    team.register("root", Role.ADMIN)
    for name in ("ada", "bob"):
        team.do(create_link(team.ids[name], f"code of {name}", FAR_MS, By(team.ids["root"], "::1")))
    assert own(team).rows("access", "Kind", "By") == [("reset_link", "root")]


def test_every_audited_action_that_the_page_words_as_about_an_account_is_known():
    wordings = (ROOT / "web/settings/audit-sentences.js").read_text()
    found = re.findall(r'^  "?([^":\n]+)"?: \(\{.*(?:\n    .*)*?user: of', wordings, re.MULTILINE)
    assert len(found) > 20
    assert [what for what in found if not ABOUT_ACCOUNT.fullmatch(what)] == []


@pytest.mark.slow
@pytest.mark.parametrize("seed", [2, 3])
def test_archive_has_the_same_messages_as_an_export_also_after_an_import(tmp_path, seed):
    team = RandomTeam(tmp_path, seed)
    team.moved()
    for directory in (tmp_path / "old", tmp_path / "data"):
        (copy := tmp_path / f"{directory.name}-copy").mkdir()
        (copy / "data").symlink_to(directory)
        every = lines(exported(copy / "data"))
        for name in [line["Account"] for line in every if "Account" in line][:4]:
            posts = (line for line in every if line.get("User") == name and not {"Guest", "Hook"} & line.keys())
            expected = {(post["ID"], post["Message"]) for post in posts if name not in post.get("Namesakes", ())}
            rows = Own(directory, name).rows("messages", "ID", "Message", "RoomName")
            assert {(id, text) for id, text, room in rows if room.encode() not in team.state.trash.rooms} == expected


def test_reminders_and_alerts_are_erased_with_their_account(team):
    sender = team.do(CreateSender("raft-chat", guards("raft-chat")).command())
    for key, people in ((b"dm-1", (team.ids["ada"], sender)), (b"dm-2", (team.ids["bob"], sender))):
        team.do(open_direct(key, people))
        say(team, "raft-chat", "A passkey was added from 192.0.2.1.", key)
    team.do(accounts.delete(team.ids["ada"], ADMIN))
    assert list(team.state.rooms) == [b"dm-2"]
    assert [message["RoomName"] for message in team.moved()[0].messages] == ["dm-2"]


def test_pages_show_words_where_the_json_has_the_names_of_fields(team):
    team.do(ImportMailbox(team.ids["ada"], "ada@example.org", True, False).command())
    say(team, "ada", "a reply", ReplyTo=(root := say(team, "ada", "hello")), Thread=root, ThreadOnly=True)
    data = own(team)
    assert "ReadAllUpTo" in data.index["Account"]
    pages = "".join(page.decode() for path, page in data.files.items() if path.endswith(".html"))
    assert "<th>Password</th>" in pages
    assert "Reply to: " in pages
    assert re.findall(r"\w*[a-z][A-Z]\w*|Read all", pages) == []
