"""`raft-chat bucket …`: shows the team's bucket for files, claims it, and moves out of it, over REST."""

from __future__ import annotations

import time
from typing import Any

import click

from raftchat.cli import api, output
from raftchat.cli.api import example
from raftchat.common.units import format_duration, format_size
from raftchat.console import terminal
from raftchat.console.exits import RUNTIME

_PATH = "/team/bucket"
_ASK_INTERVAL_S = 0.5
_CLAIM_INTERVAL_S = 2.0
_PROGRESS_INTERVAL_S = 10.0
_PROBLEM_GRACE_S = 10.0
"""--wait gives up once a move has been blocked this long: after a start or a claim, the members' reports lag."""
_TRANSIENT_ERRORS = ("no_leader", "raft_process_silent", "shutting_down")
_FORCIBLE_ERRORS = ("bucket_owner_alive", "bucket_too_large")
_STATES = {
    "claimed_by_another": "read-only: another cluster has claimed it",
    "unclaimed": "read-only: this cluster has not claimed it",
}

EPILOG = f"""
\b
Examples:
  raft-chat bucket
  raft-chat bucket --wait
  raft-chat bucket claim
  raft-chat bucket move-out

{api.WHO_ADMINISTERS}

Exit codes: 0 done, 1 the bucket or a file has a problem, refused, or no node answered, 2 wrong usage.
"""


@click.group(cls=api.StatusByDefault, epilog=EPILOG)
def bucket() -> None:
    """Show, claim or leave the bucket for files."""


@bucket.command(epilog=example("raft-chat bucket status --wait"))
@api.url_option
@click.option("--wait", is_flag=True, help="First wait until a move into or out of the bucket has ended.")
@click.option("--json", "as_json", is_flag=True, help="Print the node's answer as JSON.")
def status(url: str, wait: bool, as_json: bool) -> None:
    """Show the bucket's state and problems. This is the default command."""
    with output.exit_on_failure(), api.exit_on_error():
        found = _wait(url) if wait else _get_status(url)
    if as_json:
        click.echo(terminal.as_json(found))
    else:
        _show(found)
    if found["Problems"]:
        raise SystemExit(RUNTIME)


@bucket.command(epilog=example("raft-chat bucket claim"))
@api.url_option
@click.option("--force", is_flag=True, help="Claim it at once, although another cluster may still write to it.")
@click.option("--yes", is_flag=True, help="Do not ask.")
def claim(url: str, force: bool, yes: bool) -> None:
    """Make this cluster the one that writes to the bucket.

    Run it after a restore or `recover`, to move in again after a move out, or if the bucket has lost its marker.
    """
    with api.exit_on_error():
        found = _get_status(url)
        if warning := _claim_warning(found):
            output.say(warning, err=True)
            if not yes:
                click.confirm("Claim the bucket?", abort=True, err=True)
        _claim(url, force)
    output.say("This cluster writes to the bucket. `raft-chat bucket --wait` follows the files that move in.")


@bucket.command("move-out", epilog=example("raft-chat bucket move-out && raft-chat bucket --wait"))
@api.url_option
@click.option("--force", is_flag=True, help="Begin although a disk is too small, or the bucket cannot be read now.")
def move_out(url: str, force: bool) -> None:
    """Let all nodes fetch and keep all files again.

    The chat goes on meanwhile. `raft-chat bucket claim` moves in again.
    """
    with api.exit_on_error():
        _change(url, "move-out", force)
    output.say("The nodes fetch all files. Keep --files-bucket until `raft-chat bucket --wait` says you can remove it.")


def _get_status(url: str) -> dict[str, Any]:
    return api.require_object(url, api.ask(url, _PATH), "State", "Members", "Problems")


def _claim(url: str, force: bool) -> None:
    """Repeat the claim until the owner has answered, or its time for that is over."""
    is_waiting = False
    while True:
        try:
            return _change(url, "claim", force)
        except api.RequestFailed as error:
            if error.code != "bucket_owner_asked":
                raise
            if not is_waiting:
                output.say(f"{error} Waiting; --force does not.", err=True)
        is_waiting = True
        time.sleep(_CLAIM_INTERVAL_S)


def _change(url: str, act: str, force: bool) -> None:
    try:
        api.send(url, f"{_PATH}/{act}", "POST", {"Force": force})
    except api.RequestFailed as error:
        if error.code in _FORCIBLE_ERRORS:
            raise api.RequestFailed(f"{error} Or add --force.", error.code) from None
        if error.code == "bucket_failing":
            raise api.RequestFailed(f"{error} `raft-chat bucket` says what to do.", error.code) from None
        raise


def _claim_warning(found: dict[str, Any]) -> str:
    """Return what the user must confirm before a claim. Empty if the claim is harmless, or will be refused.

    Raises RequestFailed if the node has found another team's marker.
    """
    own = next((each["Bucket"] for each in found["Members"] if each["ID"] == found["Node"]), None)
    if not own or found["State"] == "unused":
        return ""
    if own["Team"] and own["Team"] != found["Team"]:
        raise api.RequestFailed(f"{found['URL']} belongs to another team. Correct --files-bucket.")
    if own["Team"] == "" and found["Files"]:
        return (
            f"{found['URL']} has no marker, although {_files(found['Files'], found['Bytes'])} should be there. A "
            "mistyped URL looks the same, so check it first. After the claim, the nodes copy again what they still "
            "have, and any other file that is not there counts as lost."
        )
    if found["State"] in ("moving_in", "in_use"):
        return ""
    return (
        f"After the claim, this cluster writes and deletes in {found['URL']}. If the original or another copy of it "
        f"still runs, that can only read there, and after {format_duration(found['KeepMs'])} it begins to lose the "
        "files that this cluster does not need. So does a stopped one: export in time what only it holds. A copy "
        "for a test should not claim the bucket."
    )


def _wait(url: str) -> dict[str, Any]:
    """Return the status at the end of the move, or once a problem has blocked it. Raises RequestFailed."""
    shown, show_at_s, healthy_at_s = "", 0.0, time.monotonic()
    while True:
        try:
            found = _get_status(url)
        except api.RequestFailed as error:
            # A node that has answered may be restarting.
            if error.code not in _TRANSIENT_ERRORS and not (shown and not error.code):
                raise
            progress, healthy_at_s = str(error), time.monotonic()
        else:
            if not (progress := _progress(found)):
                return found
            if not _is_blocked(found):
                healthy_at_s = time.monotonic()
            elif time.monotonic() - healthy_at_s >= _PROBLEM_GRACE_S:
                output.say("The move has not ended. Stopped waiting because of a problem.", err=True)
                return found
        if progress != shown and time.monotonic() >= show_at_s:
            shown, show_at_s = progress, time.monotonic() + _PROGRESS_INTERVAL_S
            output.say(f"waiting: {progress}", err=True)
        time.sleep(_ASK_INTERVAL_S)


def _is_blocked(found: dict[str, Any]) -> bool:
    """Whether a problem may keep the move from ending. Lost files do so only if a node cannot ask the bucket."""
    lacks_option = any(each["Answers"] and not (each["Bucket"] or each["HasMovedOut"]) for each in found["Members"])
    return any(each["Code"] != "files_gone" or lacks_option for each in found["Problems"])


def _progress(found: dict[str, Any]) -> str:
    """Describe the progress of a move into or out of the bucket. Empty if no move is under way."""
    if found["State"] == "moving_in":
        if not (files_left := found["WaitingFiles"] - found["LostFiles"]):
            return "checking which files the bucket has"
        total_bytes = found["Bytes"] + found["WaitingBytes"]
        share = 100 * found["Bytes"] // max(1, total_bytes)
        return f"{share} % of {format_size(total_bytes)} copied, {_files(files_left)} to go"
    if found["State"] == "moving_out":
        pending = (each for each in found["Members"] if not each["HasMovedOut"])
        return "; ".join(f"node {each['ID']} {_move_out_progress(each)}" for each in pending)
    if found["State"] == "unused" and any(each["Bucket"] for each in found["Members"]):
        return "the leader has not begun to move files in"
    if found["State"] == "in_use" and not _is_blocked(found):
        # For a while after a claim, health cannot tell a mistyped prefix from a marker that is being written.
        unmarked = (each for each in found["Members"] if each["Bucket"] and each["Bucket"]["Team"] == "")
        return "; ".join(f"node {each['ID']} has not found the marker" for each in unmarked)
    return ""


def _move_out_progress(member: dict[str, Any]) -> str:
    if not member["Answers"]:
        return "does not answer"
    return f"lacks {_files(member['MissingFiles'])}" if member["MissingFiles"] else "counts its files"


def _files(count: int, size_bytes: int | None = None) -> str:
    return f"{count} file{'s' * (count != 1)}" + ("" if size_bytes is None else f" ({format_size(size_bytes)})")


def _show(found: dict[str, Any]) -> None:
    if not (found["URL"] or found["Problems"]):
        output.say("No bucket is used: every node keeps all files. --files-bucket moves them into an S3 bucket.")
        return
    state = found["State"]
    rows = {"Bucket": found["URL"] or "none on this node", "State": _STATES.get(state, state.replace("_", " "))}
    if state == "unclaimed" and all(each["Code"] != "bucket_unclaimed" for each in found["Problems"]):
        rows["State"] = "read-only: the prefix lacks this team's marker"
    if state not in ("unused", "moving_out", "moved_out"):
        rows["In the bucket"] = _files(found["Files"], found["Bytes"])
        rows["Waiting"] = _files(found["WaitingFiles"], found["WaitingBytes"])
        if found["LostFiles"]:
            rows["Waiting"] += f", {found['LostFiles']} of them lost"
        rows["Deleted files"] = f"stay for {format_duration(found['KeepMs'])}"
    for name, value in rows.items():
        output.echo(f"{name:<15}{value}")
    if progress := _progress(found):
        output.say(f"{'Progress':<15}{progress}")
    click.echo(f"\n{'NODE':>4}  {'CACHE':<22}  {'MISSING FILES':>13}  BUCKET")
    for member in found["Members"]:
        output.echo(_member_row(member, found["Team"]))
    for member in found["Members"]:
        if member["Bucket"] and member["Bucket"]["URL"] != found["URL"]:
            output.echo(f"Node {member['ID']} uses {member['Bucket']['URL']}")
    for problem in found["Problems"]:
        click.echo()
        output.say(problem["Detail"], f"  {problem['Remedy']}")
    if state == "moved_out" and any(each["MissingFiles"] for each in found["Members"]):
        click.echo()
        output.say("Some files have not come back. Keep --files-bucket and the prefix: the nodes keep trying.")
    elif state == "moved_out":
        click.echo()
        removal = "You can remove --files-bucket. " if any(each["Bucket"] for each in found["Members"]) else ""
        deletion = "Do not delete the prefix: another team, or another cluster of this one, may use it."
        if url := found["OwnURL"]:
            deletion = (
                f"Delete {url} once the backups from before the move are gone, unless a copy of this chat uses it."
            )
        output.say(f"All nodes have all files. {removal}{deletion}")


def _member_row(member: dict[str, Any], team: str) -> str:
    cache, access = "-", "no --files-bucket" if member["Answers"] else "(the node does not answer)"
    if own := member["Bucket"]:
        cache = f"{format_size(own['CacheBytes'])} of {format_size(own['CacheMaxBytes'])}"
        # Before the first claim `team` is empty, so the key "" must come after it.
        markers = {team: "answers", None: "not asked yet", "": "has no marker"}
        access = f"fails: {own['Fault']}" if own["Fault"] else markers.get(own["Team"], "belongs to another team")
    missing = "-" if member["MissingFiles"] is None else member["MissingFiles"]
    return f"{member['ID']:>4}  {cache:<22}  {missing:>13}  {access}"
