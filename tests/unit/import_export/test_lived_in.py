"""A team that people have used goes through export and import, and the two states are compared.

Comparing two exports cannot show what both leave out.
"""

from contextlib import closing
from io import BytesIO
from random import Random

import pytest

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import bind_to_session
from raftchat.chat.accounts.assistants import SetOAuth
from raftchat.chat.accounts.factor_commands import ImportFactor
from raftchat.chat.accounts.markup import SetMarkup
from raftchat.chat.accounts.names import guards
from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.attention.quiet import SetQuiet
from raftchat.chat.attention.threads import BeginThread, accounts_in, mark_thread
from raftchat.chat.audit.limit import SetAuditLimit
from raftchat.chat.bots import bots
from raftchat.chat.cluster.health import CreateSender
from raftchat.chat.commands import delete_message
from raftchat.chat.rooms.direct import new_key, open_direct
from raftchat.chat.rooms.my_rooms import create_room
from raftchat.chat.rooms.record_rows import NOTIFY, ONLY_MENTIONS
from raftchat.chat.team.groups import set_group
from raftchat.chat.team.member_rights import SetOwnEmoji, SetSwitches
from raftchat.chat.team.settings import ChangeTeamSettings
from raftchat.chat.team.usage import Figures, ImportUsage
from raftchat.datadir.file_store import FileStore
from tests.support.server.lived_in import ADMIN, NAMES, Team
from tests.support.stand_ins.website import png
from tests.support.storage.exports import Outcome, lines, said, slack


@pytest.fixture
def team(tmp_path):
    with closing(Team(tmp_path)) as team:
        yield team


def choices(state):
    return {
        (account.name, key): (record.joined, record.starred, record.notify, state.quiet.of(account.id))
        for account in state.accounts.by_id.values()
        for key in sorted(state.rooms.keys())
        if state.may_read(account.id, key) and (record := state.my_rooms.record(account.id, key))
    }


def followers(state, root):
    return {state.accounts.by_id[id].name for id, place in state.threads.places(b"a", root).items() if place.following}


@pytest.mark.slow
@pytest.mark.parametrize("have_factors", [False, True])
def test_import_keeps_joins_stars_and_notification_choices(team, have_factors):
    random = Random(1)
    for name in NAMES if have_factors else ():
        team.do(ImportFactor(team.ids[name], "", ["a" * 64], "A" * 32).command())
    team.ids["ci"] = team.sessions["ci"] = team.do(bots.create_bot("ci", [], bots.Tokens("a" * 64, "b" * 64), ADMIN))
    for room in (b"%d" % number for number in range(60)):
        team.post("ada", room)
        for name in random.sample(sorted(team.ids), 3):
            team.mark(
                name, room, joined=random.random() < 0.5, starred=random.random() < 0.5, notify=random.choice(NOTIFY)
            )
    state = team.moved()[1]
    assert choices(state) == choices(team.state)
    assert [state.factors.is_on(state.accounts.named(name).id) for name in NAMES] == [have_factors] * len(NAMES)


def test_the_cluster_keeps_its_own_account_and_nobody_gets_a_link_for_it(team):
    sender = team.do(CreateSender("raft-chat", guards("raft-chat")).command())
    team.do(open_direct(key := new_key(Random(1).randbytes), {sender, team.ids["ada"]}))
    team.post("raft-chat", key)
    state = team.moved()[1]
    assert state.directs.key_of({state.health.sender.id, state.accounts.named("ada").id}) in state.rooms
    assert (state.health.sender.disabled, state.bots.by_id) == (False, {})
    assert not [path for path in (team.folder / "data").glob("import-*") if "raft-chat" in path.read_text()]


def test_keywords_and_other_choices_of_notifications_stay(team):
    team.post("ada")
    team.do(ChangePersonSettings(team.ids["ada"], ["on call", "障害"], "all", True, "chime", "tlh", "ja").command())
    team.mark("ada", b"a", notify=ONLY_MENTIONS)
    state = team.moved()[1]
    chosen = {"Keywords": ("on call", "障害"), "Notify": "all", "NameInMuted": True, "Sound": "chime"}
    chosen |= {"Language": "tlh", "BrowserLanguage": "ja"}
    assert state.person_settings.of(state.accounts.named("ada").id).chosen() == chosen
    assert choices(state) == choices(team.state)


def test_the_marks_of_assistants_and_bots_stay(team):
    team.post("ada", ByAssistant=True)
    team.post("bob", Bot=True)
    out = team.moved()[0]
    assert (out.column("ByAssistant"), out.column("Bot")) == ([True, None], [None, True])


def test_a_pause_of_notifications_stays(team):
    team.post("ada")
    team.do(SetQuiet(team.ids["ada"], paused_until_ms=team.time_ms + 10**9).command())
    assert choices(team.moved()[1]) == choices(team.state)


@pytest.mark.slow
@pytest.mark.parametrize("root_is_deleted", [False, True])
def test_every_thread_keeps_its_followers(team, root_is_deleted):
    random, roots = Random(2), []
    for _ in range(40):
        roots.append(root := team.post("ada"))
        team.do(BeginThread(root, [team.ids["ada"]]).command(b"a"))
        for _ in range(random.randint(1, 3)):
            team.post(
                random.choice(NAMES), ReplyTo=root, Thread=root, Mentions=random.sample(NAMES, random.randint(0, 1))
            )
            team.do(mark_thread(b"a", root, team.ids[random.choice(NAMES)], random.random() < 0.4, None))
        if root_is_deleted:
            team.do(delete_message(b"a", root, team.ids["ada"]))
    out, state = team.moved()
    new_roots = dict.fromkeys(message.get("Thread", message["ID"]) for message in out.messages)
    assert [followers(state, root) for root in new_roots] == [followers(team.state, root) for root in roots]


def test_a_thread_keeps_its_followers_when_retention_has_taken_its_first_message(team):
    root = team.post("ada")
    team.do(BeginThread(root, [team.ids["ada"]]).command(b"a"))
    team.post("bob", ReplyTo=root, Thread=root)
    team.expire(b"a", 1)
    out, state = team.moved()
    assert [followers(state, id) for id in out.column("Thread")] == [{"ada", "bob"}]


def test_a_namesake_gets_neither_messages_nor_mentions_of_a_deleted_account(team):
    team.post("ada")
    team.post("bob", Mentions=["ada", "cyd"])
    team.do(account_commands.delete(team.ids["ada"], ADMIN))
    team.register("ada")
    team.post("ada", Mentions=["ada"])
    out, state = team.moved()
    ada, bob, cyd = (state.accounts.named(name).id for name in NAMES)
    assert [accounts_in(state, each["ID"], each) for each in out.messages] == [(None, []), (bob, [cyd]), (ada, [ada])]
    assert out.column("User") == ["ada", "bob", "ada"]
    assert out.report.count("namesake") == 1


def test_nor_does_a_namesake_in_another_export(tmp_path):
    post = {"RoomName": "a", "PostedAt": "2020-01-01", "User": "zoe", "Message": "of a deleted account"}
    own = lines(tmp_path / "own.jsonl", {"Export": 1}, {"Account": "ada"}, {"Room": "a"}, post)
    assert Outcome(tmp_path, ("jsonl", own), slack(tmp_path, said(1, "hers"))).column("Guest") == [True, None]


def test_a_group_with_a_deleted_person_stays_apart_from_the_smaller_group(team):
    for room, names in ((b"dm-1", NAMES), (b"dm-2", NAMES[:2])):
        team.do(open_direct(room, [team.ids[name] for name in names]))
        team.post("ada", room)
    team.mark("bob", b"dm-1", notify="nothing")
    team.do(account_commands.delete(team.ids["cyd"], ADMIN))
    assert choices(team.moved()[1]) == choices(team.state)


@pytest.mark.slow
def test_members_keep_their_rights_rooms_emoji_and_marks(team):
    bob, picture = team.ids["bob"], FileStore(str(team.folder / "old")).add(BytesIO(png()))
    team.do(SetSwitches(ADMIN.account, emoji=True).command())
    team.do(bind_to_session(create_room(b"chess"), bob, team.sessions["bob"]))
    team.post("bob", b"chess")
    team.do(set_group("players", [], [bob]).command())
    team.do(SetOwnEmoji(bob, "", "ship-it", picture).command())
    team.do(SetMarkup(bob, "slack").command())
    state = team.moved()[1]
    rights, bob = state.member_rights, state.accounts.named("bob").id
    assert rights.switches == (False, False, True)
    assert (state.owners_of(b"chess"), state.groups.named("players").owners) == ([bob], (bob,))
    assert (rights.emoji_of(bob), state.markup.marks_of(bob)) == (["ship-it"], "slack")


@pytest.mark.parametrize("is_on", [True, False])
def test_the_switch_for_assistants_moves_with_the_team(team, is_on):
    team.do(SetOAuth(ADMIN.account, is_on).command())
    assert team.moved()[1].assistants.is_on is is_on


def test_limit_of_the_audit_log_moves_with_the_team(team):
    team.do(SetAuditLimit(ADMIN.account, 30).command())
    assert team.moved()[1].audit_limit.days == 30


@pytest.mark.parametrize("is_on", [True, False])
def test_the_switch_for_messages_on_devices_moves_with_the_team(team, is_on):
    team.do(ChangeTeamSettings(ADMIN.account, keep_on_devices=is_on).command())
    state = team.moved()[1]
    assert state.team_settings.current.keep_on_devices is is_on


def test_export_and_import_leave_the_usage_statistics_unchanged(team):
    team.do(ImportUsage({"2020-01": Figures(2, 30)}, [(team.ids["bob"], 18_262)]).command())
    state = team.moved()[1]
    assert state.usage.months(state) == {"2020-01": (2, 30)}
    assert state.usage.last_days == {state.accounts.named("bob").id: 18_262}
