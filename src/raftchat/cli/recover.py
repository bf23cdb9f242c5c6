"""`raft-chat recover`: goes on with this node alone after the majority is lost. See `node/takeover/`."""

from __future__ import annotations

import contextlib
import os
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from math import ceil
from typing import Any

import click

from raftchat.backup.bucket_files import uses_bucket
from raftchat.backup.directory_writer import segment_size_of
from raftchat.backup.recency import Recency, recency_of
from raftchat.chat.migrations import rules
from raftchat.cli import file_errors, output, stopped_node, systemd
from raftchat.cli.dns import echo_steps
from raftchat.cli.node_options import DEFAULT_PORT
from raftchat.cli.param_types import Age, GivenPath, Number
from raftchat.cli.peer_access import directory_and_service, known_options, other_members, security_of
from raftchat.cli.settings import option
from raftchat.common.package_manager import package_commands
from raftchat.common.units import format_duration, rfc3339
from raftchat.config import Config
from raftchat.console.exits import NodeFailed
from raftchat.datadir import notes, writable
from raftchat.datadir.cluster_view import Standing
from raftchat.datadir.histories import ADDRESSES, Addresses
from raftchat.datadir.ownership import log_directory
from raftchat.net import dns_steps
from raftchat.node.takeover import survivor
from raftchat.node.takeover.liveness_probe import signs_of_life, ways_to
from raftchat.node.takeover.survey import survey
from raftchat.node.takeover.survivor import Survivor
from raftchat.node.takeover.verdict import Verdict

_ROUND_S = 1.0
_PROGRESS_S = 15.0
_CLAIM = (
    "- Keep --files-bucket and its keys. The node only reads the bucket, and new files stay on its disk, until you run "
    "`raft-chat bucket claim`. Do that once the other servers are gone for good, and never in a drill."
)
EPILOG = """
\b
Examples:
  raft-chat recover                           the installed service, as root
  raft-chat recover --data-dir raft-chat-2    any other node; stop it first

The node keeps its id, options and certificates. Logins, tokens, hooks and pushes go on. The command refuses if it finds
a majority, a node with a more recent copy, or one that may only be slow. If it is interrupted, repeat it.

It asks the other nodes at their peer ports, and wherever people reach them. If a broken network hides a majority that
keeps serving, that majority goes on when it meets this node, and the administrators are told what only one side holds.

Exit codes: 0 done, 1 refused, 2 wrong usage, 3 the directory is in use or not a member's, 4 corrupt data.
"""


@click.command(epilog=EPILOG, short_help="Go on with this node after the majority is lost.")
@option(
    "--data-dir", type=GivenPath(file_okay=False), help="The node's data directory.  [default: the installed node's]"
)
@click.option("--yes", is_flag=True, help="Do not ask.")
@click.option(
    "--wait",
    "wait_ms",
    type=Age(),
    default="2m",
    show_default=True,
    metavar="DURATION",
    help="How long to wait for the other nodes, which may only be restarting.",
)
@click.option(
    "--lost",
    type=Number(1),
    multiple=True,
    metavar="ID",
    help="Count this node as lost, although something answers at its addresses. Can be repeated.",
)
@option(
    "--cluster-key-file",
    type=GivenPath(dir_okay=False),
    help="The node's cluster key.  [default: the installed node's, or the one in the data directory]",
)
@option("--peer-cert", type=GivenPath(dir_okay=False), help="The node's certificate, for https:// peer URLs.")
@option("--peer-key", type=GivenPath(dir_okay=False), help="The key of --peer-cert.")
@option("--peer-ca", type=GivenPath(dir_okay=False), help="The authority of the peers' certificates.")
def recover(data_dir: str | None, yes: bool, wait_ms: int, lost: tuple[int, ...], **files: str | None) -> None:
    """Make this node the only member of its cluster, because the majority of the servers is lost for good."""
    output.setup_logging("recover")
    data_dir, node = directory_and_service(data_dir)
    is_service = node is not None and systemd.is_running() and (systemd.UNIT_DIRECTORY / systemd.NODE).exists()
    if is_service and os.geteuid() != 0:
        raise click.ClickException("Only root can stop and start the node: run this command with sudo.")
    try:
        with file_errors.as_failure():
            found = survivor.read(data_dir)
            options = known_options(data_dir, node, files)
            if not found.is_alone:
                writable.require_writable(data_dir)
                _recover(data_dir, found, options, wait_ms, lost, yes=yes, is_service=is_service)
            elif found.own.takeover is not None and not is_service:  # The service finishes it when it starts below.
                output.say("Finishing the interrupted recovery.")
                with stopped_node.locked(data_dir):
                    survivor.finish(_config_of(data_dir), data_dir)
            elif found.own.ended_epochs:
                output.say(f"Node {found.own.member_id} was recovered already.")
            else:
                output.say(
                    f"Nothing to do: node {found.own.member_id} is its cluster's only voter, and needs no other."
                )
                return
            has_bucket = uses_bucket(data_dir)
            if is_service:
                stopped_node.start_service()
    except NodeFailed as failure:
        output.say_failure(f"Error: {failure}.")
        raise SystemExit(failure.code) from None
    _say_what_is_left(found, _addresses(data_dir, options).domain, is_service=is_service, has_bucket=has_bucket)


def _recover(
    data_dir: str,
    found: Survivor,
    options: dict[str, Any],
    wait_ms: int,
    lost: tuple[int, ...],
    *,
    yes: bool,
    is_service: bool,
) -> None:
    own, security = found.own, security_of(found.own.own_url, options)
    places = other_members(found, options)
    ways = ways_to(places, _addresses(data_dir, options), int(options.get("port", DEFAULT_PORT)))

    def ask(verdict: Verdict) -> None:
        with ThreadPoolExecutor(1) as pool:
            signs = pool.submit(signs_of_life, ways, own)
            verdict.note(survey(places, own.member_id, security))
            verdict.note_signs(signs.result())

    # The files of a working cluster change while they are read, so its majority is looked for first.
    verdict = Verdict(own, found.membership, Standing(sys.maxsize, 0, bool(found.recovering)), lost)
    ask(verdict)
    _refuse(verdict.early_refusal())
    if not is_service:
        with stopped_node.locked(data_dir):
            pass  # A running node is refused now, and not after the wait.
    elif stopped_node.service_lacks_level(rules.SAFEGUARDS_AFTER_LOSS.since_level):
        _refuse(
            "The service still runs an older version, which could not read the result. Run `systemctl stop raft-chat`, "
            f"finish the upgrade (`{package_commands().resume}`), and repeat this command."
        )

    output.say(f"Reading {data_dir}.")
    recency = recency_of(data_dir)
    if not recency.last_index:
        _refuse("This node has no data. Run this command on another server, or `raft-chat restore` a backup.")
    standing = Standing(recency.last_term, recency.last_index, bool(found.recovering))
    verdict.standing = standing
    _say_how_recent(found, recency)
    _watch(verdict, lambda: ask(verdict), wait_ms)
    output.say(
        "",
        f"Node {own.member_id} will become the only member. If the others are only cut off from this server, and keep "
        "serving, there are two chats until they meet again.",
    )
    if warning := verdict.warning():
        output.say(f"Warning: {warning}")
    if not (yes or click.confirm("Go on with this node alone?")):
        _refuse("The answer was no.")

    with stopped_node.service_stopped() if is_service else contextlib.nullcontext():
        ask(verdict)  # Ask the peers again: the prompt may have waited for long.
        _refuse(verdict.refusal())
        output.say("Recovering.")
        with stopped_node.locked(data_dir):
            former = [place.url for place in places]
            survivor.take_over(_config_of(data_dir), data_dir, standing.log_end, recency.complete_time_ms, former)


def _addresses(data_dir: str, options: dict[str, Any]) -> Addresses:
    """Return the public addresses that the node has recorded, or those in its options if an older version ran last."""
    listed = options.get("public-urls", ())
    urls = listed.split(",") if isinstance(listed, str) else listed
    return notes.read(data_dir, ADDRESSES, Addresses) or Addresses(options.get("domain", ""), [*filter(None, urls)])


def _config_of(data_dir: str) -> Config:
    return Config(segment_size_bytes=segment_size_of(log_directory(data_dir)))


def _watch(verdict: Verdict, ask_again: Callable[[], None], wait_ms: int) -> None:
    """Keep asking the other nodes for that long, and print what changes. Ends the command if they forbid it."""
    output.say(
        "", f"Waiting {format_duration(wait_ms) if wait_ms else '0s'} for the other nodes, in case they only restart."
    )
    end_s, due_s, said = time.monotonic() + wait_ms / 1000, time.monotonic() + _PROGRESS_S, set[str]()
    while True:
        output.say(*(f"- {line}" for line in verdict.described() if line not in said))
        said.update(verdict.described())
        _refuse(verdict.early_refusal())
        if (now_s := time.monotonic()) >= end_s:
            return _refuse(verdict.refusal())
        if now_s >= due_s:
            output.say(f"{ceil(end_s - now_s)} s left.")
            due_s += _PROGRESS_S
        time.sleep(min(_ROUND_S, end_s - now_s))
        ask_again()


def _refuse(reason: str) -> None:
    """End the command if there is a reason."""
    if reason:
        output.say("", f"Refused, and nothing was changed. {reason}", err=True)
        raise SystemExit(1)


def _say_how_recent(found: Survivor, recency: Recency) -> None:
    minutes = max(0, int(time.time() - recency.complete_time_ms / 1000) // 60)
    age = f"{minutes} min" if minutes < 120 else f"{minutes // 60} h" if minutes < 2880 else f"{minutes // 1440} days"
    when = rfc3339(recency.complete_time_ms)[:19].decode().replace("T", " ")
    output.say(
        f"Node {found.own.member_id} has everything up to {when} UTC, {age} ago (entry {recency.complete_index}). "
        f"It keeps its whole log, which ends with entry {recency.last_index} of term {recency.last_term}.",
        "What the other nodes accepted after that time may be lost: messages, but also deletions, new passwords, and "
        "the end of somebody's access.",
    )
    if found.recovering:
        output.say(
            f"Warning: this node had not caught up yet ({found.recovering}). A backup may have more: "
            "`raft-chat verify` prints its term and entry."
        )
    if recency.missing_files:
        output.say(
            f"Warning: this node lacks {recency.missing_files} of the uploaded files. Their messages stay, and "
            "`raft-chat status` will say how to put the files back from a backup."
        )
    if recency.unrecorded_files:
        output.say(
            f"Warning: {recency.unrecorded_files} of the uploaded files are neither on this node nor known to be in "
            "the bucket. The node will look for them there."
        )


def _say_what_is_left(found: Survivor, domain: str, *, is_service: bool, has_bucket: bool) -> None:
    node_id = found.own.member_id
    steps = dns_steps.for_leaving(domain, found.membership.members.keys() - {node_id}, [node_id])
    where = f"the DNS records of {domain}: `raft-chat dns` shows them" if domain else "your DNS records or your proxy"
    output.say(
        "",
        f"The chat is back on node {node_id}." if is_service else f"Node {node_id} can now run alone.",
        "What is left for you:",
        *([] if is_service else ["- Start the node with the same options as before."]),
        *([] if steps else [f"- Take the lost servers out of {where}."]),
        *([_CLAIM] if has_bucket else []),
        "- Repeat any deletion or end of access that may have been lost.",
        "- Run `raft-chat status`. Retention and the trash remove nothing until you decide. Scheduled messages wait "
        "for their writers, and open invites and reset links have ended.",
        "- Add two servers. For each, run `raft-chat member invite` here, and its command there. On a former member, "
        "first stop the node and move its data directory away.",
    )
    echo_steps(steps, err=False)
