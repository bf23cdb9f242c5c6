"""Runs at release size the tests that `make test` runs at a reduced size. Takes hours on two cores.

    python -m tests.full                 all of it, one after the other
    python -m tests.full walk logins     these

Prints durations and measurements; exit code 1 if one failed. Each size is an environment variable that its test reads,
so `WALK_MESSAGES=1000000 python -m tests.full walk` goes further.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import time
from collections.abc import Mapping
from typing import NamedTuple

TIMEOUT_S = 6 * 3600
"""Of one test that does not say itself how long it may take: what is enough for a reduced size is not."""


class Full(NamedTuple):
    what: str
    tests: tuple[str, ...]
    """As pytest is given them."""
    sizes: Mapping[str, int]


FULL = {
    "walk": Full(
        "100,000 messages and 5,000 rooms walked both ways while retention and compaction go on",
        ("tests/unit/server/core/views/test_pagination.py", "tests/nodes/features/test_pagination.py"),
        {"WALK_MESSAGES": 100_000},
    ),
    "import": Full(
        "a Slack export of a million messages, 1,000 files and 500 people: imported, exported, imported again",
        ("tests/unit/import_export/test_round_trip.py::test_a_generated_workspace_comes_in_and_out_unchanged",),
        {"IMPORT_MESSAGES": 1_000_000},
    ),
    "keys": Full(
        "10,000 posts under keys through kills and lost answers, each asked again after a restart and a snapshot",
        ("tests/nodes/faults/test_exactly_once.py",),
        {"EXACTLY_ONCE_POSTS": 10_000, "EXACTLY_ONCE_KEYS": 10_000},
    ),
    "reconnecting": Full(
        "500 WebSockets that connect again every second for two minutes, while nodes are killed",
        ("tests/nodes/faults/test_reconnecting.py",),
        {"RECONNECT_SOCKETS": 500, "RECONNECT_SECONDS": 120},
    ),
    "talk": Full(
        "ten people reply, react, pin and read for ten minutes, with a kill every ten seconds; then all agree",
        ("tests/sweeps/test_random_conversations.py", "tests/sim/test_conversation.py"),
        {"TALK_SECONDS": 600, "TALK_SEEDS": 100},
    ),
    "pushes": Full(
        "ten people with phones talk for five minutes, with a kill of the leader every ten seconds",
        ("tests/nodes/features/test_pushes.py",),
        {"PUSH_SECONDS": 300},
    ),
    "files": Full(
        "200 uploads of up to 100 MB through kills, a wiped and a full disk; 300 simulated runs",
        ("tests/nodes/features/test_files.py", "tests/sim/test_files.py"),
        {"FILES_UPLOADS": 200, "FILES_LARGEST_BYTES": 100_000_000, "FILES_SECONDS": 100, "FILES_SEEDS": 300},
    ),
    "proxies": Full(
        "the largest upload through nginx, Caddy and HAProxy",
        ("tests/nodes/proxies/test_proxies.py",),
        {"PROXY_UPLOAD_MIB": 100},
    ),
    "kills": Full(
        "200 kills of any process under posts, and 100 copies of a running node",
        ("tests/nodes/faults/test_kills.py", "tests/nodes/operations/test_hot_copies.py"),
        {"RANDOM_KILLS": 200, "HOT_COPIES": 100},
    ),
    "rounds": Full(
        "100 things that happen to members, under posts",
        ("tests/sweeps/test_random_faults.py",),
        {"ROUNDS": 100},
    ),
    "drop": Full(
        "a policy removes 1 GiB under posts, and du tells so",
        (
            "tests/nodes/features/test_retention.py::test_space_of_what_a_policy_drops_comes_back_while_posts_go_on",
            "bench/bench_pauses.py::test_posts_while_a_policy_drops_history",
        ),
        {"RETENTION_MIB": 1_400, "RETENTION_SEGMENT_MIB": 64},
    ),
    "history": Full(
        "100 million messages in 10,000 rooms (25 GB of disk): start, memory, pages, a policy that removes half",
        ("bench/bench_history.py",),
        {"RAFTCHAT_BENCH_MESSAGES": 100_000_000, "RAFTCHAT_BENCH_ROOMS": 10_000},
    ),
    "decade": Full(
        "ten years of 5,000 people, with edits, reactions, threads and files (15 GB of disk): nothing runs out",
        ("bench/bench_decade.py",),
        {"DECADE_PERCENT": 100},
    ),
    "failover": Full(
        "100 leaders killed: how long until the next post goes through",
        (
            "tests/nodes/faults/test_failover.py::test_each_of_many_killed_leaders_is_replaced",
            "bench/bench_pauses.py::test_the_leader_is_killed",
        ),
        {"FAILOVER_KILLS": 100},
    ),
    "tokens": Full(
        "10,000 tokens that are worth nothing, on three nodes, and as many forged ones on one worker",
        (
            "tests/nodes/features/test_tokens.py::test_no_worthless_token_is_accepted",
            "tests/unit/server/core/access/test_rights.py::test_forged_tokens_are_refused",
        ),
        {"WORTHLESS_TOKENS": 10_000, "FORGED_TOKENS": 10_000},
    ),
    "logins": Full(
        "1,000 logins each under a known and an unknown name take as long",
        ("bench/bench_logins.py::test_unknown_names_take_as_long_as_wrong_passwords",),
        {"LOGIN_TRIES": 1_000},
    ),
    "schema": Full(
        "100,000 requests made from the OpenAPI document",
        ("tests/sweeps/test_schema.py",),
        {"SCHEMA_CASES": 100_000},
    ),
    "frames": Full(
        "100,000 frames that are nearly right on each socket: WebSocket, between the processes, between the nodes",
        ("tests/sweeps/protocols/test_fuzz.py", "tests/sweeps/protocols/test_hostile_frames.py"),
        {"FUZZ_FRAMES": 100_000},
    ),
    "versions": Full(
        "all tests of a worker and of the client, on the oldest and newest versions of their libraries",
        ("tests/packaging/test_versions.py",),
        {"VERSIONS_ALL_TESTS": 1},
    ),
    "offline": Full(
        "a browser without network for a minute, whose connections are dead when it is back",
        ("tests/browser/test_failover.py::test_a_connection_that_died_while_the_browser_was_offline_is_not_believed",),
        {"RAFTCHAT_TEST_OFFLINE_S": 60},
    ),
    "hooks": Full(
        "an outgoing hook's receiver is dead for an hour, and then gets every message",
        ("tests/nodes/features/test_hooks.py",),
        {"HOOK_OUTAGE_S": 3600},
    ),
    "scroll": Full(
        "100,000 messages scrolled there and back in a browser",
        ("tests/browser/test_reading.py::test_thousands_of_messages_are_walked_to_the_start_and_some_of_the_way_back",),
        {"RAFTCHAT_TEST_SCROLL": 100_000, "RAFTCHAT_TEST_SCROLL_BACK": 100_000},
    ),
}


def run(full: Full) -> tuple[bool, float]:
    """Whether all passed, and seconds."""
    sizes = {name: str(size) for name, size in full.sizes.items()}
    began_s = time.monotonic()
    command = [sys.executable, "-m", "pytest", "-q", "-ra", f"--timeout={TIMEOUT_S}", *full.tests]
    done = subprocess.run(command, env=sizes | {"RAFTCHAT_BENCH_STRICT": "1"} | dict(os.environ), check=False)
    if done.returncode < 0:
        print(f"pytest was killed by signal {-done.returncode}")
    return done.returncode == 0, time.monotonic() - began_s


def main() -> int:
    listed = "\n".join(f"  {name:<13} {full.what}" for name, full in FULL.items())
    parser = argparse.ArgumentParser(
        "python -m tests.full",
        description="Tests at their full size, one after the other.",
        epilog=f"names:\n{listed}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("names", nargs="*", metavar="NAME", help="only these")
    names = parser.parse_args().names or list(FULL)
    if unknown := [name for name in names if name not in FULL]:
        parser.error(f"there is no {', '.join(unknown)}; there are {', '.join(FULL)}")
    told = []
    passed = True
    for name in names:
        print(f"\n=== {name}: {FULL[name].what}", flush=True)
        well, took_s = run(FULL[name])
        passed &= well
        told.append(f"{name:<13} {'passed' if well else 'FAILED'} {took_s / 60:6.1f} min   {FULL[name].what}")
    print("\n" + "\n".join(told))
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
