"""The options for joining by a token, the options that a newcomer gets, and the cluster key of a first node."""

from __future__ import annotations

import logging
import os
import secrets
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import click
from click.core import ParameterSource

from raftchat.cli.help import NODE_OPTION_GROUPS
from raftchat.cli.param_types import GivenPath
from raftchat.cli.settings import option, typed_values
from raftchat.common import text_files
from raftchat.common.units import parse_peer_url
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir import identity, joined, ownership
from raftchat.datadir.files import write_durably
from raftchat.datadir.joined import COPIES, KEY_NAME
from raftchat.net.join_token import JoinToken
from raftchat.peers.key_proof import KEY_SIZE_BYTES
from raftchat.peers.peer_port import is_local

log = logging.getLogger(__name__)

JOIN_OPTIONS = ("join-token", "join-token-file", "peer-url")
SHARED = frozenset(
    flag.removeprefix("--")
    for flag in (
        *(flag for group in ("Single sign-on", "Outgoing calls", "Limits") for flag in NODE_OPTION_GROUPS[group]),
        *("--auth", "--allow-origins", "--public-urls", "--trusted-proxies", "--backup-overdue", "--delete-grace"),
        *("--domain", "--acme-directory", "--ping-url", "--files-bucket", "--files-cache", "--files-keep"),
        *("--election-timeout", "--heartbeat-interval", "--request-timeout", "--segment-size"),
    )
)
"""What a newcomer gets from the member that admits it, besides the cluster key.

Never the keys of the bucket: whoever has a token would get them."""


def join_options[F: Callable[..., Any]](function: F) -> F:
    for add in reversed(
        [
            option(
                "--join-token",
                metavar="TOKEN",
                help="Join the cluster that made this token (`raft-chat member invite`). The node gets its id, the "
                "cluster key and the options that must be equal, and keeps them.",
            ),
            option("--join-token-file", type=GivenPath(dir_okay=False), help="File with that token."),
            option(
                "--peer-url",
                metavar="URL",
                help="With a token: the URL at which the other nodes reach this one.  [default: the address from "
                "which they see it connect, with their port]",
            ),
        ]
    ):
        function = add(function)
    return function


def token_of(text: str | None, path: str | None, peer_url: str | None) -> tuple[JoinToken | None, str | None]:
    """The values of `JOIN_OPTIONS`, checked. Raises UsageError."""
    if text and path:
        raise click.UsageError("give --join-token or --join-token-file, not both")
    if not (text or path):
        # An unset shell variable must not begin a separate chat.
        if "" in (text, os.environ.get("RAFTCHAT_JOIN_TOKEN")):
            raise click.UsageError("the join token is empty; `raft-chat member invite` makes one")
        if peer_url:
            raise click.UsageError("--peer-url needs --join-token; without one, put this node's URL into --cluster")
        return None, None
    try:
        token = JoinToken.parse(text or text_files.read(str(path)))
    except (ValueError, text_files.Unreadable) as error:
        raise click.UsageError(f"--join-token{'-file' * bool(path)}: {error}") from None
    try:
        return token, peer_url and parse_peer_url(peer_url)
    except ValueError as error:
        raise click.UsageError(f"--peer-url: {error}") from None


def refuse_with_token(given: Sequence[str]) -> None:
    """`given`: the names of the options that the user has set. Raises UsageError."""
    if both := [name for name in ("id", "cluster", "cluster-key-file", "peer-cert") if name in given]:
        raise click.UsageError(f"with a join token, the cluster decides that: leave out --{both[0]}")


def require_empty(data_dir: str) -> None:
    """Raises NodeFailed."""
    if (stored := identity.load(data_dir)) is not None:
        raise NodeFailed(
            CANNOT_START,
            f"{data_dir} already belongs to node {stored.member_id} of a cluster, and this token did not make it. To "
            "run that node, leave out the token; a restored one needs the options that `raft-chat restore` printed. "
            "To join instead, move that directory away, or choose another --data-dir",
        )


def require_same_url(options: Mapping[str, Any], peer_url: str | None) -> None:
    """`options`: those of a completed join. Raises NodeFailed."""
    node = options["id"]
    if peer_url not in (None, url := options["cluster"].split(",")[node - 1]):
        raise NodeFailed(
            CANNOT_START,
            f"this server has joined as node {node} at {url}, which --peer-url cannot change. Stop it, run `raft-chat "
            f"member remove {node}` at another node, empty its data directory, and join with a new token",
        )


def options_of_newcomer(
    ctx: click.Context, data_dir: Path, token: JoinToken | None, peer_url: str | None
) -> dict[str, Any]:
    """Join, unless the directory has already. Returns the values that then replace defaults of `serve`.

    The caller holds the directory's lock. Raises NodeFailed, OSError.
    """
    state = joined.load(data_dir)
    if state is not None and state.options and (token is None or token.digest == state.token):
        options = state.options_in(data_dir)
        require_same_url(options, peer_url)
        if token is None and not ctx.params["join"] and "cluster" not in typed_values(ctx):
            log.warning("Add --join to this command. Otherwise it begins a new, empty chat if %s is lost", data_dir)
    elif token is None:
        raise NodeFailed(CANNOT_START, f"the join of {data_dir} was interrupted: repeat it with --join-token")
    else:
        from raftchat.cli.joining import Join  # Imported late: it is needed once.

        require_empty(str(data_dir))
        join = Join(data_dir, token, peer_url)
        log.info("Asking the cluster at %s", token.urls[0])
        options = join.run()
        for line in "\n".join(join.notes).splitlines():
            log.warning("%s", line)
        for path, content in join.files.items():
            write_durably(str(path), content)
        join.finish()
    return _unless_given(ctx, options)


def _unless_given(ctx: click.Context, options: Mapping[str, Any]) -> dict[str, Any]:
    known = {each.opts[0].removeprefix("--"): each for each in ctx.command.params}
    if unknown := options.keys() - known.keys():
        raise NodeFailed(CANNOT_START, f"the cluster uses --{min(unknown)}, which this version lacks: upgrade it")
    values = {}
    for name, typed in options.items():
        if ctx.get_parameter_source(str(known[name].name)) is ParameterSource.DEFAULT:
            values[str(known[name].name)] = known[name].process_value(ctx, typed)
            typed_values(ctx)[name] = typed
    return values


def shared_options(ctx: click.Context) -> dict[str, dict[str, Any]]:
    """For `node/newcomers.py`."""
    typed = {name: value for name, value in typed_values(ctx).items() if name in SHARED}
    return {
        "options": {name: value for name, value in typed.items() if name not in COPIES},
        "files": {name: os.path.abspath(os.path.expanduser(typed[name])) for name in COPIES if typed.get(name)},
    }


def own_key(data_dir: str, cluster: Sequence[str]) -> str:
    """The path of the key in the data directory, or "". It is made if `needs_new_key`. Raises NodeFailed, OSError."""
    path = os.path.join(data_dir, KEY_NAME)
    if not os.path.exists(path):
        if not needs_new_key(data_dir, cluster):
            return ""
        write_durably(path, new_key())
        log.info("Made the cluster key, which further nodes get with `raft-chat member invite`", extra={"path": path})
    return path


def new_key() -> bytes:
    return f"{secrets.token_hex(KEY_SIZE_BYTES)}\n".encode()


def needs_new_key(data_dir: str, cluster: Sequence[str]) -> bool:
    """Whether this is a single node that other machines can reach. Raises NodeFailed."""
    return len(cluster) == 1 and not is_local(str(urlsplit(cluster[0]).hostname)) and _is_alone(data_dir)


def _is_alone(data_dir: str) -> bool:
    """A member of a larger cluster needs the key of the others, even if its --cluster names only itself."""
    with ownership.as_node_failure(data_dir):
        if (stored := identity.load(data_dir)) is None:
            return True
        from raftchat.node.repair.at_start import newest_membership  # Imported late: this is needed once.

        return newest_membership(data_dir, stored).members.keys() == {stored.member_id}
