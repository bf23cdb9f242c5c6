"""`raft-chat export FILE`: writes a team's history as JSON Lines, or chosen conversations as web pages."""

from __future__ import annotations

import os
from collections import Counter
from contextlib import nullcontext
from typing import Any

import click

from raftchat.cli import file_errors, output
from raftchat.cli.export_bucket import bucket_access, export_bucket_options
from raftchat.cli.export_pages import page_options, wanted_pages
from raftchat.cli.node_options import source_id_option
from raftchat.cli.param_types import GivenPath, Number
from raftchat.cli.settings import option
from raftchat.cli.source_directory import SOURCE_DEFAULT, source_directory
from raftchat.console.exits import CORRUPT
from raftchat.datadir import identity
from raftchat.import_export import exporting, personal, readable

EPILOG = """
\b
Examples:
  raft-chat export team.jsonl --data-dir /var/lib/raft-chat
  raft-chat export zoe.jsonl --as zoe         what zoe may read
  raft-chat export zoe.zip --own-data zoe     what zoe wrote and uploaded
  raft-chat import jsonl team.jsonl --data-dir ./new
  raft-chat export outage --room ops --from "2030-03-31 18:00" --to 2030-04-01
  raft-chat export case.zip --person zoe --from 2030-01 --to 2030-03

With --room, --person, --from, --to or --html, FILE is a new folder or a ZIP file with web pages for people to read.
Open its index.html. They cannot be imported. --person gives that person's direct rooms, and each message that they
wrote in another room with its whole thread. Only messages from the period are shown.

A whole export holds private rooms, direct messages and password hashes: keep it like a backup. It never holds logins,
tokens, invites, hooks, read marks, the audit log, the trash, deleted messages or earlier texts of edited ones.

If files are only in a bucket, name it and its keys. The installed node's directory is read with that node's options.

Exit codes: 0 done, 2 wrong usage, 3 cannot read or write, 4 corrupt data, missing files, or an entry that cannot be
applied and was left out.
"""


@click.command(epilog=EPILOG, short_help="Write the chat as JSON Lines, or as pages to read.")
@click.argument("destination", metavar="FILE", type=GivenPath())
@source_id_option
@option(
    "--data-dir",
    type=GivenPath(file_okay=False),
    help=f"The directory of a node, or a backup.  {SOURCE_DEFAULT}",
)
@click.option("--as", "account", metavar="NAME", help="Only the rooms that this account may read.")
@click.option("--public", is_flag=True, help="Only the public rooms.")
@click.option("--own-data", metavar="NAME", help="The ZIP file that this account could download itself.")
@click.option("--after", type=Number(0), default=0, metavar="ID", help="Only the messages with a higher ID.")
@click.option(
    "--epoch",
    type=Number(1),
    metavar="N",
    help="Refuse a directory of another epoch. If the node has started afresh, DIRECTORY.old is read instead.",
)
@page_options
@export_bucket_options
def export(
    destination: str,
    node_id: int,
    data_dir: str | None,
    account: str | None,
    public: bool,
    own_data: str | None,
    after: int,
    epoch: int | None,
    **more: Any,
) -> None:
    """Write people, rooms and messages to FILE, and their files to a folder beside it. The node may be running."""
    output.setup_logging("export")
    seen_by = "" if public else account
    pages, of_bucket = wanted_pages(destination, seen_by, **more)
    if pages is not None:
        destination = destination.rstrip("/") or destination
    elif os.path.isdir(destination):
        raise click.UsageError(f"{destination} is a directory; name a new file, such as team.jsonl")
    if pages is not None and (own_data is not None or after):
        raise click.UsageError(
            "--own-data and --after cannot be combined with --room, --person, --from, --to or --html"
        )
    source = source_directory(_of_epoch(data_dir, epoch) if epoch else data_dir, node_id)
    bucket = bucket_access(data_dir or source, **of_bucket)
    if pages is not None:
        with file_errors.exit_on_error(), output.progress(f"Exporting {source}") as on_progress:
            counts, missing, left_out, losses = readable.export_pages(source, destination, pages, on_progress, bucket)
    elif own_data is not None:
        if account or public or after or not destination.lower().endswith(".zip"):
            raise click.UsageError("--own-data needs a name like zoe.zip, and takes no --as, --public or --after")
        progress = output.progress(f"Exporting {source}") if bucket.config else nullcontext(lambda done, total: None)
        with file_errors.exit_on_error(), progress as on_progress:
            counts, missing, left_out, losses = personal.export_own_data(
                source, destination, own_data, on_progress, bucket
            )
    elif destination == "-" or destination.lower().endswith((".zip", ".gz")):
        raise click.UsageError(
            "an export is a plain file with a folder beside it; name it like team.jsonl, or give --html for web pages"
        )
    else:
        with file_errors.exit_on_error(), output.progress(f"Exporting {source}") as on_progress:
            counts, missing, left_out, losses = exporting.export(
                source, destination, on_progress, seen_by=seen_by, after=after, bucket=bucket
            )
    if pages is not None:
        output.echo(f"{destination}: {counts.rooms} rooms, {counts.messages} messages, {counts.files} files")
        index = (
            "Unpack it, and open index.html"
            if destination.lower().endswith(".zip")
            else f"Open {destination}/index.html"
        )
        output.echo(f"{index}. Times are in {pages.zone}." if counts.rooms else "No messages match.")
    else:
        has_folder = counts.files and own_data is None
        output.echo(f"{destination}: {counts}" + (f" in {exporting.files_folder(destination)}" if has_folder else ""))
    for what, count in Counter(loss.what for loss in losses).items():
        output.echo(f"{count:8} {what}")
    where = "on this node and in the bucket" if bucket.config and not bucket.is_waived else "on this node"
    for what in missing:
        output.echo(f"missing or damaged {where}: {what}", is_bad=True)
    for entry in left_out:
        output.echo(f"left out: {entry}, which cannot be applied", is_bad=True)
    if missing or left_out:
        raise SystemExit(CORRUPT)


def _of_epoch(data_dir: str | None, epoch: int) -> str:
    """Return `data_dir` or `data_dir.old`, whichever has the data of this epoch. Raises UsageError."""
    if data_dir is None:
        raise click.UsageError("--epoch needs --data-dir")
    with file_errors.exit_on_error():
        for path in (data_dir, f"{data_dir.rstrip('/')}.old"):
            if (found := identity.load(path)) is not None and found.epoch == epoch:
                return path
    raise click.UsageError(f"{data_dir} has no data of epoch {epoch}; if the data was moved, pass its new --data-dir")
