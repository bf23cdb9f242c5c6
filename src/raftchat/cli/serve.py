"""`raft-chat serve`, the default subcommand: runs a node.

It checks the options before it changes anything. Then it locks the directory, binds the ports and runs the supervisor.
"""

from __future__ import annotations

import contextlib
import logging
import os
import signal
import socket
import sys
import time
from collections.abc import Iterator
from datetime import timedelta
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, TextIO

import click
from click.core import ParameterSource

from raftchat.cli import OWN_PROCESS, admin_sockets, local_nodes, recorded_options
from raftchat.cli.after_backup_options import after_backup_options
from raftchat.cli.bucket_options import bucket_options, check_bucket
from raftchat.cli.changed_limits import with_changed_limits
from raftchat.cli.copied_directory import require_original
from raftchat.cli.domain_options import check_ports, domain_options, with_domain
from raftchat.cli.help import NodeCommand
from raftchat.cli.join_options import (
    join_options,
    options_of_newcomer,
    own_key,
    refuse_with_token,
    shared_options,
    token_of,
)
from raftchat.cli.node_options import DEFAULT_CLUSTER, DEFAULT_PORT, data_dir_of, require_no_gaps
from raftchat.cli.node_ports import Addresses, bind_http, bind_peer
from raftchat.cli.outgoing_options import check_outgoing, outgoing_options
from raftchat.cli.param_types import Age, Duration, GivenPath, Hosts, Networks, Number, PeerUrls, PublicUrls
from raftchat.cli.serve_options import (
    PEER_EPILOG,
    STORE_EPILOG,
    backup_dir_of,
    backup_options,
    limit_options,
    peer_files_of,
    peer_options,
    require_backups_for_command,
    store_options,
)
from raftchat.cli.settings import config_option, option, typed_values, warn_of_unknown
from raftchat.cli.sign_on_options import check_sign_on, settings_of, sign_on_options
from raftchat.common import permissions
from raftchat.common.units import format_size
from raftchat.config import AUTH_MODES, REQUEST_ELECTIONS_MIN, SEGMENT_HEADER_BYTES, SEGMENT_SIZE_END_BYTES, Config
from raftchat.console import logs
from raftchat.console.exits import CANNOT_START, DONE, NodeFailed
from raftchat.datadir import identity, joined, last_offsite, ownership, run_mark
from raftchat.datadir.files import make_directory_durably
from raftchat.datadir.lock import DirectoryLock, still_locks
from raftchat.ipc.transfer_progress import OnProgress
from raftchat.net import dns_command
from raftchat.net.certificates import BadCertificate, server_context
from raftchat.peers import callers
from raftchat.peers.listen import shown
from raftchat.peers.security import PeerFiles, PeerSecurity
from raftchat.supervisor.forks import Forks
from raftchat.supervisor.service_manager import waiting_to_join
from raftchat.supervisor.supervisor import SHARED_MODULES, NodeSettings, run_node

if TYPE_CHECKING:
    from raftchat.datadir.cluster_view import ClusterView

log = logging.getLogger(__name__)

DEFAULTS = Config()
_ONLY_CHECKS = "raftchat.check"
"""The key of --check in a context's `meta`. It is no setting, so it is not among the command's values."""
BAR_WIDTH = 20
SEGMENT_SIZE_MIN_BYTES = DEFAULTS.record_size_max_bytes + SEGMENT_HEADER_BYTES

EPILOG = """
\b
One node:
  raft-chat --id 1 --cluster http://127.0.0.1:12379 --port 12380

\b
Three nodes, each in a terminal of its own:
  raft-chat --id 1 --port 12380 --cluster \\
    http://127.0.0.1:12379,http://127.0.0.1:22379,http://127.0.0.1:32379
  raft-chat --id 2 --port 22380 --cluster (the same)
  raft-chat --id 3 --port 32380 --cluster (the same)

\b
Then:
  curl -L http://127.0.0.1:12380/rooms/general \\
    -d '{"Message": "hello", "User": "username"}'
  curl -L http://127.0.0.1:12380/rooms/general
"""
EPILOG += STORE_EPILOG + PEER_EPILOG
EPILOG += """
Every option can also be given as RAFTCHAT_<NAME> in the environment (RAFTCHAT_ELECTION_TIMEOUT=2s) or in the file of
--config. The command line overrides the environment, which overrides the file.

Per-address limits apply to each worker: four workers accept up to four times as much. All IPv6 addresses of a /64 count
as one address.

Exit codes: 0 clean shutdown, 1 failed while running (a failed fsync), 2 wrong usage, 3 cannot start (port or directory
taken, another node's directory, a newer format, a permission), 4 corrupt data, with file and offset.
"""


@click.command(cls=NodeCommand, epilog=EPILOG)
@config_option
@option("--id", "node_id", type=Number(1), default=1, help="This node's id: its position in --cluster, from 1.")
@option(
    "--cluster",
    type=PeerUrls(),
    default=DEFAULT_CLUSTER,
    help="Peer URLs of all members, in order of id. This node listens for peers on its own URL, or behind NAT on"
    " all addresses. Leave the positions of removed ids empty: URL1,URL2,,URL4."
    " Once a node has a data directory, only its own position matters.",
)
@option(
    "--join",
    is_flag=True,
    help="Never create a cluster: wait until the other nodes in --cluster have added this node. Without this flag, a "
    "node also joins their cluster if it already exists.",
)
@join_options
@option(
    "--port", type=Number(0, 65535), default=DEFAULT_PORT, help="Port of the HTTP API and web client; 0: any free port."
)
@option(
    "--host",
    "hosts",
    type=Hosts(),
    default="127.0.0.1",
    help="Addresses of the HTTP API, separated by commas; :: for all, 0.0.0.0 for all of IPv4.",
)
@domain_options
@option(
    "--tls-cert",
    type=GivenPath(dir_okay=False),
    help="PEM file with a certificate chain. The HTTP API then uses HTTPS, with TLS 1.2 or later. SIGHUP reloads the "
    "file. Strict-Transport-Security is not sent, because it would apply to every port of the host name for "
    "months.",
)
@option("--tls-key", type=GivenPath(dir_okay=False), help="PEM file with the key of --tls-cert.")
@option(
    "--public-urls",
    type=PublicUrls(),
    default=(),
    show_default=False,
    help="URLs of all nodes' HTTP APIs, as browsers reach them. The web client switches to them when its node fails. "
    "Requests to a host listed with https:// count as HTTPS, even if a proxy terminates TLS. The health check "
    "probes these URLs.",
)
@option(
    "--trusted-proxies",
    type=Networks(),
    default=(),
    show_default=False,
    help="Addresses or networks from which your proxies connect, such as 127.0.0.1 or 10.0.0.8/30. Limits, the audit "
    "trail and the log then use the last address in X-Forwarded-For that is not one of these. Each listed proxy must "
    "set that header or append to it, or its clients can claim any address.",
)
@option(
    "--allow-origins",
    type=PublicUrls(),
    default=(),
    show_default=False,
    help="Other origins (https://host) whose pages may use the API.",
)
@option("--data-dir", type=GivenPath(file_okay=False), help="The node's data directory.  [default: ./raft-chat-<id>]")
@option(
    "--auth",
    type=click.Choice(AUTH_MODES, case_sensitive=False),
    default=DEFAULTS.auth,
    show_default=False,
    help="required: close the team, and keep it closed. optional: begin a new cluster as an open team, in which guests "
    "read and post under names that no account has. open: likewise, but under any name and from any web page.  "
    "[default: only this machine gets in, until the setup closes the team]",
)
@option(
    "--local-setup",
    is_flag=True,
    help="Like --local-admin, but only until there is an administrator. The visitors of a tunnel that root or the "
    "node's user runs can then administer too.",
)
@option(
    "--local-admin",
    is_flag=True,
    help="Let root and the node's user also administer over HTTP at a loopback address without a token, for example "
    "with curl. Commands on this machine do not need it. The log warns while it is on.",
)
@sign_on_options
@outgoing_options
@option("--workers", type=Number(1, 64), default=1, help="Processes that serve HTTP.")
@limit_options
@option(
    "--election-timeout",
    type=Duration(),
    default=f"{DEFAULTS.election_timeout_ms}ms",
    help="How long the leader may be silent before a new one is elected.",
)
@option(
    "--heartbeat-interval",
    type=Duration(),
    default=f"{DEFAULTS.heartbeat_interval_ms}ms",
    help="Time between the leader's heartbeats.",
)
@option(
    "--request-timeout",
    type=Duration(),
    help="Posts and reads that take longer get 503. At least four election timeouts.  [default: 10s, or six election "
    "timeouts if that is longer]",
)
@option(
    "--leader-wait",
    "leader_wait_ms",
    type=Age(),
    default="0",
    help="Without a leader for this long after the start, let `systemctl start` return. 0: it returns only when the "
    "node is ready. A newly installed service has 15s.",
)
@store_options
@bucket_options
@backup_options
@after_backup_options
@peer_options
@option(
    "--log-format",
    type=click.Choice(logs.FORMATS, case_sensitive=False),
    help=(
        "Format of the log, which goes to stderr. A node that is ready prints one line with its URL to stdout. "
        " [default: text on a terminal, else json]"
    ),
)
@option(
    "--log-level",
    type=click.Choice(logs.LEVELS, case_sensitive=False),
    default="info",
    help="Lowest level that is logged.",
)
@click.option(
    "--check",
    is_flag=True,
    expose_value=False,
    callback=lambda ctx, param, value: ctx.meta.update({_ONLY_CHECKS: value}),
    help="Only check the options, their files and ports, and print the version. The node may be running.",
)
@click.pass_context
def serve(
    ctx: click.Context, /, join_token: str | None, join_token_file: str | None, peer_url: str | None, **options: Any
) -> None:
    """Run a node. This is the default command."""
    token, peer_url = token_of(join_token, join_token_file, peer_url)
    if token is not None:
        refuse_with_token(list(typed_values(ctx)))
        # The id is not known yet.
        options["data_dir"] = options["data_dir"] or f"raft-chat-{token.digest[:8]}"
    require_backups_for_command(ctx)
    data_dir = options["data_dir"] = os.path.abspath(data_dir_of(options["data_dir"], options["node_id"]))
    if not ctx.meta[_ONLY_CHECKS]:
        _refuse_root_in_service_directory(data_dir)
    options["log_format"] = logs.choose_format(options["log_format"], sys.stderr)
    # A node may wait long to join, and the package may be upgraded meanwhile. Its token is not for the children either.
    joins = token is not None or (options["join"] and not os.path.exists(data_dir))
    with Forks() as forks:
        if ctx.obj is OWN_PROCESS and not joins and not ctx.meta[_ONLY_CHECKS]:
            forks.make(1 + options["workers"], SHARED_MODULES)
        if ctx.meta[_ONLY_CHECKS]:
            with _failures_logged(0), ownership.as_node_failure(data_dir):
                if (state := joined.load(Path(data_dir))) is not None and state.options:
                    options |= options_of_newcomer(ctx, Path(data_dir), None, peer_url)
        elif token is not None or os.path.exists(os.path.join(data_dir, joined.FILE_NAME)):
            logs.setup("node", log_format=options["log_format"], level=options["log_level"])
            with _failures_logged(0), _lock_directory(data_dir), ownership.as_node_failure(data_dir):
                # Before the token is used: a member that cannot start would have to be removed again.
                for sock in bind_http(options["hosts"], options["port"]):
                    sock.close()
                options |= options_of_newcomer(ctx, Path(data_dir), token, peer_url)
        # A used token must not be wasted on an option that has no effect.
        check_bucket(options["files_bucket"], options["upload_max_bytes"], () if token else _of_command_line(ctx))
        options["auth_is_given"] = "auth" in typed_values(ctx)
        shared, checked = shared_options(ctx), _check_options(**with_domain(options, typed_values(ctx)))
        with _failures_logged(checked.own.node_id):
            if ctx.meta[_ONLY_CHECKS]:
                _check_start(checked)
            else:
                _run(checked, forks, shared)


def _refuse_root_in_service_directory(data_dir: str) -> None:
    """A node of root's would leave files there that the service cannot read."""
    path, user = os.path.join(data_dir, identity.FILE_NAME), permissions.SERVICE_USER
    if os.geteuid() == 0 and os.path.exists(path) and permissions.user_name(os.stat(path).st_uid) == user:
        raise click.UsageError(
            f"{data_dir} belongs to the user {user}. Start the node with `systemctl start raft-chat`, or with "
            f"`sudo -u {user}`"
        )


def _of_command_line(ctx: click.Context) -> list[str]:
    typed = (
        each for each in ctx.command.params if ctx.get_parameter_source(str(each.name)) is ParameterSource.COMMANDLINE
    )
    return [each.opts[0].removeprefix("--") for each in typed]


class _CheckedOptions(NamedTuple):
    """The options of `serve`, once they and the files that they name have been checked."""

    own: Addresses
    join: bool
    data_dir: str
    workers: int
    config: Config
    tls: tuple[str, str] | None
    peer_files: PeerFiles
    security: PeerSecurity
    log_format: str
    log_level: str


def _check_options(
    node_id: int,
    cluster: list[str],
    join: bool,
    port: int,
    hosts: list[str],
    tls_cert: str | None,
    tls_key: str | None,
    data_dir: str,
    backup_dir: str | None,
    workers: int,
    cluster_key_file: str | None,
    peer_cert: str | None,
    peer_key: str | None,
    peer_ca: str | None,
    log_format: str,
    log_level: str,
    **limits: Any,
) -> _CheckedOptions:
    """Set up logging, and check the options and their files. Raises UsageError, or logs the failure and exits."""
    check_id(node_id, cluster)
    config = _config(backup_dir=backup_dir_of(backup_dir, data_dir), **settings_of(limits))
    logs.set_node_id(node_id)
    logs.setup("node", log_format=log_format, level=log_level)
    warn_of_unknown(serve, os.environ)
    own, tls = Addresses(node_id, cluster, hosts, port), _tls_files(tls_cert, tls_key)
    peer_files = peer_files_of(cluster, cluster_key_file, peer_cert, peer_key, peer_ca)
    with _failures_logged(node_id):
        security = peer_files.load()
        check_sign_on(config)
        check_outgoing(config)
        if config.acme_dns_command and (fault := dns_command.fault(config)):
            log.warning("This node cannot run --acme-dns-command: %s", fault)  # The chat works for weeks without it.
        if tls is not None:
            server_context(*tls)
    return _CheckedOptions(own, join, data_dir, workers, config, tls, peer_files, security, log_format, log_level)


def check_combination(values: dict[str, Any]) -> None:
    """Raise UsageError for options that do not go together. `values`: as in a TOML file, by their parameters' names."""
    ctx = serve.make_context("serve", [], default_map=values)
    given = settings_of(with_domain(ctx.params, typed_values(ctx)))
    _tls_files(given["tls_cert"], given["tls_key"])
    peer_files_of(given["cluster"], None, given["peer_cert"], given["peer_key"], given["peer_ca"])
    timing = given["election_timeout"], given["heartbeat_interval"], given["request_timeout"]
    _config(*timing, **{name: given[name] for name in ("segment_size_bytes", "files_keep_ms")})


def _check_start(options: _CheckedOptions) -> None:
    """Carry out --check: print the version if the node could start. Raises NodeFailed."""
    from raftchat.cli import start_check  # Imported late: it would delay every start.

    domain, authenticates = options.config.domain, options.security.authenticates
    if options.config.files_bucket:
        start_check.warn_of_bucket_keys(options.config.files_bucket_keys)
    require_original(options.data_dir)
    _require_no_older_node(options)
    with_changed_limits(options.config, click.get_current_context(), options.data_dir)
    start_check.check(options.data_dir, options.own, domain, authenticates=authenticates, joins=options.join)


def _require_no_older_node(options: _CheckedOptions) -> None:
    from raftchat.cli import older_cluster  # Imported late: it would delay every start.

    older_cluster.require_no_older_node(options.data_dir, options.security)


def _run(options: _CheckedOptions, forks: Forks, shared: dict[str, dict[str, Any]]) -> None:
    """Lock the directory, bind the ports, run the node, and exit with its exit code. Raises NodeFailed."""
    own, data_dir, config = options.own, options.data_dir, options.config
    peer_files, security = options.peer_files, options.security
    # Version 0.6.0 and later leave this mark, so a usual start waits for no member.
    if os.path.exists(Path(data_dir, identity.FILE_NAME)) and not os.path.exists(Path(data_dir, run_mark.FILE_NAME)):
        _require_no_older_node(options)
    with _lock_directory(data_dir) as lock:
        check_ports(config)
        config = with_changed_limits(config, click.get_current_context(), data_dir)
        if not security.authenticates:
            with ownership.as_node_failure(data_dir):
                peer_files = PeerFiles(cluster_key=own_key(data_dir, own.cluster))
            security = peer_files.load()
        key_path = peer_files.cluster_key
        peer, http = _bind_and_initialize(data_dir, own, security, key_path, forks, config, join=options.join)
        _note_after_backup(data_dir, config)
        recorded_options.record(click.get_current_context(), data_dir)
        scheme = "http" if options.tls is None else "https"
        shows_bar = options.log_format == "text" and logs.is_coloured(sys.stderr)
        settings = NodeSettings(
            node_id=own.node_id,
            data_dir=data_dir,
            workers=options.workers,
            url=_url(scheme, own.hosts[0], http[0].getsockname()[1]),
            http=http,
            peer=peer,
            announced=partial(_announced, data_dir, own.node_id, scheme, http),
            cluster=own.cluster,
            lock_fd=lock.fd,
            config=config,
            log_format=options.log_format,
            log_level=options.log_level,
            environ=os.environ,
            peer_files=peer_files,
            shared=shared,
            tls=options.tls,
            on_progress=progress_bar("Receiving", sys.stderr) if shows_bar else None,
            forks=forks,
        )
        run_mark.renew(data_dir)
        try:
            raise SystemExit(run_node(settings))
        finally:
            if still_locks(data_dir, lock.fd):
                run_mark.renew(data_dir)


def _note_after_backup(data_dir: str, config: Config) -> None:
    """Note in the data directory whether this node has --after-backup, and whether that comes from its TOML file."""
    is_from_file = click.get_current_context().get_parameter_source("after_backup") is ParameterSource.DEFAULT_MAP
    last_offsite.note_node_option(data_dir, is_set=bool(config.after_backup), is_from_file=is_from_file)


def _bind_and_initialize(
    data_dir: str, own: Addresses, security: PeerSecurity, key_path: str, forks: Forks, config: Config, *, join: bool
) -> tuple[list[socket.socket], list[socket.socket]]:
    """Returns the peer and HTTP sockets. A new directory is initialized only once they are bound. Raises NodeFailed."""
    node_id, cluster, ask = own.node_id, own.cluster, _ask_as(own.node_id, security)
    is_new = ownership.examine(data_dir, node_id, cluster, ask) is None
    if is_new and not join and "" in cluster:
        # Gaps are valid only in an existing cluster: this may be a member that lost its directory.
        join = _has_begun(cluster, node_id, ask)
        if not join:
            require_no_gaps(cluster)
    peer = bind_peer(own, authenticates=security.authenticates, joins=join)
    http = bind_http(own.hosts, own.port)
    log.info("Listening", extra={"peers": shown(peer), "clients": shown(http)})
    heard = callers.Calls(peer, node_id, security)
    if is_new and not join and len(cluster) == 1 and callers.may_be_called(peer):
        join = _is_called(heard, key_path)
    if is_new and join:
        forks.discard()  # The package may be upgraded during the wait.
        with waiting_to_join(config.leader_wait_ms, os.environ):
            _join(data_dir, node_id, cluster, ask, heard)
    elif is_new:
        ownership.bootstrap(data_dir, node_id, cluster)
    return peer, http


@contextlib.contextmanager
def _announced(data_dir: str, node_id: int, scheme: str, http: list[socket.socket]) -> Iterator[list[int]]:
    stored = identity.load(data_dir)
    node = "" if stored is None else stored.cluster_id, node_id, scheme, http
    with admin_sockets.listening(*node) as admin_fds, local_nodes.announced(*node):
        yield admin_fds


def check_id(node_id: int, cluster: list[str]) -> None:
    if node_id > len(cluster):
        raise click.UsageError(
            f"--id {node_id} is outside --cluster, which names {len(cluster)} node{'s' * (len(cluster) > 1)}: "
            f"use an id from 1 to {len(cluster)}, or put this node's URL in place {node_id} of the list; "
            "leave the places of removed ids empty"
        )
    if not cluster[node_id - 1]:
        raise click.UsageError(f"--cluster has no URL for node {node_id}: place {node_id} is empty")


def _tls_files(cert: str | None, key: str | None) -> tuple[str, str] | None:
    if bool(cert) != bool(key):
        raise click.UsageError("--tls-cert and --tls-key go together: give both, or neither for plain HTTP")
    return (os.path.abspath(cert), os.path.abspath(key)) if cert and key else None


def _config(election_timeout: int, heartbeat_interval: int, request_timeout: int | None, **limits: Any) -> Config:
    """`limits` are the options that are named like fields of `Config`. Raises UsageError."""
    if request_timeout is not None and request_timeout < REQUEST_ELECTIONS_MIN * election_timeout:
        raise click.UsageError(
            f"request timeout ({request_timeout} ms) must be at least {REQUEST_ELECTIONS_MIN} election timeouts "
            f"({election_timeout} ms each), or posts fail whenever a leader does"
        )
    segment_size_bytes = limits["segment_size_bytes"]
    if not SEGMENT_SIZE_MIN_BYTES <= segment_size_bytes < SEGMENT_SIZE_END_BYTES or segment_size_bytes % 8:
        raise click.UsageError(
            f"--segment-size ({segment_size_bytes} bytes) must be at least {SEGMENT_SIZE_MIN_BYTES} bytes, less than "
            "32 GiB, and a multiple of 8 bytes"
        )
    if limits["files_keep_ms"] is None:
        limits |= {"files_keep_ms": Config().files_keep_ms, "files_keep_follows_backups": True}
    try:
        return Config(
            election_timeout_ms=election_timeout,
            heartbeat_interval_ms=heartbeat_interval,
            request_timeout_ms=request_timeout or 0,
            **limits,
        )
    except ValueError as error:
        raise click.UsageError(str(error)) from None


@contextlib.contextmanager
def _failures_logged(node_id: int) -> Iterator[None]:
    """Log why the node cannot run, and exit with the matching code. `node_id` is 0 until a newcomer has one."""
    name = f"Node {node_id}" if node_id else "This node"
    try:
        yield
    except NodeFailed as failure:
        reason, *steps = str(failure).split("\n")
        log.critical("%s ends: %s", name, reason)
        for step in steps:
            log.critical("%s", step)
        raise SystemExit(failure.code) from None
    except BadCertificate as bad:
        log.critical("%s ends: %s", name, bad)
        raise SystemExit(CANNOT_START) from None


def progress_bar(what: str, terminal: TextIO) -> OnProgress:
    """A progress bar on the terminal's last line: `draw(bytes done, total bytes, seconds left)`.

    The cursor stays at the start of the line, so a log line erases the bar (`logs.TextFormatter`). The next call draws
    it again below. The last call removes it.
    """

    def draw(done: int, total: int, left_s: int | None) -> None:
        text = ""
        if done < total:
            bar = "#" * (BAR_WIDTH * done // total)
            left = "" if left_s is None else f"  {timedelta(seconds=left_s)}"
            sizes = f"{format_size(done)} of {format_size(total)}"
            text = f"{what}  [{bar:-<{BAR_WIDTH}}] {100 * done // total:3}%{left}  {sizes}\r"
        terminal.write(f"\x1b[K{text}")
        terminal.flush()

    return draw


def _ask_as(node_id: int, security: PeerSecurity) -> ownership.Ask:
    """A function that asks the node at a URL about its cluster."""

    def ask(url: str) -> ClusterView:
        # Imported late: it is rarely needed, and would delay every start.
        from raftchat.peers.cluster_info import fetch

        return fetch(url, node_id, security)

    return ask


def _has_begun(cluster: list[str], node_id: int, ask: ownership.Ask) -> bool:
    """Whether another node reports that the cluster exists."""
    for node, url in enumerate(cluster, start=1):
        if url and node != node_id:
            with contextlib.suppress(OSError, ValueError):
                if ask(url).has_begun:
                    return True
    return False


def _is_called(heard: callers.Calls, key_path: str) -> bool:
    """Whether a running cluster calls this node, which has then lost its directory. Raises NodeFailed."""
    log.info("The directory is empty: waiting %d s for a cluster that has this node as its member", callers.WAIT_S)
    heard.listen(callers.WAIT_S)
    if heard.urls:
        log.warning("This node has lost its directory, and recovers from its cluster", extra={"url": heard.urls[0]})
    elif heard.unproved is not None:
        raise callers.lacks_key(heard.unproved, key_path)
    return bool(heard.urls)


def _join(data_dir: str, node_id: int, cluster: list[str], ask: ownership.Ask, heard: callers.Calls) -> None:
    """Wait until this node is a member, then initialise its directory. SIGTERM ends the wait with exit code 0."""
    # Imported late: it is rarely needed, and would delay every start.
    from raftchat.peers.cluster_info import wait_until_member

    before = signal.signal(signal.SIGTERM, lambda *_: sys.exit(DONE))
    try:
        view = wait_until_member(node_id, cluster, ask, heard.listen, time.monotonic, heard.urls)
        ownership.join(data_dir, identity.joined_by(view, node_id))
    except KeyboardInterrupt:
        sys.exit(DONE)
    finally:
        signal.signal(signal.SIGTERM, before)


def _lock_directory(data_dir: str) -> contextlib.closing[DirectoryLock]:
    require_original(data_dir)
    with ownership.as_node_failure(data_dir):
        make_directory_durably(data_dir)
        return contextlib.closing(DirectoryLock(data_dir))


def _url(scheme: str, host: str, port: int) -> str:
    """What a user on this machine can open."""
    shown = {"0.0.0.0": "127.0.0.1", "::": "[::1]"}.get(host, f"[{host}]" if ":" in host else host)
    return f"{scheme}://{shown}:{port}"
