"""The plan of a run: the cluster size, limits, network and clients that a seed draws before the run starts.

Faults and later additions each draw from their own random stream (`stream`). So a new kind of fault or client leaves
the other draws of a seed unchanged. Does not know how the plan is carried out.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from random import Random

from raftchat.config import KIB, Config

from .scheduler import MS, SECOND

FAULTS_S = (8, 16, 32)
"""How long faults may go on. Most that can go wrong does so early; some of it takes the longest to come about."""

# After the faults, in election timeouts: a leader by then, everything settled by then, and the rest is silence.
LEADER_WITHIN = 10
PROBED_AT = 11
SETTLED_WITHIN = 14
QUIET_UNTIL = 18

HEALED_WITHIN_S = 60
"""After the faults, for the repair of what they have damaged. The times above count from its end."""

_ROTTING = (5, 7)
"""Last digits of the seeds with rot."""
_BUSY_TABLES = (7, 9)
"""Last digits of the seeds in which nearly every snapshot writes a file of the table."""


def stream(seed: int, name: str) -> Random:
    """The random numbers of one concern of one seed."""
    return Random(f"{seed}/{name}")


@dataclass(frozen=True, slots=True)
class Plan:
    seed: int
    voters: int
    config: Config
    heal_us: int
    """When the faults stop."""
    restart_all: bool
    """At the end all nodes run; otherwise a random majority, and the rest stay down."""
    latency_us: int
    """Of a link when nothing is wrong."""
    iteration_us: int
    """From the first input to the iteration of the loop that takes it: more comes in meanwhile."""
    sync_us: int
    """Of an fdatasync when nothing is wrong."""
    log_before_hard_state: bool
    """In which order one write of the driver makes the two durable."""
    restart_us: int
    """Typical time from a crash to the next start."""
    posters: int
    readers: int
    think_us: int
    """Mean pause of a client between two requests."""
    burst_max: int
    """Posts in one request, at most."""
    text_max_bytes: int
    rooms: int
    admin_us: int
    """Mean pause of who removes rooms and sets policies; 0: nobody does."""
    editor_us: int
    """Mean pause of who edits and deletes messages; 0: nobody does."""
    deleted_share: float
    """Of these changes that are deletions."""
    marks: bool
    """The accounts of `AccountClient` also change their own rooms."""
    owner_us: int
    """Mean pause of who has accounts and makes rooms private; 0: nobody does."""
    seal_entries: int
    """A segment with so many entries is sealed early, so that there is a snapshot; 0: when it is full."""
    file_us: int
    """How long a file of a snapshot is on its way."""
    changing: bool
    """Members are added, removed, promoted and demoted."""
    spares: int
    """Nodes that are no members at first."""
    wiping: bool
    """Disks are lost, one at a time."""
    keyed_share: float
    """Of the requests whose posts have idempotency keys."""
    repeat_share: float
    """Of the keyed requests that repeat an earlier post; and of those that go to two nodes at once."""
    patience_us: int
    """A client that has no answer by then calls it unknown: before all must be settled, also at who is no member."""
    upgrade_us: int = 0
    """Until then a member lacks the newest feature level, so rows are kept as older versions do."""
    rotting: bool = False
    """Bits flip on the disks."""

    @property
    def short_iterations(self) -> bool:
        """Whether the nodes take short iterations, as in production. Without them, more inputs share an iteration."""
        return self.seed % 3 > 0

    @property
    def has_rows(self) -> bool:
        """Whether the clients write to the state's table."""
        return bool(self.editor_us or self.marks)


def draw(seed: int) -> Plan:
    random = stream(seed, "plan")
    voters = random.choices((1, 2, 3, 4, 5, 6, 7), (3, 4, 54, 6, 27, 3, 3))[0]
    config = _config(random)
    if seed % 10 == 3:  # Batches are small here, and iterations are slow.
        config = replace(config, post_return_min_posts=1, group_commit_max_ms=30)
    timeout_us = config.election_timeout_ms * MS
    changes = stream(seed, "plan/changes")
    plan = Plan(
        seed=seed,
        voters=voters,
        config=config,
        heal_us=stream(seed, "plan/length").choice(FAULTS_S) * SECOND,
        restart_all=random.random() < 0.6,
        latency_us=random.choice((200, 1000, 5 * MS, timeout_us // 40)),
        iteration_us=random.choice((0, 200, 2 * MS)),
        sync_us=random.choice((100, 1000, 8 * MS)),
        log_before_hard_state=random.random() < 0.5,
        restart_us=random.choice((5 * MS, 100 * MS, timeout_us, 4 * timeout_us)),
        posters=random.randint(1, 4),
        readers=random.randint(1, 2),
        think_us=int(random.choice((0.4, 0.8, 1.6)) * SECOND),
        burst_max=random.choice((1, 3, 12)),
        text_max_bytes=random.choice((8, 60, 200)),
        patience_us=random.choice((2, SETTLED_WITHIN - LEADER_WITHIN)) * timeout_us,
        rooms=random.choice((1, 3, 8)),
        admin_us=random.choice((0, 3, 10)) * SECOND,
        editor_us=changes.choice((0, 0, 3, 6)) * SECOND,
        deleted_share=changes.choice((0.2, 0.5)),
        marks=seed % 10 in (2, 9),
        owner_us=changes.choice((0, 0, 0, 3, 6)) * SECOND,
        seal_entries=random.choice((4, 10, 25, 60, 0)),
        file_us=random.choice((1, 20, 200)) * MS,
        changing=(changing := random.random() < 0.35),
        spares=random.choice((0, 1, 2)) if changing else 0,
        wiping=not changing and voters >= 3 and random.random() < 0.4,
        keyed_share=random.choice((0.0, 0.5, 1.0)),
        repeat_share=random.choice((0.1, 0.4)),
    )
    if plan.marks:
        plan = replace(plan, owner_us=SECOND)  # Marks need accounts early in the run.
    if plan.has_rows or seed % 10 in _BUSY_TABLES:
        plan = _with_small_tables(plan)
    if seed % 10 in _ROTTING and voters >= 3 and not changing:
        plan = replace(plan, rotting=True, restart_all=True)
    # Members change until shortly before the faults stop.
    return replace(plan, heal_us=max(plan.heal_us, FAULTS_S[1] * SECOND)) if changing else plan


def _with_small_tables(plan: Plan) -> Plan:
    random = stream(plan.seed, "plan/tables")
    config = replace(
        plan.config,
        table_memory_max_bytes=random.choice((0, 0, 300, 800)),
        table_changes_max=random.choice((4, 30)),
        table_merge_step_bytes=random.choice((1, 1024 * KIB)),
        retention_messages_max=10,
    )
    plan = replace(plan, config=config, upgrade_us=int(plan.heal_us * random.choice((0, 0, 0, 0.3, 0.7))))
    if plan.seed % 10 in _BUSY_TABLES:
        return replace(plan, editor_us=SECOND // 2, seal_entries=random.choice((4, 10)))
    return plan


def _config(random: Random) -> Config:
    election_timeout_ms = random.choice((400, 600, 800, 1000, 1200))
    record_size_max_bytes = 1 * KIB
    append_size_max_bytes = random.choice((1 * KIB, 2 * KIB, 8 * KIB))
    return Config(
        segment_size_bytes=random.choice((4, 8, 16)) * KIB,
        record_size_max_bytes=record_size_max_bytes,
        election_timeout_ms=election_timeout_ms,
        heartbeat_interval_ms=election_timeout_ms // random.choice((3, 3, 5)),
        append_size_max_bytes=append_size_max_bytes,
        inflight_max_bytes=random.choice((1, 2, 8)) * append_size_max_bytes,
        inflight_max_messages=random.choice((1, 2, 8, 64)),
        uncommitted_max_bytes=random.choice((4, 16, 256)) * KIB,
        commit_notice_interval_ms=5,  # Not the default: seeds are to stay what they are when that is tuned.
        group_commit_max_ms=0,
        store_interval_ms=random.choice((50, 300, 1000)),
        retention_interval_ms=random.choice((1000, 4000)),
        roll_interval_ms=random.choice((1000, 5000, 20_000)),
        delete_grace_ms=random.choice((500, 5000)),
        clock_settle_ms=random.choice((0, 5000)),
        transfer_retry_ms=random.choice((50, 500)),
        transfer_attempts_max=random.choice((2, 10)),
        initial_max_messages=random.choice((None, 4, 20, 60)),
        initial_max_age_ms=random.choice((None, None, 5000, 20_000)),
        initial_max_rooms=random.choice((None, None, 2)),
        initial_empty_room_age_ms=random.choice((None, 0, 3000)),
        message_size_max_bytes=64,
        name_size_max_bytes=32,
    )
