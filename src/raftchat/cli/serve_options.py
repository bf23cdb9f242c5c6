"""Groups of options of `raft-chat serve`: limits, storage and retention, backups, and peer authentication."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import click
from click.core import ParameterSource

from raftchat.cli.param_types import Age, GivenPath, Number, PositiveSize, Rate, Size
from raftchat.cli.settings import option
from raftchat.common.units import format_duration, format_size
from raftchat.config import EMPTY_ROOM_AGE_DEFAULT_MS, FLAGS, MIB, Config
from raftchat.peers.security import PeerFiles

STORE_EPILOG = """
\b
Keep messages for 30 days, at most 10 GiB, and emptied rooms for a day:
  raft-chat --id 1 … --max-age 30d --max-bytes 10GiB --empty-room-age 1d

PUT /retention changes these limits while the cluster runs.
"""


def limit_options[F: Callable[..., Any]](function: F) -> F:
    """Add the options of `config.FLAGS`. The command receives them under the field names of `Config`."""
    limits = Config()
    for name, field, text in reversed(FLAGS):
        default = getattr(limits, field)
        kind = Rate(0) if isinstance(default, float) else Number(0)
        function = option(name, field, type=kind, default=default, show_default=bool(default), help=text)(function)
    return function


def store_options[F: Callable[..., Any]](function: F) -> F:
    """Add the storage options. The command receives them under the field names of `Config`."""
    limits = Config()
    of_policy = "A changed value changes the cluster's policy, unless it would remove messages at once."
    for add in reversed(
        [
            option("--max-age", "initial_max_age_ms", type=Age(), help=f"Remove older messages. {of_policy}"),
            option(
                "--max-messages",
                "initial_max_messages",
                type=Number(1),
                help=f"Remove the oldest messages beyond this number, across all rooms. {of_policy}",
            ),
            option(
                "--max-bytes",
                "initial_max_bytes",
                type=PositiveSize(),
                help=f"Remove the oldest messages beyond this total size. {of_policy}",
            ),
            option(
                "--max-rooms",
                "initial_max_rooms",
                type=Number(1),
                help=f"Beyond this number of rooms, remove those longest without a post. {of_policy}",
            ),
            option(
                "--empty-room-age",
                "initial_empty_room_age_ms",
                type=Age(),
                help="Remove a room this long after retention emptied it.  "
                f"[default: {format_duration(EMPTY_ROOM_AGE_DEFAULT_MS)}] {of_policy}",
            ),
            option(
                "--max-upload",
                "upload_max_bytes",
                type=PositiveSize(),
                default=format_size(limits.upload_max_bytes),
                help="The largest file that this node accepts. A proxy in front must allow bodies of this size.",
            ),
            option(
                "--delete-grace",
                "delete_grace_ms",
                type=Age(),
                default=format_duration(limits.delete_grace_ms),
                help=(
                    "Removed and replaced files stay on disk this long, so that a copy of the data directory that is"
                    " under way stays complete. Make it longer than copying takes.\n\n"
                    "Segments younger than this are not compacted, so a member that was away for less time catches up"
                    " from the log, without a snapshot. Plan disk space for the posts of three times this period. On a"
                    " nearly full disk, files are deleted without waiting. Removed text leaves the disk within 24"
                    " times this period."
                ),
            ),
            option(
                "--segment-size",
                "segment_size_bytes",
                type=Size(),
                default=f"{limits.segment_size_bytes // MIB}MiB",
                help="Size of one log file. Disk space is reserved and freed in whole files. Once the first file is "
                "full, a node reserves three more as ballast, for a full disk.",
            ),
        ]
    ):
        function = add(function)
    return function


def backup_options[F: Callable[..., Any]](function: F) -> F:
    """Add the options for backups. The command receives them under the field names of `Config`."""
    limits = Config()
    for add in reversed(
        [
            option(
                "--backup-dir",
                type=GivenPath(file_okay=False),
                help="Make and verify a backup in this folder once a day, as `raft-chat backup --keep` does. Give each "
                "node a folder of its own. The installed service has a timer for that, and does not need this option.",
            ),
            option("--backup-keep", type=Number(1), default=limits.backup_keep, help="Backups kept in --backup-dir."),
            option(
                "--backup-overdue",
                "backup_overdue_ms",
                type=Age(),
                default=format_duration(limits.backup_overdue_ms),
                help="Tell the administrators when the cluster's newest backup is older than this. 0: never. Use the "
                "same value on all nodes.",
            ),
        ]
    ):
        function = add(function)
    return function


def backup_dir_of(given: str | None, data_dir: str) -> str:
    """The absolute path, or an empty string. Raises UsageError."""
    if given and Path(given).resolve().is_relative_to(Path(data_dir).resolve()):
        raise click.UsageError(f"--backup-dir {given} is inside the data directory: choose a folder outside it")
    return os.path.abspath(given) if given else ""


def require_backups_for_command(ctx: click.Context) -> None:
    """Raise UsageError if nothing would run --after-backup. `raft-chat backup` can read a file or a variable too."""
    is_typed = ctx.get_parameter_source("after_backup") is ParameterSource.COMMANDLINE
    if is_typed and ctx.params["after_backup"] and not ctx.params["backup_dir"]:
        raise click.UsageError("--after-backup needs --backup-dir: without it, this node makes no backups")


PEER_EPILOG = """
\b
Nodes on several machines authenticate each other with a shared key:
  raft-chat key new cluster.key            once; then copy it to every node
  raft-chat --id 1 --cluster-key-file cluster.key --cluster \\
    http://10.0.0.1:12379,http://10.0.0.2:12379,http://10.0.0.3:12379

\b
Or they use TLS, with certificates from the cluster's own authority:
  raft-chat --id 1 --peer-cert node-1.pem --peer-key node-1.key \\
    --peer-ca cluster-ca.pem --cluster \\
    https://10.0.0.1:12379,https://10.0.0.2:12379,https://10.0.0.3:12379
"""


def peer_options[F: Callable[..., Any]](function: F) -> F:
    """Add the options for peer authentication. `peer_files_of` takes their values."""
    for name, text in reversed(
        {
            "--cluster-key-file": (
                "File with the key that all nodes share, learners included (`raft-chat key new`). It must belong to the"
                " node's user and have mode 600. Without a key or certificates, all nodes must be run by one user of"
                " one machine. To introduce a key, stop all nodes."
            ),
            "--peer-cert": (
                "PEM file with this node's certificate for its peers (TLS 1.3). It must name the host of the node's"
                " https:// URL, and allow server and client use.\n\n"
                "SIGHUP reloads the certificate, also one with another key type. If the new one is expired, incomplete"
                " or does not match its key, the old one stays and the log says why."
            ),
            "--peer-key": "PEM file with the key of --peer-cert. It must have no pass phrase, nor be world-readable.",
            "--peer-ca": (
                "PEM file of the authority that signs the peers' certificates, and no others. Adding an authority takes"
                " effect after SIGHUP, removing one after a restart."
            ),
        }.items()
    ):
        function = option(name, type=GivenPath(dir_okay=False), help=text)(function)
    return function


def peer_files_of(
    cluster: list[str], cluster_key_file: str | None, cert: str | None, key: str | None, ca: str | None
) -> PeerFiles:
    """Check the options against the peer URLs (UsageError), and make their paths absolute for child processes."""
    certificates = {"--peer-cert": cert, "--peer-key": key, "--peer-ca": ca}
    missing = [flag for flag, path in certificates.items() if not path]
    encrypted = any(url.startswith("https:") for url in cluster)
    if encrypted and missing:
        raise click.UsageError(
            f"https:// peer URLs need certificates that the nodes show each other: {' and '.join(missing)} "
            f"{'is' if len(missing) == 1 else 'are'} missing"
        )
    if not encrypted and len(missing) < len(certificates):
        raise click.UsageError("--peer-cert, --peer-key and --peer-ca are for https:// peer URLs in --cluster")
    paths = [os.path.abspath(path) if path else "" for path in (cluster_key_file, cert, key, ca)]
    return PeerFiles(cluster_key=paths[0], cert=paths[1], key=paths[2], ca=paths[3])
