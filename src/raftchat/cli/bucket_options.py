"""The options for keeping files in a bucket."""

from __future__ import annotations

import os
from collections.abc import Callable, Container
from typing import Any

import click

from raftchat.cli.param_types import Age, OptionalPath, Size, expand_home
from raftchat.cli.settings import option
from raftchat.common.units import format_duration, format_size
from raftchat.config import BUCKET_OBJECT_MAX_BYTES, Config

BUCKET, KEYS, CACHE, KEEP = "files-bucket", "files-bucket-keys", "files-cache", "files-keep"
_PURPOSE = "Keep the files of messages in this S3 bucket: https://s3.example.org/bucket/prefix. Each node needs it."
_KEEP_MIN_MS = 3_600_000
"""A post may reuse a file whose last message is being deleted, so the object must outlast the request."""


class _BucketUrl(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    name = "url"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        if value == "":
            return ""
        from raftchat.bucket import address  # Imported late: only a node with a bucket needs that package.

        try:
            return str(address.parse(str(value)))
        except ValueError as error:
            self.fail(str(error), param, ctx)


class _KeysFile(OptionalPath):
    """Refuses, without quoting it, a value that may be the keys themselves. Only an absolute path may be missing."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        if isinstance(value, str):
            path = expand_home(value)
            if not path or os.path.lexists(path) or (os.path.isabs(path) and "=" not in path):
                return super().convert(value, param, ctx)
        self.fail("there is no such file. Give the path of a file with the keys, not the keys themselves", param, ctx)


class _Keep(Age):
    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        if (keep_ms := super().convert(value, param, ctx)) < _KEEP_MIN_MS:
            self.fail(f"must be at least {format_duration(_KEEP_MIN_MS)}", param, ctx)
        return keep_ms


def bucket_access_options[F: Callable[..., Any]](function: F, purpose: str = _PURPOSE) -> F:
    """Add the bucket and its keys. The command receives them under the field names of `Config`."""
    bucket = option(
        f"--{BUCKET}",
        type=_BucketUrl(),
        default="",
        show_default=False,
        help=purpose,
    )
    keys = option(
        f"--{KEYS}",
        type=_KeysFile(dir_okay=False),
        metavar="FILE",
        default="",
        show_default=False,
        help="File with the lines AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=…. Without it, these variables are "
        "taken from the environment.",
    )
    return bucket(keys(function))


def bucket_options[F: Callable[..., Any]](function: F) -> F:
    limits = Config()
    cache = option(
        f"--{CACHE}",
        "files_cache_bytes",
        type=Size(),
        default=format_size(limits.files_cache_bytes).replace(" ", ""),
        help="How much of the bucket's files this node keeps on its disk.",
    )
    keep = option(
        f"--{KEEP}",
        "files_keep_ms",
        type=_Keep(),
        show_default=f"{format_duration(limits.files_keep_ms)}, or as long as this node's backups need",
        help="How long a deleted file stays in the bucket. It must be longer than you keep backups.",
    )
    return bucket_access_options(cache(keep(function)))


def check_bucket(url: str, upload_max_bytes: int, typed: Container[str]) -> None:
    """Raise UsageError for options that have no effect without a bucket, or that a bucket cannot serve.

    `typed`: the options of this command line. Those of a configuration file may be left over from a move out.
    """
    if not url and BUCKET not in typed and (unused := [name for name in (KEYS, CACHE, KEEP) if name in typed]):
        raise click.UsageError(f"--{unused[0]} needs --{BUCKET}")
    if url and upload_max_bytes > BUCKET_OBJECT_MAX_BYTES:
        raise click.UsageError(
            f"a bucket takes files of at most {format_size(BUCKET_OBJECT_MAX_BYTES)}: lower --max-upload"
        )
