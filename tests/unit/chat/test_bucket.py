"""The state's rules for the bucket: who owns it, which files it has, and which objects may be deleted."""

from types import SimpleNamespace

import pytest

from raftchat.chat.accounts.account_commands import register
from raftchat.chat.cluster.time_corrections import SetTimeBack
from raftchat.chat.commands import RoomTrim, edit_message, remove_room, set_retention, trim_json, trim_rooms
from raftchat.chat.files.bucket import (
    PERIODS_PER_KEEP,
    BeginPeriod,
    MoveOut,
    NoteLost,
    NoteMarked,
    NoteObjects,
    NoteRenewed,
)
from raftchat.chat.files.commands import LOGO, note_upload, remove_picture, set_picture
from raftchat.chat.files.marker import ABSENT, ABSENT_BESIDE_FILES, Marker
from raftchat.chat.keyspaces import Space
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms import trash
from raftchat.chat.schedule import commands as schedule
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.table.keyspace import Keyspace
from tests.support.chat.bucket_story import KEEP_MS, PERIOD_MS, ROOM, SIZE_BYTES, BucketStory, file_of

A, B = "a" * 64, "b" * 64


@pytest.fixture
def story():
    """Its claim is old, so it spares nothing."""
    story = BucketStory()
    story.claim()
    story.pass_periods()
    return story


def assert_goes_after_keep(story, stored):
    """Of an object whose file was released in the present period."""
    assert story.state.files.objects.get(stored.digest) is None
    story.pass_periods(PERIODS_PER_KEEP)
    assert story.surplus(stored) == []
    story.pass_periods(1)
    assert story.surplus(stored) == [stored]


def test_snapshot_has_the_time_of_a_renewal_only_if_there_was_one_since_the_claim(story):
    """Without a renewal, a snapshot has the twelve fields, and so the hash, that 0.6.0 computes."""
    assert len(story.state.bucket.to_json()) == 12
    story.commit(NoteRenewed(7))
    assert story.state.bucket.to_json()[12:] == [7]
    story.claim(claim="second")
    assert len(story.state.bucket.to_json()) == 12


def test_a_team_without_a_bucket_has_none_in_its_snapshot():
    story = BucketStory()
    story.delete(story.post(A))
    story.post(B)
    for act in (NoteObjects([(B, 1, 10, 0)]), BeginPeriod(1, "c", 0, "", 1), MoveOut(), NoteMarked("c")):
        assert story.state.refusal(story.commit(act)) == "bucket_unused"
    assert b"Bucket" not in story.state.encode()
    assert b"Objects" not in story.state.encode()
    assert not [*Keyspace(story.state.table, Space.FILES_RELEASED_IN_PERIOD).scan()]
    assert [*story.state.files.on_disks()] == [B]


def test_a_claim_replaces_only_the_marker_that_it_found_and_holds_for_one_epoch():
    story = BucketStory()
    story.claim(epoch=7)
    owns = story.state.bucket.owns
    assert owns(7, ABSENT)
    assert not owns(7, ABSENT_BESIDE_FILES)
    story.commit(NoteMarked("of another claim"))
    assert owns(7, ABSENT)
    story.commit(NoteMarked("first"))
    own = Marker("team", "first", 1, 0, 7)
    assert owns(7, own)
    assert not owns(7, ABSENT)
    assert not owns(8, own)
    assert not owns(7, Marker("other", "first", 1, 0))
    story.pass_periods(40)
    assert owns(7, own), "a former leader's marker may arrive late"
    assert not owns(7, Marker("team", "of a clone", 41, 0, 7))
    assert not owns(7, Marker("team", "of a restored copy", 2, 0, 8))


@pytest.mark.parametrize("fields", [{"is_first": True}, {"team": "other"}])
def test_a_repeated_initial_claim_and_the_claim_of_another_team_are_refused(story, fields):
    before = story.state.bucket.to_json()
    assert story.claim(**fields) == "bucket_foreign"
    assert story.state.bucket.to_json() == before


def test_a_restored_copy_writes_under_new_names_and_spares_what_the_originals_backups_need(story):
    story.claim(epoch=1, claim="copy", found="original", found_period=500)
    story.post(A)
    stored = story.store(A)
    assert stored.generation == 501
    assert_goes_after_keep(story, stored._replace(digest=B, generation=3))


def test_a_period_begins_once_and_none_expires_before_it_has_ended(story):
    bucket, begin = story.state.bucket, story.next_period()
    for act in (begin, begin, BeginPeriod(begin.period + 1, "c", begin.period, "", KEEP_MS)):
        story.commit(act)
    assert (bucket.period, bucket.use.expired) == (begin.period, 1)
    story.commit(BeginPeriod(begin.period + 1, "c", 0, "", 2 * KEEP_MS))
    assert bucket.use.expired == 1, "a longer keep revives nothing, as deletions are under way"


def test_the_object_of_a_shown_file_stays_and_goes_keep_after_its_last_message(story):
    first, second = story.post(A), story.post(A)
    stored = story.store(A)
    story.delete(first)
    story.pass_periods()
    assert story.surplus(stored) == []
    assert story.state.files.is_offloaded(A)
    assert (story.state.files.objects.count, story.state.files.objects.size_bytes) == (1, SIZE_BYTES)
    story.delete(second)
    assert_goes_after_keep(story, stored)
    assert not [*Keyspace(story.state.table, Space.FILES_RELEASED_IN_PERIOD).scan()]
    assert len(story.state.bucket.use.starts_ms) == PERIODS_PER_KEEP + 1


@pytest.mark.parametrize(
    "command",
    [remove_room(ROOM), set_retention(ROOM, Policy(max_file_bytes=5)), set_retention(b"", Policy(max_file_bytes=5))],
)
def test_a_removed_room_and_a_limit_on_files_release_an_object(story, command):
    story.post(A)
    stored = story.store(A)
    story.pass_periods()
    story.commit(command)
    assert_goes_after_keep(story, stored)


def test_retention_releases_only_the_objects_of_the_messages_that_it_removes(story):
    old, new = story.post(A), story.post(B)
    of_a, of_b = story.store(A), story.store(B)
    trim = RoomTrim(ROOM, story.state.room(ROOM).floor, new, 1, story.log.all[old - 1].size, new)
    story.commit(trim_rooms([trim_json(trim)]))
    assert_goes_after_keep(story, of_a)
    assert story.surplus(of_b) == []


def test_a_room_in_the_trash_keeps_its_objects(story):
    story.post(A)
    stored = story.store(A)
    story.commit(trash.TrashRoom(story.commit(register("ada", "hash"))).command(ROOM))
    story.pass_periods()
    assert ROOM in story.state.trash.rooms
    assert story.state.files.is_offloaded(A)
    story.now_ms += trash.KEPT_MS
    story.pass_periods(1)
    story.commit(trash.ExpireRoom().command(ROOM))
    assert_goes_after_keep(story, stored)


def test_removing_a_links_picture_leaves_the_objects_of_the_messages_files(story):
    picture = {"Hash": B, "Size": SIZE_BYTES, "Width": 1, "Height": 1}
    message = story.post(A, LinkPreview={"URL": "https://a.example", "Host": "a.example", "Picture": picture})
    of_file, of_picture = story.store(A), story.store(B)
    assert story.state.files.objects.count == 2
    story.commit(edit_message(ROOM, message, 1, "ada", "no link", Config()))
    assert story.state.files.objects.get(A) == of_file
    assert_goes_after_keep(story, of_picture)


def test_a_late_note_records_no_deleted_file_and_no_object_that_a_deletion_may_hit(story):
    story.delete(story.post(A))
    old = story.store(A)
    assert_goes_after_keep(story, old)
    story.post(A)
    story.commit(NoteObjects([old]))
    assert not story.state.files.is_offloaded(A)
    assert story.surplus(old) == [], "it may be the only copy"
    new = story.store(A)
    assert story.surplus(old, new) == [old]
    assert story.surplus(old) == story.surplus(old, new._replace(tag=1)) == [], "the new one is lost or overwritten"


def test_a_record_of_a_stored_or_lost_object_changes_only_the_generation_that_it_names(story):
    story.post(A)
    stored, objects = story.store(A), story.state.files.objects
    story.pass_periods()
    story.store(A)
    story.commit(NoteLost([(A, stored.generation + 1), (B, 1)]))
    story.commit(NoteObjects([stored._replace(tag=5)]))
    assert [*objects.each()] == [stored._replace(tag=5)]
    assert objects.count == 1
    story.commit(NoteLost([stored[:2]]))
    assert (objects.count, objects.size_bytes, [*story.state.files.on_disks()]) == (0, 0, [A])


@pytest.mark.parametrize("pin", ["scheduled", "upload", "logo"])
def test_a_file_that_is_needed_outside_messages_stays_on_the_nodes_and_in_the_bucket(story, pin):
    account, message = story.commit(register("ada", "hash")), story.post(A)
    stored, files = story.store(A), story.state.files
    begin, end = {
        "scheduled": (
            schedule.Add(account, story.now_ms + 9 * KEEP_MS, schedule.Content("", files=[file_of(A)])).command(ROOM),
            schedule.Cancel(account, story.log.last_index + 1),
        ),
        "upload": (note_upload(file_of(A), KEEP_MS), note_upload(file_of(B), 1)),
        "logo": (set_picture(LOGO, A, SIZE_BYTES), remove_picture(LOGO)),
    }[pin]
    story.commit(begin)
    assert [*files.on_disks()] == [A]
    story.delete(message)
    story.pass_periods()
    assert story.surplus(stored) == []
    story.commit(end)
    assert story.surplus(stored) == [stored]


def test_a_move_out_spares_what_earlier_backups_need_and_a_move_in_uses_new_names(story):
    message, _ = story.post(A), story.post(B)
    of_a, of_b, files = story.store(A), story.store(B), story.state.files
    story.pass_periods()
    files.changed = set()
    story.commit(MoveOut())
    assert files.changed is None, "the nodes compare everything"
    story.store(B)
    assert not files.objects
    assert [*files.on_disks()] == [A, B]
    story.delete(message)
    assert_goes_after_keep(story, of_a)
    assert not files.objects
    assert story.surplus(of_b) == []
    story.claim(claim="again")
    assert story.store(B).generation > of_b.generation
    assert files.is_offloaded(B)


def test_a_snapshot_has_the_objects_and_the_deleted_files(story):
    message, _ = story.post(A), story.post(B)
    of_a, of_b = story.store(A), story.store(B)
    story.pass_periods()
    story.delete(message)
    before, story.state = story.state, ChatState.decode(story.state.encode())
    assert story.state.state_hash() == before.state_hash()
    assert story.state.files.objects.get(B) == of_b
    assert_goes_after_keep(story, of_a)


def test_periods_go_on_after_a_clock_that_was_far_ahead(story):
    message, true_ms = story.post(A), story.now_ms
    stored = story.store(A)
    story.now_ms += 50 * KEEP_MS
    story.pass_periods(1)
    story.delete(message)
    story.now_ms = true_ms + PERIOD_MS
    story.commit(SetTimeBack(is_certain=True))
    assert story.state.bucket.use.starts_ms[-1][1] == story.now_ms
    assert_goes_after_keep(story, stored)


def test_clocks_that_were_behind_and_return_expire_no_period_early(story):
    message, true_ms = story.post(A), story.now_ms
    stored = story.store(A)
    story.delete(message)
    story.pass_periods(1)
    story.now_ms -= 50 * KEEP_MS
    story.commit(SetTimeBack(is_certain=False))
    story.now_ms = true_ms + PERIOD_MS
    story.pass_periods(1)
    assert story.surplus(stored) == []


def test_salvage_keeps_the_objects_whose_rows_and_messages_are_left(story):
    story.post(A, B)
    lost = story.post("c" * 64)
    of_a, _, _ = (story.store(digest) for digest in (A, B, "c" * 64))
    state, left = story.state, story.state.table.copy()
    Keyspace(left, Space.OBJECT_OF_FILE).remove(bytes.fromhex(B))
    Keyspace(left, Space.FILES_IN_ROOM).remove(ROOM, lost, 0)
    for space in state.files.spaces:
        Keyspace(state.table, space).cut()
    source = SimpleNamespace(table=left, rows=lambda space: Keyspace(left, space).scan(), has_lost=lambda *_: False)
    state.files.salvage(state, source)
    assert ([*state.files.objects.each()], state.files.objects.count) == ([of_a], 1)
    assert [*state.files.on_disks()] == [B]
    story.pass_periods()
    story.commit(remove_room(ROOM))
    assert_goes_after_keep(story, of_a)
