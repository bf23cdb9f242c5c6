"""Describes which files a backup or a restored directory needs from the bucket (`backup/bucket_files.py`)."""

from __future__ import annotations

import shlex
import time
from collections.abc import Iterator

from raftchat.backup.bucket_files import Reliance
from raftchat.cli import output
from raftchat.common.units import format_size, rfc3339


def described(relied: Reliance | None) -> Iterator[str]:
    """Yield lines about the files that the copy needs from the bucket; none if it has all its files."""
    if relied is None:
        return
    if relied.files:
        yield f"files only in the bucket {relied.url}: {relied.files} ({format_size(relied.size_bytes)})"
    if relied.unrecorded:
        yield (
            f"files neither here nor known to be in the bucket {relied.url}: {relied.unrecorded}. They may have been "
            "moving in or out; a node with --files-bucket looks for them there"
        )
    if (relied.files or relied.unrecorded) and not expiry(relied):
        yield f"a file that is deleted later stays in the bucket until {_until(relied)}"


def expiry(relied: Reliance | None) -> str:
    """Return a warning if the bucket may no longer have all that the copy needs."""
    if relied is None or not (relied.files or relied.unrecorded) or time.time() * 1000 <= relied.until_ms:
        return ""
    return (
        f"--files-keep has passed on {_until(relied)}: the bucket may lack files of this copy that were deleted later"
    )


def _until(relied: Reliance) -> str:
    return f"{rfc3339(relied.until_ms)[:16].decode().replace('T', ' ')} UTC"


def tell_after_restore(relied: Reliance | None) -> None:
    if relied is None:
        return
    for line in described(relied):
        output.echo(line)
    if warning := expiry(relied):
        output.echo(f"warning: {warning}", is_bad=True)
    if relied.is_in_use or relied.unrecorded:
        output.echo(f"each node needs --files-bucket {shlex.quote(relied.url)} and its keys, which no backup has")
    if relied.is_in_use:
        output.echo("paused: writing to the bucket, so new files stay on the nodes' disks")
        output.echo("  once the original is gone for good, run `raft-chat bucket claim`")
        output.echo("  never do that in a drill: it takes the bucket from the original")
