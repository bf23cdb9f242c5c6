"""`raft-chat dismiss`: tells the cluster that a hint or a problem of its health is intended."""

from __future__ import annotations

import click

from raftchat.cli import api, output
from raftchat.cli.api import example


@click.command(
    epilog=example("raft-chat dismiss backups_on_same_disk", "raft-chat dismiss off_since_restore"),
    short_help="Dismiss a hint or a problem that is intended.",
)
@click.argument("code")
@api.url_option
def dismiss(url: str, code: str) -> None:
    """Dismiss the hint or problem CODE for all administrators, until the next restore.

    For administrators. `raft-chat status` names the code of each one that can be dismissed.
    """
    with api.exit_on_error():
        api.send(url, "/team/health/dismiss", "POST", {"Code": code})
    until = "it happens again" if code in ("offsite_ended", "history_ended") else "the next restore"
    if code == "paused_since_recover":
        output.echo("Retention goes on, and each room in the trash stays for seven more days.")
    else:
        output.echo(f"Dismissed {code}, until {until}.")
