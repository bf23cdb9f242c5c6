"""`raft-chat audit-limit`: shows and changes how long the audit log keeps its records."""

from __future__ import annotations

import click

from raftchat.chat.audit.limit import DAYS_MAX, DAYS_MIN
from raftchat.cli import api, output
from raftchat.cli.param_types import Number

_PATH = "/team/audit-limit"


@click.command("audit-limit", epilog=api.example("raft-chat audit-limit --max-days 365"))
@api.url_option
@click.option(
    "--max-days",
    type=Number(DAYS_MIN, DAYS_MAX),
    metavar="N",
    help="Remove the records that are older than this, now and from now on.",
)
@click.option("--no-limit", is_flag=True, help="Keep all records from now on.")
def audit_limit(url: str, max_days: int | None, no_limit: bool) -> None:
    """Show or change how long the audit log keeps records.

    For administrators. Records hold names and client addresses. Removed ones do not come back.
    """
    if max_days and no_limit:
        raise click.UsageError("give either --max-days or --no-limit")
    with api.exit_on_error():
        answer = api.send(url, _PATH, "PUT", {"MaxDays": max_days}) if max_days or no_limit else api.ask(url, _PATH)
        limit = api.require_object(url, answer, "MaxDays", "Paused")
    if limit["MaxDays"] is None:
        output.echo("The audit log has no limit, so it keeps all records.")
    else:
        output.echo(f"Audit records are removed after {limit['MaxDays']} days.")
    if limit["Paused"]:
        output.echo("That is paused since `raft-chat recover`. To resume, set --max-days again.")
