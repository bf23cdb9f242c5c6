"""The options by which `raft-chat export` reaches a bucket. None is taken from the directory that it reads."""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Any

import click

from raftchat.cli.bucket_options import bucket_access_options
from raftchat.cli.outgoing_options import ProxyUrl
from raftchat.cli.param_types import GivenPath
from raftchat.cli.settings import option
from raftchat.cli.source_directory import installed_directory
from raftchat.config import Config
from raftchat.import_export.exported_files import BucketAccess


def export_bucket_options[F: Callable[..., Any]](function: F) -> F:
    file = GivenPath(dir_okay=False)
    for add in (
        click.option("--no-bucket", is_flag=True, help="List the files that are only in the bucket as missing."),
        option("--outgoing-proxy-login-file", type=file, help="File with user:password for that proxy."),
        option("--outgoing-proxy", type=ProxyUrl(), help="HTTP proxy by which a public bucket is reached."),
        option("--ca-file", type=file, help="PEM file of further authorities to trust for the bucket."),
    ):
        function = add(function)
    return bucket_access_options(function, "Fetch the files that are only in the team's bucket from this URL.")


def bucket_access(directory: str, no_bucket: bool, **given: Any) -> BucketAccess:
    """Return the export's bucket settings. For the installed node's directory, that node's options are the defaults."""
    fields = {name: value for name, value in given.items() if value}
    if (service := installed_directory()) and os.path.realpath(service) == os.path.realpath(directory):
        own = _of_installed([*given, "outgoing_proxy_resolves"])
        if fields.get("files_bucket") not in (None, own.get("files_bucket")):
            own.pop("files_bucket_keys", None)  # The node's keys must not be used for another store.
        fields = own | fields
    return BucketAccess(Config(**fields) if fields.get("files_bucket") else None, no_bucket)


def _of_installed(fields: list[str]) -> dict[str, Any]:
    from raftchat.cli import installed  # Imported late: it loads all options of a node.

    written, names = installed.options(), {field: field.replace("_", "-") for field in fields}
    if not written.get("files-bucket"):
        return {}
    context = click.get_current_context()
    return {
        field: installed.NODE_OPTIONS[name].type.convert(written[name], None, context)
        for field, name in names.items()
        if written.get(name)
    }
