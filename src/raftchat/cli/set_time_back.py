"""`raft-chat set-time-back`: corrects the chat's time after a wrong clock has dated the log ahead."""

from __future__ import annotations

import click

from raftchat.cli import api, output


@click.command(
    "set-time-back",
    epilog=api.example("raft-chat set-time-back"),
    short_help="Correct the chat's time after a clock was ahead.",
)
@api.url_option
@click.option("--yes", is_flag=True, help="Do not ask.")
def set_time_back(url: str, yes: bool) -> None:
    """Set the chat's time back to that of the servers' clocks.

    For administrators, when `raft-chat status` says that new messages are dated in the future. Run it only if the
    clocks are right now. If they are behind, correct them instead.
    """
    with api.exit_on_error():
        problems = api.require_object(url, api.ask(url, "/team/health"), "Problems")["Problems"]
        if details := [each["Detail"] for each in problems if each["Code"] == "log_time_ahead"]:
            output.say(*details, "Later dates of accounts, members, invites and logins move back for good.", err=True)
            if not yes:
                click.confirm("Are the servers' clocks right?", abort=True, err=True)
            api.send(url, "/team/time/set-back", "POST")
    output.say("The chat goes by the servers' clocks again." if details else "The chat's time is not far ahead.")
