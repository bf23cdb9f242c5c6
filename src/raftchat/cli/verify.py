"""`raft-chat verify DIRECTORY`: checks a data directory with `backup/verify.py`, and prints the findings."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import asdict

import click

from raftchat.backup.bucket_files import absent_files
from raftchat.backup.failed_entries import state_in
from raftchat.backup.verify import FAILING, Finding, Report
from raftchat.backup.verify import verify as verify_directory
from raftchat.chat.errors import NewerState
from raftchat.chat.files.objects import object_name
from raftchat.chat.state import ChatState
from raftchat.cli import bucket_reliance, file_errors, output
from raftchat.cli.param_types import GivenPath
from raftchat.cli.source_directory import installed_directory
from raftchat.common.units import format_size, rfc3339
from raftchat.console import terminal
from raftchat.console.exits import CANNOT_START, CORRUPT, DONE
from raftchat.datadir import found_damage
from raftchat.datadir.errors import StorageError
from raftchat.node.missing_segments import first_message
from raftchat.table.layers import Run

EPILOG = """
\b
Examples:
  raft-chat verify ./raft-chat-1           a node's directory, running or not
  raft-chat verify /mnt/backup/raft-chat   a backup, or a copy made with cp -a
  raft-chat verify --json ./raft-chat-1

Exit codes: 0 no fault (also for a copy that is intact but ends early), 2 wrong usage, 3 something could not be read or
applied, 4 something is corrupt or lost.
"""


@click.command(epilog=EPILOG, short_help="Check every byte of a data directory.")
@click.argument("directory", required=False, type=GivenPath(file_okay=False))
@click.option("--json", "as_json", is_flag=True, help="Print the result as a JSON object.")
@click.option(
    "--bucket-objects", is_flag=True, help="Only list the objects, below the bucket's prefix, that the directory needs."
)
def verify(directory: str | None, as_json: bool, bucket_objects: bool) -> None:
    """Read every byte of a data directory, and name file, offset and reason of each fault.

    It repairs nothing. A node may be running on it: a record that is just being written is no fault. That node is told
    of the faults, and repairs them from the other members. The default is the installed node's directory.
    """
    output.setup_logging("verify")
    if not (directory := directory or installed_directory()):
        raise click.UsageError("Missing argument 'DIRECTORY'.")
    if bucket_objects:
        if as_json:
            raise click.UsageError("--bucket-objects prints one name on each line: leave out --json")
        with file_errors.exit_on_error(), suppress(BrokenPipeError):  # As after `| head`.
            _list_objects(directory)
        return
    with file_errors.exit_on_error(), output.progress(f"Reading {directory}") as on_progress:
        report = verify_directory(directory, on_progress, oldest_message)
    damaged = [*report.corrupt, *(fault for fault in report.unreadable if fault.remedy == FAILING)]
    if found_damage.report(directory, (fault.path for fault in damaged)):
        output.echo("The running node was told, and repairs what the other members have intact.", err=True)
    click.echo(_json(report) if as_json else _text(report))
    raise SystemExit(_code(report))


def _list_objects(directory: str) -> None:
    if (state := state_in(directory)) is None:
        raise StorageError(f"the state in {directory} cannot be read; `raft-chat verify` without this option tells why")
    for digest in absent_files(state, directory):
        stored = state.files.objects.get(digest)
        click.echo(object_name(digest, "*" if stored is None else stored.generation))


def oldest_message(state: bytes, runs: Sequence[Run]) -> int:
    """The ID of the oldest message. 0 also for a state of a newer version, which the node reports when it starts."""
    try:
        return first_message(ChatState.decode(state, runs))
    except NewerState, ValueError:
        return 0


def _code(report: Report) -> int:
    if report.corrupt:
        return CORRUPT
    return CANNOT_START if report.unreadable else DONE


def _json(report: Report) -> str:
    def findings(found: list[Finding]) -> list[dict[str, object]]:
        return [{name.capitalize(): value for name, value in asdict(finding).items()} for finding in found]

    document = {
        "Directory": report.directory,
        "OK": _code(report) == DONE,
        "Files": report.files,
        "Bytes": report.bytes,
        "Records": report.records,
        "LastIndex": report.last_index,
        "LastTerm": report.last_term,
        "Corrupt": findings(report.corrupt),
        "Unreadable": findings(report.unreadable),
        "Warnings": findings(report.warnings),
        "Notes": findings(report.notes),
    }
    if (relied := report.in_bucket) is not None:
        document["Bucket"] = {
            "URL": relied.url,
            "Files": relied.files,
            "Bytes": relied.size_bytes,
            "Unrecorded": relied.unrecorded,
            "Until": rfc3339(relied.until_ms).decode(),
        }
    return terminal.as_json(document, indent=2)


def _text(report: Report) -> str:
    lines = [f"note: {terminal.as_text(note)}" for note in report.notes]
    lines += [f"note: {terminal.as_text(line)}" for line in bucket_reliance.described(report.in_bucket)]
    warnings = [*report.warnings, *filter(None, [bucket_reliance.expiry(report.in_bucket)])]
    lines += [f"{output.red('warning:')} {terminal.as_text(warning)}" for warning in warnings]
    lines += [f"{output.red('unreadable:')} {terminal.as_text(finding)}" for finding in report.unreadable]
    lines += [f"{output.red('corrupt:')} {terminal.as_text(finding)}" for finding in report.corrupt]
    faults = len(report.corrupt) + len(report.unreadable)
    if faults:
        verdict = output.red(f"{faults} fault{'s' * (faults > 1)}")
    elif report.warnings:
        verdict = output.red("no fault, but something is missing: see the warnings")
    elif report.in_bucket is not None and (report.in_bucket.files or report.in_bucket.unrecorded):
        verdict = "no fault here; the bucket was not asked"
    else:
        verdict = "all is well"
    end = f"up to entry {report.last_index} of term {report.last_term}"
    read = f"{report.files} files, {format_size(report.bytes)}, {report.records} records, {end}"
    return "\n".join([*lines, f"{terminal.as_text(report.directory)}: {read}: {verdict}"])
