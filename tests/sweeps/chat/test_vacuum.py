"""What was removed is gone for every reader at once, and its rows follow in steps of bounded size."""

from __future__ import annotations

from collections import Counter
from functools import partial

import orjson
import pytest

from raftchat.backup.lost_rows import salvage_rows
from raftchat.backup.table_repair import LostKeys
from raftchat.chat import vacuum
from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.apply import advance
from raftchat.chat.attention.threads import KIND_THREAD, BeginThread, mark_thread
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import KIND_POST, KIND_RETENTION, Command, edit_message, remove_room, set_retention
from raftchat.chat.conversation.commands import react
from raftchat.chat.events import Budget
from raftchat.chat.files.attachments import attachment
from raftchat.chat.keyspaces import Space
from raftchat.chat.messages.message import encode_post, members_in
from raftchat.chat.messages.rendering import name_json
from raftchat.chat.messages.saved import save
from raftchat.chat.retention.policy import Policy
from raftchat.chat.snapshot_references import references_of
from raftchat.chat.state import ChatState
from raftchat.chat.vacuum import VacuumStep
from raftchat.config import Config
from raftchat.table.keyspace import Keyspace
from tests.support.chat.random_story import ROOMS
from tests.support.chat.table_story import TableStory

ADMIN = accounts.By(accounts.LOCAL_ADMIN, "::1")
END = 2**40


def shown(story, state):
    """All that routes, streams, exports and compaction ask of the table."""
    talk, threads, files = state.conversation, state.threads, state.files.references
    found = {}
    for name, changes in (("state", state.changes), ("snapshot", references_of(state).changes)):
        found[name] = [list(changes.all()), changes.between(0, END), changes.edits_between(0, END)]
        found[name] += changes.ids_between(0, END), [*changes.messages_changed_between(0, END)]
    for key in ROOMS:
        ids = [entry.index for entry in story.log.posts(key)]
        live = [number for number in ids if state.may_be_live(key, number)]
        page = talk.decorated(key, orjson.dumps([{"ID": number} for number in live]), partial(name_json, state))
        found[key] = [page, list(talk.pins(key)), list(files.messages_below(key, END, state.dead.below(key)))]
        found[key] += state.changes.in_room(key), state.changes.deleted_in(key), state.changes.deleted_ids(key)
        for number in ids:
            found[number] = [state.changes.of(number), state.changes.is_deleted(number), talk.root_of(key, number)]
            found[number] += list(talk.replies(key, number)), talk.replies_among(key, frozenset([number]), number, END)
        found[key] += [(threads.places(key, number), threads.followers(key, number)) for number in live]
        for account in state.accounts.by_id:
            found[account, key] = [state.saved.in_room(account, key), list(threads.replied_after(account, key, -1))]
            found[account, key] += [state.saved.has(account, key, number) for number in ids]
            found[account] = list(state.saved.below(account, END))
    return found


def row_counts(state):
    return {space: Keyspace(state.table, space).count() for space in Space}


def depends_on_the_pace(state, command):
    """A dead thread can be revived, and a limit on files waits for the vacuum."""
    if command.kind == KIND_THREAD:
        return state.dead.has(command.key, orjson.loads(command.value)["ID"])
    if command.kind == KIND_POST:
        return state.dead.has(command.key, members_in(command.value).get("Thread", END))
    return command.kind == KIND_RETENTION


@pytest.mark.sampled(1)
@pytest.mark.parametrize("seed", range(30))
def test_readers_cannot_tell_whether_the_vacuum_has_come(seed, monkeypatch):
    monkeypatch.setattr(vacuum, "FIRST_STEP_ROWS", 0)
    story, at_once, with_dead_rows = TableStory(seed), ChatState(), Counter()
    story.apply(raise_level(4))
    while story.log.last_index < 700:
        command = story.next()
        if story.random.random() < 0.1:
            command = VacuumStep(story.random.choice((1, 2, 5, 20))).command()
        elif story.random.random() < 0.2:
            command = story.random.choice(story._messages()[:-1])
        if not depends_on_the_pace(story.state, command):
            index = story.apply(command)
            advance(at_once, story.log, at_once.applied_index + 1, index)
            at_once.vacuum.step(at_once, Budget(END))
            if story.state.dead and index % 3 == 0:
                with_dead_rows.update(accounts=bool(story.state.dead.accounts), all=1)
                assert shown(story, story.state) == shown(story, at_once), index
    while story.state.dead:
        story.apply(VacuumStep(1).command())
    assert shown(story, story.state) == shown(story, at_once)
    assert row_counts(story.state) == row_counts(at_once)
    assert story.state.conversation.rooms.keys() <= story.state.rooms.keys()
    assert with_dead_rows["all"] > 30


def post(story, key, **members):
    return story.apply(Command(KIND_POST, key, encode_post("ann", "hi", members)))


def post_file(story, key):
    return post(story, key, Files=[attachment(f"{story.log.last_index:064x}", "a", 10)])


def busy_room(level, messages):
    story = TableStory(0)
    story.apply(raise_level(level))
    ann = story.apply(accounts.register("ann", "hash"))
    for _ in range(messages):
        root = post_file(story, b"a")
        story.apply(BeginThread(root, [ann]).command(b"a"))
        reply = post(story, b"a", Thread=root, ThreadOnly=True)
        story.apply(edit_message(b"a", reply, ann, "ann", "new", Config()))
        story.apply(react(b"a", root, ann, "👍"))
        story.apply(save(b"a", root, ann))
    return story, ann


def writes_of_each_step(story, command):
    writes = []
    while command:
        before = story.state.table.writes
        advance(story.state, story.log, index := story.log.command(command), index)
        writes.append(story.state.table.writes - before)
        command = story.state.dead and VacuumStep(40).command()
    return writes


@pytest.mark.parametrize("what", ["room", "account", "limit"])
def test_no_entry_changes_more_rows_than_its_budget(what, monkeypatch):
    monkeypatch.setattr(vacuum, "FIRST_STEP_ROWS", 40)
    story, ann = busy_room(4, 150)
    command = {
        "room": remove_room(b"a"),
        "account": accounts.delete(ann, ADMIN),
        "limit": set_retention(b"", Policy(max_file_bytes=10)),
    }[what]
    writes = writes_of_each_step(story, command)
    assert max(writes) <= 60
    assert sum(writes) > 500
    left = row_counts(story.state)
    if what == "room":
        assert not any(left.values())
    elif what == "account":
        assert left[Space.SAVED_BY_MESSAGE] == left[Space.THREAD_PLACE] == left[Space.THREADS_WITH_NEWS] == 0
        assert not story.state.conversation.rows.counts.get(16)
    else:
        assert story.state.files.references.size_bytes == 10


def test_nothing_is_put_off_while_an_older_node_is_a_member(monkeypatch):
    monkeypatch.setattr(vacuum, "FIRST_STEP_ROWS", 0)
    story, _ = busy_room(3, 5)
    story.apply(remove_room(b"a"))
    assert not any(row_counts(story.state).values())


def test_the_files_of_a_removed_room_push_out_no_others(monkeypatch):
    monkeypatch.setattr(vacuum, "FIRST_STEP_ROWS", 1)
    story, _ = busy_room(4, 0)
    story.apply(set_retention(b"", Policy(max_file_bytes=100)))
    kept = [post_file(story, b"b") for _ in range(5)]
    for _ in range(5):
        post_file(story, b"a")
    story.apply(remove_room(b"a"))
    kept += [post_file(story, b"b") for _ in range(6)]
    writes_of_each_step(story, VacuumStep(1).command())
    assert list(story.state.files.references.messages_below(b"b", END))[::-1] == kept[1:]


def test_a_late_mark_of_a_dead_thread_leaves_nothing_that_a_snapshot_lacks(monkeypatch):
    monkeypatch.setattr(vacuum, "FIRST_STEP_ROWS", 0)
    story, ann = busy_room(4, 0)
    post(story, b"a", Thread=(root := post(story, b"a")))
    story.apply(remove_room(b"a"))
    post(story, b"a")
    story.apply(mark_thread(b"a", root, ann, True, None))
    writes_of_each_step(story, VacuumStep(1).command())
    assert story.state.threads.last_shared == story.state.copy().threads.last_shared == {}


def test_salvage_does_not_take_a_half_vacuumed_thread_for_a_loss(monkeypatch):
    monkeypatch.setattr(vacuum, "FIRST_STEP_ROWS", 0)
    story, _ = busy_room(4, 0)
    for root in [post(story, b"a") for _ in range(10)]:
        post(story, b"a", Thread=root)
    story.apply(remove_room(b"a"))
    story.apply(VacuumStep(5).command())
    unused = LostKeys(bytes([15]), bytes([15, 1]))
    assert salvage_rows(story.state, [unused], None, [], has_gaps=False, spill=lambda: None) == []
