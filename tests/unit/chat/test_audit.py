"""The audit log as rows of the table: what it keeps, what a flood costs, and what a salvage leaves."""

import pytest

from raftchat import _log
from raftchat.backup.lost_rows import salvage_rows
from raftchat.backup.table_repair import LostKeys
from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role
from raftchat.chat.apply import advance
from raftchat.chat.audit import rows
from raftchat.chat.audit.audit import LISTED_MAX
from raftchat.chat.audit.record import list_value
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.events import Restored
from raftchat.chat.keyspaces import Space
from raftchat.chat.rooms import access_commands as access
from raftchat.chat.state import ChatState
from raftchat.table.keyspace import Keyspace
from tests.support.chat.account_story import DAY_MS, HERE, Story

OPERATOR = By(LOCAL_ADMIN, "::1")
LONG = {"Users": [f"person {number}" for number in range(100)]}


def at_level(level):
    story = Story()
    story.done(raise_level(level))
    return story


def do_all(story, commands, time_ms=None):
    """Apply the commands and return their IDs. Faster than `Story.do`, which checks a snapshot after each."""
    first = story.log.last_index + 1
    ids = [story.log.command(command, time_ms) for command in commands]
    advance(story.state, story.log, first, ids[-1])
    return ids


def owner_of(story, name, role=Role.MEMBER):
    by = By(story.register(name, role, None if role is Role.MEMBER else HERE), "10.0.0.1")
    story.done(access.make_private(name.encode(), by))
    return by


def notes(by, key, numbers):
    return [access.note(key, "set title", str(number), by) for number in numbers]


@pytest.mark.slow
def test_upgrade_to_level_5_keeps_all_audit_records_and_lifts_their_limit():
    story = at_level(4)
    bob = owner_of(story, "bob")
    do_all(story, (accounts.record("old", str(number), OPERATOR) for number in range(LISTED_MAX + 5)))
    do_all(story, notes(bob, b"bob", range(3)))
    held = story.state.audit.records()
    assert len(held) == LISTED_MAX + 4
    story.done(raise_level(5))
    new = do_all(story, (accounts.record("new", "", OPERATOR, {"N": number}) for number in range(2 * LISTED_MAX)))
    audit = ChatState.decode(story.state.encode()).audit
    assert audit.records(before=new[0]) == held
    assert [(each.id, each.values["N"]) for each in audit.records(new[0] - 1)] == [
        *zip(new, range(len(new)), strict=True)
    ]
    assert not story.state.audit.of_admins


def test_upgrade_gives_the_same_audit_state_after_a_start_from_a_snapshot():
    story = at_level(4)
    owner_of(story, "ada", Role.ADMIN)
    restarted = story.state.copy()
    index = story.done(raise_level(5))
    advance(restarted, story.log, index, index)
    assert restarted.state_hash() == story.state.state_hash()


@pytest.fixture
def small_limits(monkeypatch):
    monkeypatch.setattr(rows, "DAILY_MAX", 3)
    monkeypatch.setattr(rows, "SURPLUS_MAX", 4)


def test_member_over_the_daily_audit_limit_loses_only_their_own_extra_records(small_limits):
    story = at_level(5)
    bob, eve = owner_of(story, "bob"), owner_of(story, "eve")
    do_all(story, notes(bob, b"bob", range(6)))
    do_all(story, notes(eve, b"eve", range(50)))
    do_all(story, notes(eve, b"eve", range(50, 54)), story.state.applied_time_ms + DAY_MS)

    def kept(name):
        return [(each.of, each.dropped) for each in story.state.audit.records() if each.by == name]

    assert kept("bob") == [("bob", 0), *((str(number), 0) for number in range(6))]
    assert kept("eve") == [("eve", 0), ("0", 0), ("1", 45), *((str(number), 0) for number in range(47, 54))]
    assert story.state.audit.summary() == len(story.state.audit.records())


def test_daily_audit_limit_does_not_apply_to_administrators_in_their_own_rooms(small_limits):
    story = at_level(5)
    ids = do_all(story, notes(owner_of(story, "ada", Role.ADMIN), b"ada", range(50)))
    assert [each.id for each in story.state.audit.records(ids[0] - 1)] == ids


def test_audit_records_survive_account_deletion_and_restore(small_limits):
    story = at_level(5)
    eve = owner_of(story, "eve")
    do_all(story, notes(eve, b"eve", range(5)))
    before = story.state.audit.records()
    limits = Space.AUDIT_ALLOWANCE, Space.AUDIT_SURPLUS
    assert all(Keyspace(story.state.table, space).count() for space in limits)
    story.done(accounts.delete(eve.account, OPERATOR))
    story.state.tell(Restored(keeps_retention=False))
    assert story.state.audit.records()[:-1] == before
    assert not any(Keyspace(story.state.table, space).count() for space in limits)


@pytest.mark.parametrize("level", [4, 5])
def test_audit_paging_and_time_search_work_before_and_after_the_upgrade(level):
    story, start_ms = at_level(level), 2_000_000_000_000
    values = LONG if level == 5 else None
    ids = [story.done(accounts.record("x", "", OPERATOR, values), start_ms + second * 1000) for second in (0, 1, 1, 5)]
    audit = story.state.audit
    assert [each.id for each in audit.records(before=ids[3], limit=2, newest_first=True)] == [ids[2], ids[1]]
    assert [(each.id, each.values) for each in audit.records(ids[0], limit=1)] == [(ids[1], values or {})]
    for after_ms, first in ((-1, 0), (0, 0), (1, 1), (1000, 1), (1001, 3), (5001, 4)):
        id = audit.first_id_at(story.state, start_ms + after_ms)
        assert [each.id for each in audit.records(id - 1)] == ids[first:], after_ms


@pytest.mark.parametrize("chunk", [0, 2, 5])
def test_salvage_drops_and_reports_an_audit_record_that_lost_a_row(tmp_path, chunk):
    story = at_level(5)
    ids = [story.done(accounts.record("set group", "a" * 120, OPERATOR, LONG)) for _ in range(3)]
    records = Keyspace(story.state.table, Space.AUDIT_RECORD)
    assert records.count(ids[1]) == 6
    records.remove(ids[1], chunk)
    lost = [LostKeys(bytes([Space.AUDIT_RECORD]), bytes([Space.AUDIT_RECORD + 1]))]
    losses = salvage_rows(story.state, lost, _log.LogReader(str(tmp_path)), [], has_gaps=False, spill=lambda: None)
    assert losses == ["1 records of the audit log"]
    assert [(each.id, each.values) for each in story.state.copy().audit.records()] == [(ids[0], LONG), (ids[2], LONG)]


def test_long_list_in_an_audit_record_is_cut_and_says_how_much_is_missing():
    kept = list_value("ü" * 100 for _ in range(1000))
    assert kept == ["ü" * 100] * 78 + ["… and 922 more"]
