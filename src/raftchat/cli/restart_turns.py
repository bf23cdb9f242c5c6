"""Restarts this machine's node when the cluster can spare it, for `raft-chat restart` and the package's upgrade."""

from __future__ import annotations

import contextlib
import json
import os
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from math import inf
from typing import Any

import click

from raftchat.cli import api, node_process, output
from raftchat.cli.node_process import NodeProcess
from raftchat.datadir import upgrade_note
from raftchat.datadir.upgrade_note import REASON_MAX_CHARACTERS, Stage, Upgrade, forget_upgrade
from raftchat.supervisor.supervisor import REEXEC_SIGNAL

__all__ = ["NotReady", "RestartFailed", "ask_node", "forget_upgrade", "restart_in_turn"]

_POLL_S = 0.3
_SLOW_POLL_S = 5.0
"""The longest pause between two requests for the turn. The pauses grow with the wait."""
_ASK_TIMEOUT_S = 15.0
_SETTLED_S = 1.5
"""How long a node must stay ready, so that a version that crashes at once does not count as ready."""
_UNREADY_S = 10.0
"""A node that is not ready for this long has more trouble than an election."""
_READY_WAIT_MIN_S = 60.0
"""The time that a node gets for its start, however little is left of the timeout."""
_PREPARED_FOR_S = 3600.0
"""After a longer wait the preparation is repeated, because going back to its backup would lose all posts since."""
_CRASHES_MIN = 2
"""A service that crashes this often without getting ready in between is in a crash loop."""
_READ_LOG = "Read its log (`journalctl -u raft-chat`, if it is a service)."
_NO_MAJORITY = "This node reaches no majority, so it cannot get a turn."


class RestartFailed(click.ClickException):
    """The node was not restarted."""


class NotReady(RestartFailed):
    """The node was restarted, but has ended or is not ready in time."""


class _MustWait(Exception):
    """The node may not restart now. The message says why."""


def restart_in_turn(
    data_dir: str,
    *,
    version: str = "",
    folder: str = "",
    prepare: Callable[[], None] = lambda: None,
    before_restart: Callable[[], None] = lambda: None,
    timeout_s: float | None = None,
    now: bool = False,
    is_attended: bool = False,
) -> None:
    """Wait for the turn, restart the directory's node, and return when it is ready. Raises RestartFailed.

    `version` names the version that will start, and `folder` is the real path of its code (see `Claim`). `prepare` runs
    before the wait, as for a backup, and again after a long one.
    `before_restart` runs inside the turn, and again if the turn expires meanwhile.
    `now`: take no turn. A stopped service needs none either. `is_attended`: a person reads the output. Otherwise the
    administrators are told of an upgrade that waits for long, or stops before the restart.
    """
    deadline_s = inf if timeout_s is None else _now_s() + timeout_s
    restart = _Restart(data_dir, version, folder, deadline_s, is_noted=bool(version) and not is_attended)
    try:
        restart.run(prepare, before_restart, now=now)
    except NotReady:
        raise
    except (click.ClickException, OSError) as error:
        restart.note("abandoned", str(error))
        raise RestartFailed(str(error)) from error


def ask_node(data_dir: str, path: str, body: dict[str, str] | None = None) -> Any:
    """Ask the directory's node by its socket: with a body by POST, otherwise by GET. Raises RequestFailed."""
    method, data = ("GET", None) if body is None else ("POST", json.dumps(body).encode())
    if (url := api.node_of(data_dir)) is None:
        raise api.RequestFailed(f"no node answers for {data_dir}")
    return api.ask(url, path, method, data, _ASK_TIMEOUT_S)


def _now_s() -> float:
    """Return monotonic seconds that go on while the machine is suspended, as a turn's time does."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


@dataclass
class _Restart:
    data_dir: str
    version: str
    folder: str
    deadline_s: float
    is_noted: bool
    """Whether the node is told of this upgrade's progress."""
    ticket: str = field(default_factory=lambda: os.urandom(8).hex())
    since_ms: int = field(default_factory=lambda: time.time_ns() // 1_000_000)
    has_turn: bool = False
    is_stuck: bool = False
    """The node hangs since the last upgrade. That upgrade's note must stay, or another attempt would not know."""
    crashes_before: float = inf
    """The lowest value of `service_crashes` since the node was last ready. inf: it was not read yet."""

    def note(self, stage: Stage, reason: str = "") -> None:
        if self.is_noted and not self.is_stuck:
            upgrade = Upgrade(self.version, self.since_ms, stage, " ".join(reason.split())[:REASON_MAX_CHARACTERS])
            upgrade_note.write(self.data_dir, upgrade)

    def run(self, prepare: Callable[[], None], before_restart: Callable[[], None], *, now: bool) -> None:
        process = node_process.find(self.data_dir)
        is_service = self._is_service(process)
        self.is_stuck = process is not None and self._is_stuck_since_upgrade()
        self.note("waiting", "It is being prepared.")
        prepare()
        if (process is None or self.is_stuck) and self._why_unready():
            output.say("The node does not serve, so it needs no turn.")
            now = True
        elif process is not None and not now:
            self.is_stuck = False
            self._warn_of_pause()
        try:
            if now:
                if process is not None:
                    node_process.require_writable(self.data_dir)
                before_restart()
            else:
                process = self._hold_turn(prepare, before_restart, is_service=is_service)
                now = process is None
            # Nothing that can block, such as output, may come between the check of the turn and this.
            if process is None or is_service:
                node_process.restart_service()
            else:
                os.kill(process.pid, REEXEC_SIGNAL)
        except click.ClickException, OSError:
            if self.has_turn:
                with contextlib.suppress(api.RequestFailed):  # Then the turn expires.
                    ask_node(self.data_dir, "/raft/turn/release", {"Ticket": self.ticket})
            raise
        self.note("restarted")
        output.say("Restarting the node." if now else "It is this node's turn. Restarting it.")
        self._wait_until_ready(
            process, node_process.has_service_ended if is_service or not process else process.has_ended
        )
        if self.is_noted:
            forget_upgrade(self.data_dir)
        output.say("The node is ready.")

    def _is_service(self, process: NodeProcess | None) -> bool:
        """Return whether systemd restarts the node, and not the node itself. Raises RestartFailed if neither can."""
        if process is None:
            if not node_process.is_installed(self.data_dir):
                raise RestartFailed(f"No node runs on {self.data_dir}. Start it as you did before: it needs no turn.")
            if node_process.is_service_running() and node_process.find(self.data_dir) is None:
                raise RestartFailed(
                    f"The service does not run on {self.data_dir} yet: use `systemctl restart raft-chat`."
                )
        elif not process.is_service:
            if process.has_ended():  # It keeps crashing.
                return self._is_service(None)
            if not process.can_reexecute:
                raise RestartFailed(
                    f"Process {process.pid} cannot restart itself: it is still starting. Stop and start it yourself."
                )
            return False
        return True

    def _is_stuck_since_upgrade(self) -> bool:
        """Whether the last upgrade has left a node that does not get ready, which the next must be able to replace."""
        last, until_s = upgrade_note.read(self.data_dir), _now_s() + _UNREADY_S
        while self.is_noted and last and last.stage == "restarted" and self._why_unready():
            if _now_s() > until_s:
                return True
            time.sleep(_POLL_S)
        return False

    def _warn_of_pause(self) -> None:
        try:
            status = ask_node(self.data_dir, "/raft")
            ids = [member["ID"] for member in status["Members"] if member["Role"] == "voter"]
            voters = len(ids) if status["ID"] in ids else 0
        except api.RequestFailed:
            return
        if voters in (1, 2):
            output.say(f"With {'one voter' if voters == 1 else 'two voters'}, the chat pauses until this node is back.")

    def _hold_turn(
        self, prepare: Callable[[], None], before_restart: Callable[[], None], *, is_service: bool
    ) -> NodeProcess | None:
        """Wait for the turn, and run `before_restart` in it. Return the process to restart, while the turn holds.

        A service that keeps crashing would wait for ever, also for the version that mends it. So it goes without a
        turn, and the result is None.
        """
        began_s, shown = _now_s(), ""
        while True:
            try:
                if is_service and self._keeps_crashing():
                    if _now_s() - began_s > _PREPARED_FOR_S:
                        prepare()
                        began_s = _now_s()
                        continue  # The node may serve again by now.
                    output.say("The node keeps crashing, so it needs no turn.")
                    before_restart()
                    return None
                if (process := node_process.find(self.data_dir)) is None:
                    raise _MustWait("This node has stopped. It takes its turn once it runs again.")
                until_s = self._take_turn()
                if _now_s() - began_s > _PREPARED_FOR_S:
                    prepare()
                    began_s = _now_s()
                self._require_valid(process, until_s)
                node_process.require_writable(self.data_dir)  # The disk may have failed during the wait.
                before_restart()
                self._require_valid(process, until_s)
            except _MustWait as wait:
                reason = str(wait)
            else:
                return process
            if reason != shown:
                shown = reason
                output.say(f"Waiting: {reason}")
                self.note("waiting", reason)
            if _now_s() >= self.deadline_s:
                raise RestartFailed(f"The time is up, and the node was not restarted. {reason}")
            time.sleep(min(_POLL_S + (_now_s() - began_s) / 60, _SLOW_POLL_S))

    def _keeps_crashing(self) -> bool:
        """Whether the service is in a crash loop. Restarts by hand, as during an outage, do not count."""
        try:
            crashes = node_process.service_crashes()
        except click.ClickException:
            return False  # systemd is busy, which must not end a long wait.
        self.crashes_before = min(self.crashes_before, crashes) if self._why_unready() else crashes
        return crashes - self.crashes_before >= _CRASHES_MIN

    def _require_valid(self, process: NodeProcess, until_s: float) -> None:
        if node_process.find(self.data_dir) != process or _now_s() >= until_s:
            raise _MustWait("The turn has ended before it was used.")

    def _take_turn(self) -> float:
        """Return the time by which the restart must begin. Raises _MustWait, RestartFailed."""
        asked_s = _now_s()
        try:
            ask_node(self.data_dir, "/raft")  # It tells a node that hangs from one without a majority.
            body = {"Ticket": self.ticket, "Version": self.version, "Folder": self.folder}
            granted = ask_node(self.data_dir, "/raft/turn", body)
        except api.RequestFailed as error:
            if error.code == "version_failed":
                raise RestartFailed(
                    f"{_reason(error)} This node is left as it is. To cancel the upgrade, install the previous version "
                    "here too. To try the new one again, run `raft-chat restart --retry`."
                ) from None
            raise _MustWait(_reason(error)) from None
        self.has_turn = True
        return asked_s + float(granted["UsableMs"]) / 1000

    def _why_unready(self) -> str:
        try:
            ask_node(self.data_dir, "/readyz")
        except api.RequestFailed as error:
            return _reason(error)
        return ""

    def _wait_until_ready(self, before: NodeProcess | None, has_ended: Callable[[], bool]) -> None:
        unready_s = _now_s()
        deadline_s, show_at_s = max(self.deadline_s, unready_s + _READY_WAIT_MIN_S), unready_s + _UNREADY_S
        while True:
            time.sleep(_POLL_S)
            if has_ended():
                raise NotReady(f"The node has ended instead of getting ready. {_READ_LOG}")
            is_old = before is not None and node_process.find(self.data_dir) == before
            if not (reason := "It has not stopped yet." if is_old else self._why_unready()):
                if _now_s() - unready_s >= _SETTLED_S:
                    return
                continue
            unready_s = _now_s()
            if unready_s >= deadline_s:
                raise NotReady(f"The node is not ready in time, and goes on trying. {reason} {_READ_LOG}")
            if unready_s >= show_at_s:
                show_at_s = inf
                output.say(f"Waiting until it is ready: {reason}")


def _reason(error: api.RequestFailed) -> str:
    """Word a failed request as the reason for waiting."""
    if error.code in ("", "raft_process_silent"):
        return "This node does not answer: it is starting, or hangs."
    return _NO_MAJORITY if error.code == "no_leader" else error.detail
