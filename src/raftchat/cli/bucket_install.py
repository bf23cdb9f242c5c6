"""What `raft-chat service install` does for a bucket: it tests the keys, and then copies them for the service."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import click

from raftchat.cli import output, systemd
from raftchat.cli.bucket_options import BUCKET, KEYS, check_bucket
from raftchat.cli.installed import NODE_OPTIONS
from raftchat.config import Config
from raftchat.ipc.bucket_requests import REMEDIES

_TIMEOUT_MS = 5000
_TRANSIENT_FAULTS = ("no_host", "unreachable", "clock", "slow", "full", "wrong_bytes", "failing")
"""These faults do not stop an installation: they may pass, and a node starts without its bucket."""


def prepare(
    options: Mapping[str, Any], named: dict[str, Any], stored: Mapping[str, Any], *, joins: bool, dry_run: bool
) -> dict[Path, bytes]:
    """Check the bucket's options. Return the keys file to install, if any, and point `named` to it.

    `options` merges the configuration file's (`stored`) and the command line's (`named`). Raises ClickException.
    """
    url = _value(options, BUCKET)
    check_bucket(
        url,
        _value(options, "max-upload"),
        () if joins else [name for name in named if name == BUCKET or named[name] != ""],
    )
    is_new = bool(url) and url != _value(stored, BUCKET)
    keys = b""
    if named.get(KEYS):
        keys = _keys_from_file(named[KEYS])
    elif BUCKET in named and url and KEYS not in named and not options.get(KEYS):
        keys = _keys_from_environment()
        if not keys and is_new:
            raise click.UsageError(
                f"--{BUCKET} needs --{KEYS}, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment, "
                "which sudo does not pass on"
            )
    # With an empty --files-bucket-keys, the unit's own environment has the keys.
    if url and not dry_run and (keys or (is_new and options.get(KEYS))):
        _test_access(options, keys, may_refuse=True)
    if not keys:
        return {}
    named[KEYS] = str(systemd.BUCKET_KEYS)
    return {systemd.BUCKET_KEYS: keys}


def after_join(options: dict[str, Any], keys: bytes | None) -> dict[Path, bytes]:
    """Return the keys file to install if the joined cluster uses a bucket, and point `options` to it.

    Wrong keys only cause a warning, because the join token is already used up.
    """
    if not options.get(BUCKET) or not (keys := keys or (b"" if KEYS in options else _keys_from_environment())):
        return {}
    options[KEYS] = str(systemd.BUCKET_KEYS)
    # The CA certificate and the proxy login that came with the join are not written to their files yet.
    if not (options.get("ca-file") or options.get("outgoing-proxy-login-file")):
        _test_access(options, keys, may_refuse=False)
    return {systemd.BUCKET_KEYS: keys}


def _value(options: Mapping[str, Any], name: str) -> Any:
    option = NODE_OPTIONS[name]
    return option.type_cast_value(click.get_current_context(), options.get(name, option.default))


def _keys_from_file(path: str) -> bytes:
    from raftchat.bucket import faults, keys  # Imported late: only a command with a bucket needs that package.

    try:
        keys.parse(text := keys.read(path), path)
    except faults.BucketFailed as error:
        raise click.UsageError(f"--{KEYS}: {error}") from None
    return text.encode()


def _keys_from_environment() -> bytes:
    """Return the environment's keys as the content of a keys file. Empty if it has no valid ones."""
    from raftchat.bucket import faults, keys

    try:
        keys.load("")
    except faults.BucketFailed:
        return b""
    output.echo("Taking the bucket's keys from the environment.")
    names = keys.KEY_ID, keys.SECRET, keys.TOKEN, keys.REGION
    return "".join(f"{name}={value}\n" for name in names if (value := os.environ.get(name, "").strip())).encode()


def _test_access(options: Mapping[str, Any], new_keys: bytes, *, may_refuse: bool) -> None:
    """Test the URL and the keys with the requests that the node will make. Raises ClickException."""
    from raftchat.bucket.faults import BucketFailed
    from raftchat.bucket.objects import BucketObjects

    # The file that was named may be a pipe, which cannot be read again.
    with tempfile.NamedTemporaryFile(buffering=0) as copy:
        copy.write(new_keys)
        config = Config(
            files_bucket=_value(options, BUCKET),
            files_bucket_keys=copy.name if new_keys else options[KEYS],
            bucket_timeout_ms=_TIMEOUT_MS,
            ca_file=options.get("ca-file", ""),
            outgoing_proxy=options.get("outgoing-proxy", ""),
            outgoing_proxy_login_file=options.get("outgoing-proxy-login-file", ""),
            outgoing_proxy_resolves=bool(options.get("outgoing-proxy-resolves")),
        )
        try:
            BucketObjects(config).check_rights()
        except BucketFailed as failure:
            remedy = "Correct the keys." if failure.fault == "no_keys" else REMEDIES[failure.fault]
            if may_refuse and failure.fault not in _TRANSIENT_FAULTS:
                raise click.ClickException(f"Nothing was changed: {failure}.\n{remedy}") from None
            output.say(f"Warning: the bucket cannot be used now: {failure}. {remedy}", err=True)
