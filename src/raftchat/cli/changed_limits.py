"""Finds the retention options that have changed since a node's last start. `maintenance/retention.py` applies them.

An unchanged option has no effect after the first policy, so that it does not undo what an administrator has set. But
0.6.0 ignored every change, so the first start after it raises the limits that only the options can have set.
"""

from __future__ import annotations

import os
import time
from contextlib import closing, suppress
from dataclasses import replace
from typing import TYPE_CHECKING

import click

from raftchat.config import Config
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir import run_mark, saved_options
from raftchat.datadir.errors import StorageError

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_PREFIX = "initial_"
"""Turns a field of `Policy` into that of its option in `Config`."""


def with_changed_limits(config: Config, ctx: click.Context, data_dir: str) -> Config:
    """Return `config` with `changed_limits`. Raises NodeFailed if the change would remove messages at once."""
    former = saved_options.load(data_dir) or saved_options.load(data_dir, saved_options.FORMER)
    is_first_start = not os.path.exists(os.path.join(data_dir, run_mark.FILE_NAME))  # Of this version, or of a restore.
    flags, given = {}, {}
    for param in ctx.command.params if former else ():
        name, flag = str(param.name), param.opts[0]
        if name.startswith(_PREFIX) and (limit := getattr(config, name)) is not None:
            given[name.removeprefix(_PREFIX)] = flag
            with suppress(click.BadParameter):
                if param.type(former.get(flag.removeprefix("--")), param, ctx) != limit:
                    flags[name.removeprefix(_PREFIX)] = flag
    if not flags and not (given and is_first_start):
        return config
    from raftchat.backup.failed_entries import state_in  # Imported late: it would delay every start.

    if (state := state_in(data_dir)) is None:
        return config  # The start reports the damage.
    if is_first_start:
        flags |= {field: flag for field, flag in given.items() if _was_ignored(config, state, field)}
    return replace(config, changed_limits=_in_force(config, data_dir, state, flags)) if flags else config


def _was_ignored(config: Config, state: ChatState, field: str) -> bool:
    """Whether an option keeps more than the policy, which no administrator has set according to a whole audit log."""
    present = getattr(state.policies.cluster, field, None)
    if present is None or present >= getattr(config, _PREFIX + field) or state.audit_limit.days is not None:
        return False
    return not any("set retention" in record.what and not record.of for record in state.audit.records())


def _in_force(
    config: Config, data_dir: str, state: ChatState, flags: dict[str, str]
) -> tuple[tuple[str, int | None], ...]:
    """Return the present value of each field in `flags`, after a dry run of its new one. Raises NodeFailed."""
    # Imported late: they would delay every start.
    from raftchat import _log
    from raftchat.backup.copies import Copy
    from raftchat.chat.retention import retention
    from raftchat.chat.retention.policy import Policy

    present, named = state.policies.cluster or Policy(), " and ".join(flags.values())
    wanted = replace(present, **{field: getattr(config, _PREFIX + field) for field in flags})
    now_ms, size = time.time_ns() // 1_000_000, config.record_size_max_bytes
    try:
        best = next((copy := Copy(data_dir)).candidates())
        with closing(_log.LogReader(copy.log_directory)) as reader:
            for segment in (*best.base, *best.tail):
                reader.add_segment(segment.sequence, segment.base_index, segment.revision)
            lost = retention.lost_by(state, reader, now_ms, wanted, size)
    except (_log.LogError, StorageError, OSError, StopIteration) as error:
        raise NodeFailed(
            CANNOT_START, f"the new {named} cannot be checked: {error}. Start the node as before"
        ) from None
    if lost:
        raise NodeFailed(
            CANNOT_START,
            f"the new {named} would remove {lost} messages for good. Start the node as before. "
            "If that loss is meant, then set the limit under Team settings › Rooms, or by PUT /retention",
        )
    return tuple((field, getattr(present, field)) for field in flags)
