"""Prints, after a restore, the options of the backed-up node that the administrator has to set again."""

from __future__ import annotations

from collections.abc import Collection

from raftchat.cli import output
from raftchat.datadir import saved_options


def tell(data_dir: str, installed: Collection[str] | None = None) -> None:
    """Print the backed-up node's options, except those in `installed`, which the service already has."""
    former = saved_options.load(data_dir, saved_options.FORMER)
    if not former:
        output.echo("this copy does not record its node's options: set them again, such as keys and sign-on")
        return
    wanted = {name: value for name, value in former.items() if installed is None or name not in {*installed, "port"}}
    if not wanted:
        return
    how = "add those that you need" if installed is None else "add them with `raft-chat service install`, and restart"
    output.echo(f"the copied node also had these options; {how}:", is_bad=installed is not None)
    for flag in saved_options.as_flags(wanted):
        output.echo(f"  {flag}")
    if any(name in saved_options.SECRET or name.endswith(("-file", "-key", "-keys")) for name in wanted):
        output.echo(f"a backup has neither the files that options name, nor values shown as {saved_options.HIDDEN}")
