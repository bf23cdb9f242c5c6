"""`raft-chat status`, and the table that `member list` also prints.

The data comes from `GET /raft`. The node gets the members' progress from the leader, and their files from each.
"""

from __future__ import annotations

import contextlib
import shutil
import sys
import textwrap
import time
from typing import Any

import click

from raftchat.cli import api, health, output
from raftchat.cli.complete_members import CompleteMembers, files_to_fetch
from raftchat.common.units import format_size
from raftchat.config import AUTH_MODES
from raftchat.console import terminal
from raftchat.console.exits import RUNTIME

WATCH_INTERVAL_S = 1.0
PROGRESS_INTERVAL_S = 10.0
STATUS_FIELDS = ("ID", "Leader", "Term", "Role", "CommitIndex", "Members")

EPILOG = """
\b
Examples:
  raft-chat status
  raft-chat status --check || echo "the cluster has a problem"
  raft-chat status --watch
  raft-chat status --wait && echo "the next disk may be replaced"
  raft-chat status --url http://127.0.0.1:12380
  raft-chat status --json | jq .Leader

MATCH, LAG and LAST CONTACT come from the leader, whichever node you ask. In the leader's row, LAST CONTACT is the time
since the asked node heard from it.

Exit codes: 0 done, 1 no node answered, there is no leader, --check found a problem, or --wait was interrupted, 2 wrong
usage.
"""


@click.command(epilog=EPILOG, short_help="Show the cluster's health, and the progress of every member.")
@api.url_option
@click.option("--json", "as_json", is_flag=True, help="Print the node's answer as JSON.")
@click.option("--watch", is_flag=True, help="Refresh every second, until Ctrl-C.")
@click.option("--wait", is_flag=True, help="First wait until every member is up, and has all messages and files.")
@click.option("--check", is_flag=True, help="Exit with 1 unless the cluster is healthy.")
def status(url: str, as_json: bool, watch: bool, wait: bool, check: bool) -> None:
    """Show the leader, the role, lag and last contact of every member, and the cluster's problems."""
    if wait:
        with output.exit_on_failure(), api.exit_on_error():
            _wait_until_complete(url)
    with contextlib.suppress(KeyboardInterrupt):  # Ctrl-C ends --watch.
        while True:
            try:
                text, code = _report(url, as_json=as_json, check=check)
            except api.RequestFailed as error:
                text, code = "", RUNTIME
                output.echo(f"Error: {error}", err=True, is_bad=True)
                if error.code in ("login_required", "token_invalid"):
                    output.echo(f"Without one: {_guest_status(url)}", err=True)
            if watch and not as_json and sys.stdout.isatty():
                click.clear()
            if text:
                click.echo(text)
            if not watch:
                raise SystemExit(code)
            time.sleep(WATCH_INTERVAL_S)


def _report(url: str, *, as_json: bool, check: bool) -> tuple[str, int]:
    """The text and the exit code. Raises RequestFailed."""
    info = api.require_object(url, api.ask(url, "/raft"), *STATUS_FIELDS)
    found = health.fetch(url)
    if as_json:
        text = terminal.as_json(info | {"Health": found})
    else:
        text = f"{table(info)}\n\n{health.summary(found, is_single=len(info['Members']) == 1)}"
    return text, 0 if info["Leader"] and (found["Verdict"] == "ok" or not check) else RUNTIME


def _wait_until_complete(url: str) -> None:
    """Raises RequestFailed if asking again cannot help."""
    members, show_at_s = CompleteMembers(), time.monotonic()
    shown: list[str] = []
    while True:
        try:
            reasons = members.waits_for(api.require_object(url, api.ask(url, "/raft"), *STATUS_FIELDS))
        except api.RequestFailed as error:
            if error.code not in ("", "raft_process_silent", "shutting_down"):
                raise
            reasons = [str(error)]
        if not reasons:
            return
        if reasons != shown and time.monotonic() >= show_at_s:
            shown, show_at_s = reasons, time.monotonic() + PROGRESS_INTERVAL_S
            for reason in reasons:
                output.echo(f"waiting: {reason}", err=True)
        time.sleep(WATCH_INTERVAL_S)


def _guest_status(url: str) -> str:
    """The status that needs no login, so that an operator in a hurry needs no token."""
    try:
        ready = api.require_object(url, api.ask(url, "/readyz", as_guest=True), "Leader", "Term", "CommitIndex")
    except api.RequestFailed as error:
        return str(error)
    return (
        f"the node is ready, and node {ready['Leader']} leads, term {ready['Term']}, committed {ready['CommitIndex']}"
        ". That does not say whether a member is still recovering."
    )


def table(info: dict[str, Any]) -> str:
    """Format the answer of `GET /raft`."""
    info = terminal.all_as_text(info)
    leader = f"node {info['Leader']} leads" if info["Leader"] else output.red("no leader is known")
    store = info.get("Store", {})
    size = format_size(info.get("Log", {}).get("Bytes", 0))
    head = (
        f"{leader}, term {info['Term']}, committed {info['CommitIndex']}; "
        f"node {info['ID']} is {info['Role']}, log {size}, messages {format_size(store.get('LiveBytes', 0))}"
    )
    if "FeatureLevel" in info:
        head += f", feature level {info['FeatureLevel']}"
    if not info["Leader"]:
        voters = [member for member in info["Members"] if member["Role"] == "voter"]
        up = sum(bool(member.get("Connected")) for member in voters)
        head += f"\nof {len(voters)} voters, {up} can be reached from here, and {len(voters) // 2 + 1} are needed"
    recovery = info.get("Recovery")
    if recovery:
        head += "\n" + output.red(f"node {info['ID']} is recovering ({recovery['Reason']}): {recovery['Waiting']}")
    lines = [
        _fitted(head),
        f"{'ID':>4}  {'ROLE':<10}  {'MATCH':>12}  {'LAG':>8}  {'LAST CONTACT':>12}  {'LINK':<5}  URL",
    ]
    lines += [_line(member, info.get("LeaderContactMs"), info["ID"]) for member in info["Members"]]
    for member in info["Members"]:
        if held := member.get("RemovalHeldBack"):
            until = f" until {held['Until']}" if held["Until"] else ""
            lines.append(_fitted(f"removal by age is held back{until}: {held['Reason']}"))
    lines += _file_notes(info) + _auth_notes(info)
    if turn := info.get("Turn"):
        upgrade = f", for version {turn['Version']}" if turn["Version"] else ""
        lines.append(_fitted(f"node {turn['Node']} has the turn to restart since {turn['Since']}{upgrade}"))
    if note := _feature_level_note(info):
        lines.append(note)
    if info["Leader"] and info.get("ProgressFrom", info["Leader"]) is None:
        lines.append(f"(node {info['Leader']}, who knows how far the members are, could not be asked)")
    return "\n".join(lines)


def _fitted(text: str) -> str:
    """Break long lines between words on a terminal. A script that reads the output gets them whole."""
    if not sys.stdout.isatty():
        return text
    width = shutil.get_terminal_size().columns
    return "\n".join(textwrap.fill(line, width, subsequent_indent="  ") for line in text.splitlines())


def _file_notes(info: dict[str, Any]) -> list[str]:
    files, members, notes = info.get("Files", {}), info["Members"], []
    if files.get("Count") or files.get("Missing"):
        notes.append(
            f"files: {files['Count']}, {format_size(files['Bytes'])}; missing on this node: {files['Missing']}"
        )
        for member in members:
            if count := files_to_fetch(member):
                notes.append(f"files that node {member['ID']} has yet to fetch: {count}")
            elif "Files" not in member:
                notes.append(f"node {member['ID']} did not report its files")
    if url := next((member["Bucket"]["URL"] for member in members if "Bucket" in member), ""):
        notes.append(_fitted(f"nodes may leave files to the bucket {url}; see `raft-chat bucket`"))
    if gone := files.get("Gone"):
        notes.append(output.red(f"files that no member has: {gone}; `raft-chat verify` names them"))
    if any(member.get("Recovering") for member in members):
        notes.append("Replace no other disk until `raft-chat status --wait` has returned.")
    return notes


def _auth_notes(info: dict[str, Any]) -> list[str]:
    """Name the members that ask for less than the strictest one."""
    modes = {member["ID"]: member["Options"]["Auth"] for member in info["Members"] if "Options" in member}
    strictest = next((mode for mode in reversed(AUTH_MODES) if mode in modes.values()), "")
    strict = next((node for node, mode in modes.items() if mode == strictest), 0)
    notes = [
        f"node {node} has --auth {mode}, node {strict} has {strictest}"
        for node, mode in modes.items()
        if mode != strictest
    ]
    if info.get("Closed"):
        return [f"{note}; the closed team overrides it" for note in notes]
    return [output.red(f"{note}: strangers can do more there") for note in notes]


def _feature_level_note(info: dict[str, Any]) -> str:
    """Name the members that hold the feature level back, because they are outdated or unreachable."""
    level = info.get("FeatureLevel", 0)
    known = {member["ID"]: member.get("FeatureLevel") for member in info["Members"]}
    if max((each or 0 for each in known.values()), default=0) <= level:
        return ""
    old = [str(node) for node, each in known.items() if each is not None and each <= level]
    away = [str(node) for node, each in known.items() if each is None]
    reasons = [f"{_nodes(old, 'runs', 'run')} an older version"] if old else []
    reasons += [f"{_nodes(away, 'is', 'are')} away"] if away else []
    return f"feature level {level}: {' and '.join(reasons) or 'it rises once all nodes are ready'}"


def _nodes(ids: list[str], singular_verb: str, plural_verb: str) -> str:
    return f"node {ids[0]} {singular_verb}" if len(ids) == 1 else f"nodes {', '.join(ids)} {plural_verb}"


def _line(member: dict[str, Any], leader_contact_ms: int | None, asked: int) -> str:
    role = "leader" if member.get("Leader") else member["Role"]
    if member.get("Promoting"):
        role = "promoting"
    if member.get("Recovering"):
        role = "recovering"
    contact = "-"
    if member.get("Leader") and leader_contact_ms is not None:
        contact = f"{leader_contact_ms} ms"
    elif "LastContactMs" in member:
        contact = "never" if member["LastContactMs"] is None else f"{member['LastContactMs']} ms"
    link = "up" if member.get("Connected") else output.red("down")
    line = (
        f"{member['ID']:>4}  {role:<10}  {member.get('MatchIndex', '-'):>12}  {member.get('Lag', '-'):>8}  "
        f"{contact:>12}  {link:<5}  {member.get('URL', '')}"
    )
    if member.get("DiskFull"):
        line += "  " + output.red("(its disk is full)")
    if contradiction := member.get("Contradicts"):
        line += "  " + output.red(f"(contradicts node {asked}: {contradiction}; see its log)")
    if snapshot := member.get("Snapshot"):
        line += f"  (snapshot: {format_size(snapshot['SentBytes'])} of {format_size(snapshot['TotalBytes'])} sent)"
    return line + (f"  ({member['Waiting']})" if "Waiting" in member else "")
