"""Runs PostgreSQL with two standbys on loopback, and loads it with prepared statements by `pgbench`.

A commit waits for the flush of the primary and of either standby. All other settings that affect speed are defaults.
"""

from __future__ import annotations

import contextlib
import os
import pwd
import secrets
import shutil
import statistics
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from bench.peers import debian, servers
from bench.peers.client_posts import MIX, PEOPLE, ROOMS, THREADS
from bench.wrk import Rate
from tests.support.nodes.cluster import HOST, free_port
from tests.support.waiting import wait_for

CONNECTIONS_MAX = 100
"""The default of `max_connections`. Beyond it, a team would use a pooler."""
_PGBENCH = "usr/lib/postgresql/*/bin/pgbench"
_PARTS = r"postgresql-(?:client-)?\d+"
# LLVM and Z3 are large, and only loaded to compile long queries.
_LIBRARIES = r"lib(?!llvm|z3|c6|\S*perl)\S+"
_SCHEMA = """
CREATE TABLE messages (
    id bigserial, room int, author int, key text UNIQUE, message text, posted_at timestamptz DEFAULT now()
);
CREATE INDEX ON messages (room, id);
CREATE TABLE roots (id bigint PRIMARY KEY, room int, replies int, last_reply bigint);
CREATE TABLE replies (root bigint, id bigint, PRIMARY KEY (root, id));
CREATE TABLE followers (root bigint, author int, read_id bigint, PRIMARY KEY (root, author));
CREATE TABLE reactions (message bigint, emoji text, author int, PRIMARY KEY (message, emoji, author));
"""
_ROOTS = f"""
INSERT INTO roots SELECT id, 1 + id % {ROOMS}, 0, 0 FROM generate_series(1, {THREADS}) AS id;
"""
_VARIABLES = rf"""
\set root random(1, {THREADS})
\set room 1 + :root % {ROOMS}
\set author random(1, {PEOPLE})
\set key random(1, {2**62})
"""
_STATEMENTS = {
    "post": "INSERT INTO messages (room, author, key, message) VALUES (:room, :author, :key, :message);",
    # As ours, a reply updates its thread, makes its author follow, and marks the thread as read for them.
    "reply": """
WITH reply AS (
    INSERT INTO messages (room, author, key, message) VALUES (:room, :author, :key, :message) RETURNING id
), listed AS (
    INSERT INTO replies SELECT :root, id FROM reply
), thread AS (
    UPDATE roots SET replies = replies + 1, last_reply = reply.id FROM reply
    WHERE roots.id = :root AND room = :room RETURNING last_reply
)
INSERT INTO followers SELECT :root, :author, last_reply FROM thread
ON CONFLICT (root, author) DO UPDATE SET read_id = excluded.read_id;""",
    # As in our load, no reaction is repeated.
    "reaction": """
INSERT INTO reactions SELECT id, :key, :author FROM roots WHERE id = :root AND room = :room ON CONFLICT DO NOTHING;""",
}
WORKS = {"inserts": ("post",), "replies": ("reply",), "mixed": MIX}
"""The statements of each workload, in their shares."""


@contextlib.contextmanager
def cluster() -> Iterator[Postgres]:
    with tempfile.TemporaryDirectory(prefix="raft-chat-postgres-") as name:
        root = Path("/")
        if not any(root.glob(_PGBENCH)):
            unpacked = debian.unpack("postgresql", _PARTS, _LIBRARIES)
            # A copy, because `nobody` may have no access to root's clone.
            root = shutil.copytree(unpacked, Path(name, "programs"), symlinks=True)
        postgres = Postgres(root, Path(name))
        with postgres.running():
            yield postgres


class Postgres:
    def __init__(self, root: Path, directory: Path) -> None:
        """`root`: the directory that has the packages' `usr`."""
        self.pids: list[int] = []
        """The process IDs of the three servers, the primary's first."""
        self._programs = max(root.glob(_PGBENCH)).parent
        self._directory = directory
        self._ports = [str(free_port()) for _ in range(3)]
        # Without a password, each user of the machine could run programs through the server.
        self._password = secrets.token_hex()
        environment = {"PGHOST": HOST, "PGPORT": self._ports[0], "PGUSER": "postgres", "PGPASSWORD": self._password}
        environment["LD_LIBRARY_PATH"] = ":".join(map(str, [*root.glob("usr/lib/*-gnu"), *root.glob("lib/*-gnu")]))
        self._options: dict[str, Any] = {"env": environment}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root.
            nobody = pwd.getpwnam("nobody")
            os.chown(directory, nobody.pw_uid, nobody.pw_gid)
            self._options |= {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        (password := self._directory / "password").write_text(self._password)
        password.chmod(0o644)  # The directory is private.
        # With SCRAM, each round's logins would count as CPU time of its inserts.
        self._run("initdb", "primary", "-Upostgres", "-EUTF8", "--no-sync", "--auth=md5", "--pwfile=password")
        settings = {"primary": "--synchronous_standby_names=ANY 1 (*)"}
        for standby in ("standby-1", "standby-2"):
            subprocess.run(["cp", "-a", "primary", standby], cwd=self._directory, check=True)
            (self._directory / standby / "standby.signal").touch()
            settings[standby] = f"--primary_conninfo=host={HOST} port={self._ports[0]}"
        with contextlib.ExitStack() as stack:
            for (name, setting), port in zip(settings.items(), self._ports, strict=True):
                command = [str(self._programs / "postgres"), "-D", name, "-h", HOST, "-p", port, "-k", "", setting]
                self.pids += stack.enter_context(servers.running([command], self._directory, **self._options))
                self._wait_ready(port)
            self._wait_for_standbys()
            self.query(_SCHEMA + _ROOTS)
            yield

    def query(self, sql: str, port: str = "") -> str:
        """Return the rows as text. The default port is the primary's."""
        return self._run("psql", "-XAt", "-p", port or self._ports[0], "-c", sql).strip()

    def insert(self, *, message: str, seconds: int, connections: int, work: str = "inserts") -> Rate:
        """Load the primary with one of `WORKS`. Each connection has one statement in flight, as with `wrk.run`."""
        for kind in WORKS[work]:
            (self._directory / kind).write_text(_VARIABLES + _STATEMENTS[kind])
            (self._directory / kind).chmod(0o644)
        load = f"-c{connections}", f"-T{seconds}", f"-Dmessage={message}"
        self._run(
            "pgbench", "--no-vacuum", "--protocol=prepared", "--log", *(f"--file={each}" for each in WORKS[work]), *load
        )
        (log,) = self._directory.glob("pgbench_log.*")
        rate = rate_in_log(log.read_text())
        log.unlink()
        return rate

    def reset(self) -> None:
        """Finish the background work of a round. Raises unless both standbys are still in the quorum.

        The tables are emptied, because after a checkpoint the next round would log each page that it changes in full.
        """
        self.query("TRUNCATE messages, roots, replies, followers, reactions;" + _ROOTS)
        self.query("CHECKPOINT")
        self._wait_for_standbys()
        for port in self._ports[1:]:
            self.query("CHECKPOINT", port)

    def _wait_ready(self, port: str) -> None:
        def answers() -> bool:
            with contextlib.suppress(RuntimeError):
                return self.query("SELECT 1", port) == "1"
            return False

        wait_for("PostgreSQL accepts connections", answers, 30)

    def _wait_for_standbys(self) -> None:
        end = self.query("SELECT pg_current_wal_flush_lsn()")
        count = f"""SELECT count(*) FROM pg_stat_replication
            WHERE state = 'streaming' AND sync_state = 'quorum' AND replay_lsn >= '{end}'"""
        wait_for("both standbys of PostgreSQL are in the quorum and up to date", lambda: self.query(count) == "2", 30)

    def _run(self, program: str, *arguments: str) -> str:
        command = [str(self._programs / program), *arguments]
        done = subprocess.run(
            command, cwd=self._directory, input="", capture_output=True, text=True, timeout=600, **self._options
        )
        if done.returncode:
            raise RuntimeError(f"{program} ended with {done.returncode}: {done.stderr}")
        return str(done.stdout)


def rate_in_log(log: str) -> Rate:
    """Return the rate in pgbench's log. New backends are slow, so count from when all connections have an answer."""
    answers, first_s = [], dict[int, float]()
    for line in log.splitlines():
        client, _, took_us, _, ended_s, ended_us = map(int, line.split())
        answers.append((ended_s + ended_us / 1e6, took_us / 1000))
        first_s.setdefault(client, answers[-1][0])
    warm_s = max(first_s.values())
    times_ms = [took_ms for at_s, took_ms in answers if at_s > warm_s]
    per_s, shares = len(times_ms) / (answers[-1][0] - warm_s), statistics.quantiles(times_ms, n=100)
    return Rate(per_s, 0, {"50": shares[49], "99": shares[98], "max": max(times_ms)}, len(answers) / per_s)
