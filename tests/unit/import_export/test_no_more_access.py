"""Single cases in which an import could give more than its export's team did, or break a thread."""

import json
from contextlib import closing

import pytest
from click.testing import CliRunner

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role, SessionKind
from raftchat.chat.accounts.externals import AddToRoom
from raftchat.chat.accounts.purges import begin_purge
from raftchat.chat.attention.push import SetPolicy
from raftchat.chat.attention.threads import BeginThread, mark_thread
from raftchat.chat.bots.bots import Tokens, create_bot
from raftchat.chat.commands import delete_message, remove_room, set_retention
from raftchat.chat.conversation.commands import react
from raftchat.chat.hooks.commands import create_hook
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms.access_commands import RoomRole, remove_member, set_member
from raftchat.chat.rooms.direct import open_direct
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.rooms.topics import set_topic
from raftchat.chat.rooms.trash import TrashRoom
from raftchat.chat.rooms.visibility import people_seen_by
from raftchat.chat.schedule.commands import Add, Content, Fail, Stop
from raftchat.chat.schedule.repeat import Repeat
from raftchat.chat.team.commands import invite, set_closed
from raftchat.cli import output
from raftchat.cli.export import export
from raftchat.import_export.model import BadExport
from tests.support.nodes.cluster import command
from tests.support.server.lived_in import ADMIN, DAY_MS, FAR_MS, NAMES, Team, as_of_0_4_0, imported_state
from tests.support.storage.exports import Outcome, exported, lines, said, slack

NO_AUDIT_LOG = "audit log: not exported, so keep a backup\tall records\n"


@pytest.fixture
def team(tmp_path):
    with closing(Team(tmp_path)) as team:
        yield team


def moved_by_0_4_0(team):
    path = exported(team.folder / "old")
    path.write_text(as_of_0_4_0(path.read_text()))
    return Outcome(team.folder, ("jsonl", str(path))), imported_state(team.folder)


@pytest.mark.slow
@pytest.mark.parametrize(("move", "seen"), [(Team.moved, {"eve", "ada", "bob"}), (moved_by_0_4_0, {"eve", "bob"})])
def test_external_person_sees_nobody_who_is_in_her_room_only_by_default(team, move, seen):
    team.do(set_closed(ADMIN, closed=True))
    team.register("eve", Role.EXTERNAL)
    team.do(create_bot("ci", [], Tokens("a" * 64, "b" * 64), ADMIN))
    team.mark("ada", b"a", read_id=team.post("ada"))
    team.mark("bob", b"a", starred=True)
    team.do(AddToRoom(team.ids["eve"], *ADMIN).command(b"a"))
    out, state = move(team)
    assert {state.accounts.by_id[id].name for id in people_seen_by(state, state.accounts.named("eve").id)} == seen
    assert all(state.my_rooms.record(id, b"a").joined for id in state.accounts.by_id)
    assert ("only once that one uses the room\ta\n" in out.report) == ("ada" not in seen)


@pytest.mark.slow
def test_default_memberships_are_imported_without_a_record_per_room(team):
    for number in range(20):
        team.post("ada", b"%d" % (19 - number))
        if number % 5 == 4 and number < 15:
            team.mark(NAMES[number // 5], b"19", starred=True)
    state = team.moved()[1]
    joined = [sum(state.my_rooms.record(id, key).joined for key in state.rooms) for id in state.accounts.by_id]
    assert (joined, [len(list(state.my_rooms.of(id))) for id in state.accounts.by_id]) == ([5, 10, 15], [1, 1, 1])


def test_name_of_a_deleted_private_room_stays_private_after_an_import(team):
    for room in (b"removed", b"trashed"):
        team.private(room, "ada")
        team.do(set_topic(room, "secret topic"))
        team.post("ada", room)
    team.do(remove_room(b"removed"))
    team.do(TrashRoom(0).command(b"trashed"))
    out, state = team.moved()
    assert [state.access.is_vacant(key) and state.access.rooms[key].maker > 0 for key in state.access.rooms] == [1, 1]
    assert (out.made.counts, sorted(out.accounts)) == ((3, 0, 0, 0), ["ada", "bob", "cyd"])
    assert out.report == "room in the trash: not exported, and its name stays private\ttrashed\n" + NO_AUDIT_LOG
    assert "secret" not in (team.folder / "old-outNone/team.jsonl").read_text()


@pytest.mark.slow
def test_export_for_one_reader_tells_nothing_that_only_administrators_see(team):
    team.private(b"secret1", "ada")
    team.do(remove_room(b"secret1"))
    team.private(b"secret2", "ada")
    team.do(create_hook(b"secret2", team.ids["ada"], "", "0" * 64))
    team.do(TrashRoom(0).command(b"secret2"))
    team.do(SetPolicy(LOCAL_ADMIN, contact="mailto:secret@example.org").command())
    team.do(set_closed(ADMIN, closed=True))
    team.do(account_commands.set_role(team.ids["cyd"], Role.EXTERNAL, ADMIN, FAR_MS))
    whole = exported(team.folder / "old").read_text()
    assert [word for word in ("secret1", "secret2", "secret@example.org", "Until") if word not in whole] == []
    for reader in ("bob", ""):
        text = exported(team.folder / "old", seen_by=reader).read_text()
        assert ("secret" in text, "Until" in text) == (False, False)


@pytest.mark.slow
@pytest.mark.parametrize("is_deleted", [False, True])
def test_public_room_of_another_export_never_gets_a_private_name(team, tmp_path, is_deleted):
    team.private(b"general", "ada")
    if is_deleted:
        team.do(remove_room(b"general"))
    out = Outcome(tmp_path, slack(tmp_path, said(1, "hi")), ("jsonl", str(exported(tmp_path / "old"))))
    assert (out.column("RoomName"), list(imported_state(tmp_path).access.rooms)) == (["general-2"], [b"general"])


def test_import_keeps_policy_and_settings_of_a_room_that_retention_removed(team):
    last_id = team.post("ada")
    team.do(ChangeSettings("News", announcements=True).command(b"a"))
    team.do(set_retention(b"a", Policy(max_age_ms=DAY_MS)))
    team.do(remove_room(b"a", last_id))
    state = team.moved()[1]
    assert not state.is_listed(b"a")
    assert (state.room_settings.of, state.policies.rooms) == (team.state.room_settings.of, team.state.policies.rooms)


def test_nobody_inherits_the_room_of_a_deleted_owner(team):
    team.private(b"a", "ada", "bob", "cyd")
    team.do(react(b"a", team.post("ada"), team.ids["cyd"], "👍"))
    team.do(remove_member(b"a", team.ids["cyd"], ADMIN))
    team.do(account_commands.delete(team.ids["ada"], ADMIN))
    out, state = team.moved()
    assert [member.role for member in state.access.rooms[b"a"].members.values()] == [RoomRole.MEMBER]
    assert (out.messages[0]["Reactions"][0]["Users"], out.report) == (["cyd"], NO_AUDIT_LOG)


def test_direct_rooms_with_deleted_people_stay_direct_and_apart(team):
    for room, name in ((b"dm-1", "bob"), (b"dm-2", "cyd")):
        team.do(open_direct(room, [team.ids["ada"], team.ids[name]]))
        team.post(name, room)
        team.do(account_commands.delete(team.ids[name], ADMIN))
    out = team.moved()[0]
    assert [(room["Kind"], room["DeletedMembers"]) for room in out.rooms.values()] == [("direct", 1)] * 2
    assert (out.column("RoomName"), list(out.accounts), out.report) == (["dm-1", "dm-2"], ["ada"], NO_AUDIT_LOG)


@pytest.mark.slow
def test_owners_retention_stays_capped_by_the_clusters_or_the_import_reports_it(team):
    team.private(b"a", "ada")
    team.do(set_retention(b"", Policy(max_age_ms=DAY_MS)))
    team.do(set_retention(b"a", Policy(max_age_ms=9 * DAY_MS, by_owner=True)))
    out, state = team.moved()
    assert state.policies.rooms == team.state.policies.rooms
    out.path.write_text(as_of_0_4_0(out.path.read_text()))
    assert "even if an owner set it\ta\n" in Outcome(team.folder / "again", ("jsonl", str(out.path))).report


def test_messages_that_are_being_purged_are_not_exported(team):
    team.post("bob", Guest=True)
    root = team.post("bob")
    team.post("ada", ReplyTo=root, Thread=root)
    team.post("ci", Hook={"ID": team.do(create_hook(b"a", team.ids["bob"], "", "0" * 64))})
    team.do(begin_purge(team.ids["bob"], ADMIN))
    out = team.moved()[0]
    assert [(each["User"], "Thread" in each) for each in out.messages] == [("bob", False), ("ada", True)]


@pytest.mark.slow
@pytest.mark.parametrize("move", [Team.moved, moved_by_0_4_0])
def test_import_announces_only_new_failures_of_scheduled_messages(team, move):
    for room in (b"a", b"trashed"):
        team.post("ada", room)
    told = team.do(Add(team.ids["ada"], FAR_MS, Content("told")).command(b"a"))
    team.do(Fail(told, 0, "too_late").command())
    team.post("raft-chat", Scheduled=told)
    team.do(Add(team.ids["ada"], FAR_MS, Content("news")).command(b"trashed"))
    team.do(TrashRoom(0).command(b"trashed"))
    out, state = move(team)
    assert [state.schedule.rows.content(item.id).message for item in state.schedule.rows.due(0)] == ["news"]
    assert [item["Error"] for item in out.accounts["ada"]["Scheduled"]] == ["too_late", "room_not_found"]
    assert "its writer is told\ttrashed, " in out.report


def test_import_keeps_repeating_reminders_and_resumes_no_stopped_one(team):
    team.post("ada", b"a")
    note = Content("water", repeat=Repeat("week", "09:00", "Europe/Berlin", ("friday",)))
    ids = [team.do(Add(team.ids["ada"], FAR_MS, note, for_room=bool(room)).command(room)) for room in (b"", b"a", b"a")]
    team.do(Stop(team.ids["bob"], ids[-1]).command(b"a"))
    _, state = team.moved()
    rows = state.schedule.rows
    items = list(rows.of_account(state.accounts.named("ada").id))
    assert [(rows.content(item.id), item.at_ms, item.repeats) for item in items] == [(note, FAR_MS, 1)] * 3
    assert sorted((item.for_room, item.failure) for item in items) == [(0, b""), (1, b""), (1, b"stopped")]
    assert len(rows.reminders_for(b"a")) == 1


def test_told_flag_of_a_failed_scheduled_message_is_ignored_below_level_5(tmp_path):
    with closing(Team(tmp_path, level=4)) as team:
        id = team.do(Add(team.ids["ada"], FAR_MS, Content("hi")).command(b"a"))
        team.do(Fail(id, 0, "too_late", told=True).command())
        assert not team.state.schedule.rows.get(id).is_told


@pytest.mark.slow
def test_export_and_import_both_list_the_omitted_hooks_tokens_and_invites(team, monkeypatch):
    monkeypatch.setattr(output, "setup_logging", lambda name: None)
    team.do(account_commands.set_role(ada := team.ids["ada"], Role.ADMIN, ADMIN))
    team.do(create_hook(b"a", ada, "alerts", "0" * 64))
    team.do(account_commands.begin_session(ada, bytes(32), SessionKind.API, lifetime_ms=DAY_MS, label="cron"))
    id = team.do(invite("code", DAY_MS, 0, [], By(ada, "::1")))
    printed = CliRunner().invoke(export, [str(team.folder / "a.jsonl"), "--data-dir", str(team.folder / "old")])
    report = [line.split("\t") for line in team.moved()[0].report.splitlines()]
    assert [where for _, where in report] == ["a: alerts", "ada: cron", f"ID {id}", "all records"]
    assert (printed.exit_code, [what in printed.output for what, _ in report]) == (0, [True] * 4)


@pytest.mark.parametrize("damage", [{"Retention": {"MaxAge": "soon"}}, {"ReservedNames": [{"Kind": "private"}]}])
def test_damaged_first_line_stops_the_import_instead_of_opening_the_team(tmp_path, damage):
    path = lines(tmp_path / "a.jsonl", {"Export": 1, "Closed": True, **damage}, {"Account": "ada"})
    with pytest.raises(BadExport, match="line 1: the team's settings cannot be read"):
        Outcome(tmp_path, ("jsonl", path))


def test_invalid_push_settings_in_an_export_turn_pushes_off(tmp_path):
    path = lines(tmp_path / "a.jsonl", {"Export": 1, "Push": {"On": True, "Allowed": ["anywhere"]}})
    assert "pushes are off" in Outcome(tmp_path, ("jsonl", path)).report
    assert not imported_state(tmp_path).push.is_on


def test_external_person_reads_no_room_of_another_export_and_keeps_the_earliest_end(tmp_path):
    def own(name, until, *rooms):
        eve = {"Account": "eve", "Role": "external", "Until": until}
        found = ({"Room": room, "Members": [{"User": "eve"}]} for room in rooms)
        return "jsonl", lines(tmp_path / name, {"Export": 1, "Closed": True}, eve, *found)

    sources = own("a.jsonl", None, "general", "launch"), own("b.jsonl", "2090-01-01", "launch")
    out = Outcome(tmp_path, *sources, slack(tmp_path, said(1, "not for eve")))
    assert list(imported_state(tmp_path).externals.rooms.values()) == [{b"launch"}]
    assert "also has another export's messages\teve in general\n" in out.report
    assert out.accounts["eve"]["Until"].startswith("2090")


def test_older_export_makes_nobody_an_administrator_again(tmp_path):
    def own(name, role):
        return "jsonl", lines(tmp_path / name, {"Export": 1}, {"Account": "ada", "Role": role, "PasswordHash": "hash"})

    out = Outcome(tmp_path, own("older.jsonl", "admin"), own("newer.jsonl", "member"))
    assert (out.accounts["ada"]["Role"], "administrator role: not given" in out.report) == ("member", True)


def test_import_keeps_a_thread_follower_who_has_left_the_room(team):
    root = team.post("ada")
    team.mark("bob", b"a", joined=False, starred=True)
    team.do(mark_thread(b"a", root, team.ids["bob"], True, None))
    assert "bob" in team.moved()[0].messages[0]["FollowedBy"]


def test_import_makes_nobody_follow_a_thread_that_they_lost_with_its_room(team):
    team.private(b"a", "ada", "bob")
    root = team.post("ada")
    team.do(BeginThread(root, [team.ids["ada"]]).command(b"a"))
    team.post("bob", ReplyTo=root, Thread=root)
    team.do(remove_member(b"a", team.ids["bob"], ADMIN))
    team.do(set_member(b"a", team.ids["bob"], RoomRole.MEMBER, ADMIN))
    assert team.moved()[0].messages[0]["FollowedBy"] == ["ada"]


@pytest.mark.parametrize("move", [Team.moved, moved_by_0_4_0])
@pytest.mark.parametrize("why", ["deleted", "expired"])
def test_thread_without_its_first_message_stays_one_thread(team, why, move):
    root = team.post("ada")
    team.post("cyd")
    first = team.post("bob", ReplyTo=root, Thread=root, ThreadOnly=True)
    team.post("cyd", ReplyTo=first, Thread=root, ThreadOnly=True)
    team.post("bob", ReplyTo=root, Thread=root)
    team.expire(b"a", 1) if why == "expired" else team.do(delete_message(b"a", root, team.ids["ada"]))
    out, state = move(team)
    other, *replies = out.messages
    root = replies[0]["Thread"]
    assert [(each["ReplyTo"], each["Thread"], "ThreadOnly" in each) for each in replies] == [
        (root, root, True),
        (replies[0]["ID"], root, True),
        (root, root, False),
    ]
    assert (replies[0]["FollowedBy"], out.made.counts.messages, "thread" in out.report) == (["bob", "cyd"], 4, False)
    if move is Team.moved:
        before = json.loads((team.folder / "old-outNone/team.jsonl").read_text().splitlines()[-3])
        assert (replies[0]["FirstMessage"], before["FirstMessage"]["Gone"]) == (before["FirstMessage"], why)
        assert (root < other["ID"], state.rooms[b"a"].count) == (True, team.state.rooms[b"a"].count)


@pytest.mark.slow
def test_older_export_gives_a_thread_its_first_message_back_if_asked(team, tmp_path):
    root = team.post("ada")
    team.post("bob", ReplyTo=root, Thread=root)
    older = exported(tmp_path / "old").rename(tmp_path / "older.jsonl")
    (tmp_path / "old-outNone").rmdir()
    team.post("cyd", ReplyTo=root, Thread=root)
    team.expire(b"a", 1)
    out = Outcome(tmp_path, ("jsonl", str(exported(tmp_path / "old"))), ("jsonl", str(older)), keeps_deleted=True)
    assert out.column("Thread") == [None, *[out.messages[0]["ID"]] * 2]


def test_scheduled_reply_keeps_its_thread_whose_first_message_is_deleted(team):
    first = team.post("ada")
    team.post("bob", ReplyTo=first, Thread=first)
    team.do(Add(team.ids["bob"], FAR_MS, Content("later", first, True)).command(b"a"))
    team.do(delete_message(b"a", first, team.ids["ada"]))
    out, _ = team.moved()
    (item,) = out.accounts["bob"]["Scheduled"]
    assert (item.get("Error"), item["ReplyTo"]) == (None, out.messages[0]["Thread"])


@pytest.mark.slow
def test_restore_counts_no_deleted_message(team):
    team.post("bob")
    team.do(delete_message(b"a", team.post("ada"), team.ids["ada"]))
    places = team.folder / "old", "--data-dir", team.folder / "restored"
    assert ": 1 messages in" in command("restore", *places, "--cluster", "http://127.0.0.1:12379")
