"""`raft-chat restart`: restarts this machine's node when the cluster can spare it. See `cli/restart_turns.py`."""

from __future__ import annotations

import os

import click

from raftchat.cli import api, installed, node_process, output, systemd
from raftchat.cli.node_options import existing_data_dir
from raftchat.cli.param_types import Age, GivenPath, Number
from raftchat.cli.restart_turns import ask_node, restart_in_turn
from raftchat.cli.settings import option
from raftchat.common.package_manager import package_commands

EPILOG = """
\b
Examples:
  raft-chat restart                  on one server, or on all at once
  raft-chat restart --now            a node that hangs, or has no majority
  raft-chat restart --data-dir ./raft-chat-2

Exit codes: 0 the node is ready again, 1 it was not restarted or did not get ready, 2 wrong usage.
"""


@click.command(epilog=EPILOG, short_help="Restart this machine's node when the others can spare it.")
@option("--id", "node_id", type=Number(1), help="Node id, for the default of --data-dir.")
@option(
    "--data-dir",
    type=GivenPath(file_okay=False),
    help="The node's data directory.  [default: that of the service, else ./raft-chat-<id>]",
)
@click.option(
    "--timeout", "timeout_ms", type=Age(), default="10m", show_default=True, help="Give up after this time; 0: never."
)
@click.option(
    "--now", is_flag=True, help="Take no turn. The chat pauses if the others have no majority without this node."
)
@click.option("--retry", is_flag=True, help="First allow all nodes the versions again that did not get ready.")
def restart(node_id: int | None, data_dir: str | None, timeout_ms: int, now: bool, retry: bool) -> None:
    """Check the node's options, wait for its turn, restart it, and wait until it is ready.

    A node gets its turn when the other voters are up and have everything, and no other node is restarting. A leader
    hands over first. The service is restarted by systemd, and needs root. Any other node runs its own command line
    again, in the same process.
    """
    if data_dir is None and (service := installed.node()) is not None and node_id in (None, service.id):
        data_dir = service.data_dir
        if not os.path.isdir(data_dir):
            raise click.ClickException(f"There is no directory {data_dir}. Correct data-dir in {systemd.CONFIG}.")
    data_dir = os.path.abspath(existing_data_dir(data_dir, node_id or 1))
    try:
        process = node_process.find(data_dir)
        version = "" if process is None else process.check_options()
    except PermissionError:
        raise click.ClickException(f"You may not restart the node of {data_dir}: run this command with sudo.") from None
    except OSError:
        raise click.ClickException("The node has just ended. Try again.") from None
    if retry:
        with api.exit_on_error():
            ask_node(data_dir, "/raft/turn/retry", {})
        output.say(f"All versions are allowed again. `{package_commands().resume}` resumes an upgrade.")
    if process is not None and not now:
        version = "" if version == (running := _running_version(data_dir)) else version
        to = f" with version {version}" if version and running else ""
        output.say(f"The node of {data_dir} restarts{to} when the cluster can spare it. To go ahead anyway, use --now.")
    restart_in_turn(data_dir, version=version, timeout_s=timeout_ms / 1000 or None, now=now, is_attended=True)


def _running_version(data_dir: str) -> str:
    """Return the version that the node runs, or an empty string if it does not say."""
    try:
        status = ask_node(data_dir, "/raft")
    except api.RequestFailed:
        return ""
    return next((str(member["Version"]) for member in status["Members"] if member["ID"] == status["ID"]), "")
