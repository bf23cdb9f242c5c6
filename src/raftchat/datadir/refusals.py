"""Explains operating system errors in a data directory to the operator, with a remedy."""

from __future__ import annotations

import errno
import os

from raftchat import text_files

_REMEDIES = {
    errno.EROFS: "the kernel remounts read-only when a disk fails: see `dmesg`",
    errno.EIO: "the disk cannot read or write there: see `dmesg`, and docs/deploy.md before you replace it",
}


def explain(error: OSError, data_dir: str = "") -> str:
    """`data_dir`: the directory that the current user should own, if any."""
    text = f"{error.filename}: {error.strerror}" if error.filename else str(error)
    if isinstance(error, PermissionError) and error.filename:
        text, _, _ = text_files.explain(str(error.filename), error).partition(";")
        if data_dir:
            me = text_files.user_name(os.geteuid())
            text += f"; `chown -R {me} {data_dir}` gives that user all of the directory"
    elif error.errno in _REMEDIES:
        text += f"; {_REMEDIES[error.errno]}"
    return text
