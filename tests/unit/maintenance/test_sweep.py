"""Everything that was removed leaves a node's directory by one deadline, and that costs few rewrites."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from pathlib import Path

import pytest

from raftchat import _log
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, register
from raftchat.chat.audit.limit import ExpireRecords, SetAuditLimit
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import KIND_POST, Command, remove_room
from raftchat.chat.conversation.commands import react
from raftchat.chat.files.commands import note_upload
from raftchat.chat.files.texts import NoteFileText
from raftchat.chat.mail.commands import NoteOutcomes, Outcome, QueueInvite, Result
from raftchat.chat.mail.settings import SetMail
from raftchat.chat.messages import orphans
from raftchat.chat.messages.message import encode_post
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms.access_commands import make_private
from raftchat.chat.rooms.my_rooms import KIND_CREATE_ROOM
from raftchat.chat.rooms.topics import set_topic
from raftchat.chat.team.commands import CreateInvite
from raftchat.chat.team.settings import ChangeTeamSettings
from raftchat.config import FEATURE_LEVEL, KIB
from raftchat.maintenance.reclaim import EMPTY_TRIM
from raftchat.maintenance.sweep import period_ms
from tests.support.storage.store import DAY_MS, Store, again, open_store, set_policy, small_config
from tests.unit.maintenance.edits import delete, edit, on_disk, say

GRACE_MS = 60_000
DEADLINE_MS = 24 * GRACE_MS
CONFIG = small_config(delete_grace_ms=GRACE_MS, roll_interval_ms=1000, retention_interval_ms=GRACE_MS)
MARKER = "🦓"
"""Serves as a text, a file's name and a reaction."""


def do(store: Store, command: Command) -> int:
    return store.owner.append(_log.pack(*command))[0]


def wait(store: Store, duration_ms: float) -> None:
    """Like an idle node: a round runs only when it is due, or after a commit."""
    end_ms = store.clock.now_ms + duration_ms
    while store.clock.now_ms < end_ms:
        store.upkeep.round()
        committed = store.owner.commit_index > store.state.applied_index
        due_ms = store.clock.now_ms if committed else store.upkeep.due_ms
        store.clock.now_ms = min(end_ms, max(due_ms, store.clock.now_ms + CONFIG.store_interval_ms))


@pytest.fixture
def store(tmp_path: Path) -> Store:
    """Has two snapshots, and an active segment that is mostly live whatever a test removes."""
    store = open_store(tmp_path, CONFIG)
    do(store, raise_level(FEATURE_LEVEL))
    for _ in range(2):
        store.fill("stays")
        store.rounds(2)
    store.post("stays", 40)
    return store


# Each of these stores the marker, and returns how to remove it.

Removal = Callable[[], object]


def removed_room(store: Store) -> Removal:
    say(store, MARKER)
    return lambda: do(store, remove_room(b"r"))


def deleted_before_its_room(store: Store) -> Removal:
    number = say(store, MARKER)
    return lambda: (delete(store, number), do(store, remove_room(b"r")))


def edit_in_a_removed_room(store: Store) -> Removal:
    number = say(store, "first")
    store.fill("stays")
    edit(store, number, MARKER)
    store.fill("stays")
    return lambda: do(store, remove_room(b"r"))


def room_that_comes_back(store: Store) -> Removal:
    say(store, MARKER)
    return lambda: (do(store, remove_room(b"r")), say(store, "again"))


def expired(store: Store) -> Removal:
    say(store, MARKER)
    say(store, "newer")
    return lambda: set_policy(store, Policy(max_messages=1), b"r")


def deleted_before_it_expired(store: Store) -> Removal:
    number = say(store, MARKER)
    say(store, "newer")
    return lambda: (delete(store, number), set_policy(store, Policy(max_messages=1), b"r"))


def replaced_topic(store: Store) -> Removal:
    do(store, set_topic(b"stays", MARKER))
    return lambda: do(store, set_topic(b"stays", "another"))


def topic_of_an_empty_room(store: Store) -> Removal:
    do(store, Command(KIND_CREATE_ROOM, b"r", b"{}"))
    do(store, set_topic(b"r", MARKER))
    return lambda: do(store, remove_room(b"r"))


def reaction(store: Store) -> Removal:
    account, number = do(store, register("zoe", "hash")), say(store, "stays")
    do(store, react(b"r", number, account, MARKER))
    return lambda: do(store, react(b"r", number, account, MARKER, on=False))


def file_name(store: Store) -> Removal:
    file = {"Hash": "ab" * 32, "Name": MARKER, "Type": "text/plain", "Size": 1}
    do(store, note_upload(file, DAY_MS))
    number = do(store, Command(KIND_POST, b"r", encode_post("u", "m", {"Files": [file]})))
    return lambda: delete(store, number)


def share_text(store: Store, text: str, room: bytes = b"r", digest: str = "ab" * 32) -> int:
    """Post a file, and note its text in a later segment."""
    file = {"Hash": digest, "Name": "plan.pdf", "Type": "application/pdf", "Size": 10}
    number = do(store, Command(KIND_POST, room, encode_post("u", "m", {"Files": [file]})))
    store.fill("stays")
    do(store, NoteFileText(number, digest, text=text).command(room))
    store.post("stays", 20)
    return number


def file_text_of_a_deleted_message(store: Store) -> Removal:
    number = share_text(store, MARKER)
    return lambda: delete(store, number)


def file_text_in_a_removed_room(store: Store) -> Removal:
    share_text(store, MARKER)
    return lambda: do(store, remove_room(b"r"))


def file_text_of_an_expired_message(store: Store) -> Removal:
    share_text(store, MARKER)
    say(store, "newer")
    return lambda: set_policy(store, Policy(max_messages=1), b"r")


def file_text_over_the_limit_of_files(store: Store) -> Removal:
    share_text(store, MARKER)
    return lambda: set_policy(store, Policy(max_file_bytes=1), b"r")


def file_text_after_turning_it_off(store: Store) -> Removal:
    share_text(store, MARKER)
    return lambda: do(store, ChangeTeamSettings.of({"SearchInFiles": False}, by=LOCAL_ADMIN).command())


def upload_that_was_never_posted(store: Store) -> Removal:
    age_ms = 2 * DEADLINE_MS
    do(store, note_upload({"Hash": "ab" * 32, "Name": MARKER, "Type": "text/plain", "Size": 1}, age_ms))
    expires_ms = store.clock.now_ms + age_ms
    return lambda: wait(store, expires_ms - store.clock.now_ms)


def address_of_an_audit_record(store: Store) -> Removal:
    """The entry about the private room is the only command of its segment."""
    do(store, raise_level(FEATURE_LEVEL))
    account = do(store, register("zoe", "hash"))
    do(store, SetAuditLimit(LOCAL_ADMIN, 7).command())
    store.fill("stays")
    record = do(store, make_private(b"r", By(account, MARKER)))
    store.fill("stays")
    return lambda: do(store, ExpireRecords(record, 7).command())


def recipient_of_an_expired_invite(store: Store) -> Removal:
    who, age_ms = {"by": LOCAL_ADMIN, "address": ""}, 2 * DEADLINE_MS
    do(store, raise_level(FEATURE_LEVEL))
    server = "smtp://localhost", "a" * 64, "chat@example.org", "https://chat.example.org"
    do(store, SetMail("salt", *server, is_on=True, **who).command())
    do(store, QueueInvite(CreateInvite("digest", age_ms, 1, [], **who), MARKER, "key", "").command())
    do(store, NoteOutcomes([Outcome(1, Result.SENT)]).command())
    expires_ms = store.clock.now_ms + age_ms
    return lambda: wait(store, expires_ms - store.clock.now_ms)


BY_ANY_NODE = [
    removed_room,
    deleted_before_its_room,
    edit_in_a_removed_room,
    room_that_comes_back,
    replaced_topic,
    topic_of_an_empty_room,
    file_text_in_a_removed_room,
    file_text_over_the_limit_of_files,
]
BY_THE_LEADER = [
    expired,
    deleted_before_it_expired,
    reaction,
    file_name,
    file_text_of_a_deleted_message,
    file_text_of_an_expired_message,
    file_text_after_turning_it_off,
    upload_that_was_never_posted,
    address_of_an_audit_record,
    recipient_of_an_expired_invite,
]


def assert_swept(store: Store) -> None:
    assert MARKER.encode() not in on_disk(store)
    assert len(store.page("stays")) == store.state.rooms[b"stays"].count > 40
    work = store.upkeep.counters.compactions, store.owner.rolls
    wait(store, DEADLINE_MS)
    assert (store.upkeep.counters.compactions, store.owner.rolls) == work, "then the node rests"


@pytest.mark.parametrize("in_snapshots", [pytest.param(False, marks=pytest.mark.deep), True])
@pytest.mark.parametrize("case", BY_ANY_NODE + BY_THE_LEADER)
def test_removed_text_leaves_an_idle_node_by_the_deadline(
    store: Store, case: Callable[[Store], Removal], in_snapshots: bool
) -> None:
    remove = case(store)
    if in_snapshots:
        for _ in range(2):
            store.fill("stays")
            store.rounds(2)
        wait(store, DEADLINE_MS)
    assert MARKER.encode() in on_disk(store)
    remove()
    wait(store, DEADLINE_MS)
    assert_swept(store)


@pytest.mark.slow
@pytest.mark.parametrize("case", BY_ANY_NODE)
def test_restarts_do_not_postpone_the_deadline_of_a_follower(store: Store, case: Callable[[Store], Removal]) -> None:
    case(store)()
    for _ in range(16):
        store = again(store)
        store.owner.leads = False
        wait(store, DEADLINE_MS / 16)
    assert_swept(store)


def test_text_of_a_file_that_is_still_shown_outlasts_the_sweep_of_its_segment(store: Store) -> None:
    number = share_text(store, "still wanted", b"other", "cd" * 32)
    removed_room(store)()
    wait(store, DEADLINE_MS)
    wait(store := again(store), GRACE_MS)
    assert_swept(store)
    assert (len(store.state.files.texts.of_message(number)), b"still wanted" in on_disk(store)) == (1, True)


def test_a_node_that_was_down_sweeps_at_once_what_it_missed(store: Store) -> None:
    removed_room(store)()
    wait(store, 2.5 * GRACE_MS)
    assert MARKER.encode() in on_disk(store)
    store.clock.now_ms += DEADLINE_MS
    store = again(store)
    wait(store, 1.1 * GRACE_MS)
    assert MARKER.encode() not in on_disk(store)


def test_a_full_disk_is_not_written_to_for_a_topic_until_it_has_room(store: Store) -> None:
    replaced_topic(store)()
    store.owner.pause_posts = lambda wait: None  # type: ignore[method-assign]  # It stays as full as it is.
    store.owner.full = True
    store.rounds(5, ms=GRACE_MS)
    assert store.owner.rolls == 0
    store.owner.full = False
    wait(store, DEADLINE_MS)
    assert_swept(store)


def test_text_that_a_new_leader_cut_off_is_swept(store: Store) -> None:
    cut, _ = store.opened.log.append(_log.pack(KIND_POST, b"r", encode_post("u", MARKER)), 1, store.clock.wall_ms())
    store.opened.log.truncate_suffix(cut - 1)
    delete(store, say(store, "posted again"))
    wait(store, DEADLINE_MS)
    assert_swept(store)


@pytest.mark.slow
def test_a_large_snapshot_does_not_postpone_the_deadline_of_a_node_that_seals_often(tmp_path: Path) -> None:
    store = open_store(tmp_path, CONFIG, keys=lambda last_index: [memoryview(bytes(1000 * KIB))])
    store.fill("stays")
    store.rounds(2)
    replaced_topic(store)()
    for _ in range(30):
        store.post("stays", 20)
        store.owner.roll()
        wait(store, DEADLINE_MS / 30)
    assert MARKER.encode() not in on_disk(store)


def test_segments_without_removed_text_are_never_rewritten(store: Store) -> None:
    for _ in range(4):
        do(store, EMPTY_TRIM)
        store.fill("stays")
        store.rounds(2)
    store = again(store)
    wait(store, 2 * DEADLINE_MS)
    assert store.upkeep.counters.compactions == 0


@pytest.mark.deep
def test_rolling_retention_rewrites_each_segment_once_a_period_at_most(
    store: Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The worst case: messages expire in every segment all the time, and none becomes mostly dead."""
    rooms = [f"room{number}" for number in range(5)]
    for room in rooms:
        store.post(room, 20, size_bytes=1)
        store.fill("stays")
        set_policy(store, Policy(max_messages=20), room.encode())
    old = store.opened.log.active_sequence
    rewritten: list[tuple[int, float]] = []
    compact = store.files.compact

    def counted(segments: Sequence[_log.Segment], *rest: object) -> _log.Compacted:
        rewritten.extend((one.sequence, store.clock.now_ms) for one in segments if one.sequence < old)
        return compact(segments, *rest)  # type: ignore[arg-type]

    monkeypatch.setattr(store.files, "compact", counted)
    for _ in range(20):
        for room in rooms:
            store.post(room, size_bytes=1)
        wait(store, 2 * period_ms(CONFIG) / 20)
    times = Counter(sequence for sequence, _ in rewritten)
    assert len(times) >= len(rooms)
    assert max(times.values()) == 2
    assert len({at_ms // GRACE_MS for _, at_ms in rewritten}) > len(rooms), "not all at once"


def test_the_upload_of_a_message_that_is_shown_or_was_just_deleted_is_not_forgotten(store: Store) -> None:
    remove = file_name(store)
    wait(store, 3 * GRACE_MS)
    do(store, orphans.forget_orphans(2**62))
    remove()
    wait(store, 0.99 * GRACE_MS)
    assert [upload.name for upload in store.state.files.uploads.all_posted()] == [MARKER]
