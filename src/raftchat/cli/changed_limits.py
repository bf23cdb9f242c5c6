"""Finds the retention options that have changed since a node's last start. `maintenance/retention.py` applies them.

An unchanged option has no effect after the first policy, so that it does not undo what an administrator has set.
"""

from __future__ import annotations

import time
from contextlib import closing, suppress
from dataclasses import replace

import click

from raftchat.config import Config
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir import saved_options
from raftchat.datadir.errors import StorageError

_PREFIX = "initial_"
"""Turns a field of `Policy` into that of its option in `Config`."""


def with_changed_limits(config: Config, ctx: click.Context, data_dir: str) -> Config:
    """Return `config` with `changed_limits`. Raises NodeFailed if the change would remove messages at once."""
    former, flags = saved_options.load(data_dir), {}
    for param in ctx.command.params if former else ():
        name, flag = str(param.name), param.opts[0]
        if name.startswith(_PREFIX) and (limit := getattr(config, name)) is not None:
            with suppress(click.BadParameter):
                if param.type(former.get(flag.removeprefix("--")), param, ctx) != limit:
                    flags[name.removeprefix(_PREFIX)] = flag
    return replace(config, changed_limits=_in_force(config, data_dir, flags)) if flags else config


def _in_force(config: Config, data_dir: str, flags: dict[str, str]) -> tuple[tuple[str, int | None], ...]:
    """Return the present value of each field in `flags`, after a dry run of its new one. Raises NodeFailed."""
    # Imported late: they would delay every start.
    from raftchat import _log
    from raftchat.backup.copies import Copy
    from raftchat.backup.failed_entries import state_in
    from raftchat.chat.retention import retention
    from raftchat.chat.retention.policy import Policy

    if (state := state_in(data_dir)) is None:
        return ()  # The start reports the damage.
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
            "If that loss is meant, then set the limit under Team settings › Retention, or by PUT /retention",
        )
    return tuple((field, getattr(present, field)) for field in flags)
