"""`raft-chat import FORMAT FILE…`: creates a new cluster from exports. See `import_export/importing.py`."""

from __future__ import annotations

import os
import re
from collections import Counter
from dataclasses import replace
from typing import get_args
from urllib.parse import urlsplit

import click

from raftchat.chat.accounts.reset_links import IMPORT_LIFETIME_DAYS
from raftchat.cli import file_errors, output
from raftchat.cli.node_options import DEFAULT_PORT, check_new_cluster, data_dir_of, new_cluster_option, new_id_option
from raftchat.cli.param_types import GivenPath, Number
from raftchat.cli.settings import option
from raftchat.cli.start_line import tell_start
from raftchat.console.exits import CORRUPT
from raftchat.import_export.deleted import Decision
from raftchat.import_export.formats import description
from raftchat.import_export.gaps import Incomplete, gaps_in
from raftchat.import_export.importing import FORMATS, PEOPLE, REPORT, Imported, Plan, import_exports
from raftchat.import_export.namesakes import Choice
from raftchat.import_export.people_list import PeopleList

_ANY_PAGE = f"http://127.0.0.1:{DEFAULT_PORT}"
"""The web client follows links to this address within itself, wherever it is served (`web/text/links.js`)."""
EPILOG = """
\b
Examples:
  raft-chat import slack export.zip --download-files --people people.csv \\
    --address https://chat.example.org \\
    --data-dir ./new --cluster http://127.0.0.1:12379
  raft-chat import mattermost export.jsonl --passwords first.csv

\b
Add Slack's history to a team that runs raft-chat:
  raft-chat export team.jsonl --data-dir ./old
  raft-chat import jsonl team.jsonl slack export.zip --data-dir ./new

Exports may overlap: a message that several have comes once. Of one Slack workspace, the newest export gives names and
members. What a later export shows to be deleted stays out. People with the same name and mail address become one
account, and public rooms with the same name become one room. Messages get new IDs. For several nodes, import the same
files on each, with its --id and the same --people and --passwords files. If an import is interrupted, the same command
goes on. Integrations stay behind.

If messages or attached files would be lost, the import leaves its report, and a directory on which no node starts.
Import into it again, with a better export or with --allow-incomplete.

Exit codes: 0 done (what could not come along is listed), 2 wrong usage, 3 cannot read or write, or the exports are
ambiguous, 4 not done, because it would be incomplete.
"""


@click.command("import", epilog=EPILOG, short_help="Create a new cluster from Slack, Mattermost or an export.")
@click.argument("sources", metavar="FORMAT FILE [[FORMAT] FILE]...", nargs=-1, required=True)
@new_id_option
@new_cluster_option
@option("--data-dir", type=GivenPath(file_okay=False), help="The new data directory.  [default: ./raft-chat-<id>]")
@click.option("--epoch", type=Number(2, 2**53), help="The cluster's epoch.  [default: derived from the exports]")
@click.option(
    "--people",
    type=GivenPath(dir_okay=False),
    help=f"CSV to write, with each person's name, mail address and link to log in. The links of an existing one are"
    f" kept.  [default: {PEOPLE} in the new directory]",
)
@click.option(
    "--address",
    metavar="URL",
    callback=lambda context, parameter, value: value and _checked_address(value),
    help=f"Where people open the chat, for their links and those to messages.  [default: that of the links in "
    f"--people, or this node's host, port {DEFAULT_PORT}]",
)
@click.option(
    "--passwords",
    type=GivenPath(dir_okay=False),
    help="CSV of names and first passwords. Random ones are added for people who have none.",
)
@click.option("--download-files", is_flag=True, help="Fetch the files that a Slack export links to at files.slack.com.")
@click.option("--closed", is_flag=True, help="Close the team even if somebody had opened the exported one.")
@click.option(
    "--strict/--allow-incomplete",
    default=True,
    help="Refuse an import that loses a message, a record or an attached file, or accept it.  [default: refuse]",
)
@click.option(
    "--namesakes",
    type=click.Choice(get_args(Choice)),
    help="Whether people of the same name in several exports are one person, where no mail address shows it.",
)
@click.option("--keep-deleted", is_flag=True, help="Import also the messages that a later export lacks.")
@click.option(
    "--maybe-deleted",
    type=click.Choice(get_args(Decision)),
    help="Whether to import the messages that a later export lacks, where that export may just be incomplete.",
)
def import_(
    sources: tuple[str, ...],
    node_id: int,
    cluster: list[str],
    data_dir: str | None,
    epoch: int | None,
    people: str | None,
    address: str | None,
    passwords: str | None,
    download_files: bool,
    closed: bool,
    strict: bool,
    namesakes: Choice | None,
    keep_deleted: bool,
    maybe_deleted: Decision | None,
) -> None:
    """Create the data directory for one node of a new cluster, with the original authors, times, threads, reactions and
    files.

    FORMAT is slack, mattermost, or jsonl for what `raft-chat export` wrote. FILE may be a ZIP or an unpacked folder.
    """
    output.setup_logging("import")
    check_new_cluster(node_id, cluster)
    target = data_dir_of(data_dir, node_id)
    if people and passwords and os.path.realpath(people) == os.path.realpath(passwords):
        raise click.UsageError("--people and --passwords name the same file")
    guesses = [f"http://{urlsplit(url).netloc.rpartition(':')[0]}:{DEFAULT_PORT}" for url in cluster]
    own = guesses[node_id - 1]
    pairs, report = _pairs(sources), os.path.join(target, REPORT)
    with file_errors.exit_on_error():
        base = address or (people and PeopleList(people, own, with_links=True).given_address) or own
        plan = Plan(pairs, target, node_id, cluster, epoch, passwords, download_files, people, base, closed, strict)
        plan = replace(plan, namesakes=namesakes, keeps_deleted=keep_deleted, maybe_deleted=maybe_deleted)
        # All nodes must write the same links, and a list of people does not tell whether its address was a guess.
        plan = replace(plan, link_address=_ANY_PAGE if base.rstrip("/") in guesses else base)
        try:
            made = import_exports(plan, output.progress, lambda found: output.echo(f"found:    {found}"))
        except Incomplete as incomplete:
            _tell_losses(incomplete.losses, report)
            output.echo("import again with a better export, or accept the loss with --allow-incomplete")
            output.echo(f"incomplete, so nothing was imported: it would lose {incomplete}; see {report}", is_bad=True)
            raise SystemExit(CORRUPT) from None
    output.echo(f"imported: {made.counts}")
    _tell_losses(made.losses, report)
    if made.links and plan.link_address == _ANY_PAGE:
        output.echo(f"links to messages begin with {_ANY_PAGE}, which the page takes for its own address")
    for line in made.paused:
        output.echo(line)
    _tell_ways_in(plan, made, is_address_given=bool(address))
    output.echo(f"cluster {made.identity.cluster_id}, epoch {made.identity.epoch}")
    if len(cluster) > 1:
        if files := " and ".join(filter(None, (people, passwords))):
            output.echo(f"copy {files} to the other nodes first")
        output.echo("other nodes: the same command with their --id must print the same cluster")
    tell_start(node_id, cluster, target, is_closed=made.is_closed)
    if gaps := gaps_in(made.losses):
        output.echo(f"incomplete: the import has lost {gaps}; see {report}", is_bad=True)


def _tell_losses(losses: Counter[str], report: str) -> None:
    if losses:
        output.echo(f"left out or changed (each is named in {report}):")
    for what, count in losses.most_common():
        output.echo(f"{count:8} {what}")


def _tell_ways_in(plan: Plan, made: Imported, *, is_address_given: bool) -> None:
    output.echo(f"people:   {plan.people_path}")
    if plan.has_links:
        output.echo("  once the node runs, `raft-chat mail set` and `raft-chat mail links` mail")
        output.echo("  everybody a link; or hand out the links in that file; then delete it")
        output.echo(f"  a link sets a password, once, within {IMPORT_LIFETIME_DAYS} days")
        if any(kind == "jsonl" for kind, _ in plan.sources):
            output.echo("  whoever has a password in the export keeps it, and needs no link")
        if not is_address_given:
            output.echo(f"  the links begin with {plan.address}; --address sets that")
    elif made.without_password:
        output.echo(f"{made.without_password} people have no password yet: import with --people FILE for links,")
        output.echo("  or later use `raft-chat mail links` or `raft-chat user reset NAME`")
    if plan.passwords:
        output.echo(f"first passwords: hand them out from {plan.passwords}, then delete that file")
    if not made.admins:
        output.echo("nobody is an administrator yet: the node will print a setup link")
        if not plan.people and not plan.passwords:
            output.echo("  with --people FILE, the administrators of the export stay administrators")
    elif plan.has_links:
        output.echo("administrators have the role admin there: if you are one, open your own link")


def _checked_address(address: str) -> str:
    if not re.fullmatch(r"https?://[^\s/?#@,;]+(/[^\s?#,;]*)?", address):
        raise click.BadParameter("expected a URL such as https://chat.example.org")
    return address


def _pairs(words: tuple[str, ...]) -> list[tuple[str, str]]:
    if words[0] not in FORMATS:
        known = next(filter(None, map(description, words[:2])), "")
        raise click.UsageError(f"name the format first: {', '.join(FORMATS)}. {known}".removesuffix(". "))
    pairs, kind, needs_file = [], "", False
    for word in words:
        if word in FORMATS and not needs_file:
            kind, needs_file = word, True
        else:
            pairs.append((kind, str(GivenPath(exists=True).convert(word, None, None))))
            needs_file = False
    if needs_file:
        raise click.UsageError(f"name a file after {kind}")
    return pairs
