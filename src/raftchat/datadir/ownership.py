"""Initializes a data directory for a node, and checks at each start that it belongs to that node.

Translates storage errors into exit codes and remedies. Imports little, because every start waits for it.
`node/open_directory.py` opens the directory.
"""

from __future__ import annotations

import contextlib
import errno
import logging
import os
import secrets
from collections.abc import Callable, Iterator, Sequence

from raftchat.console.exits import CANNOT_START, CORRUPT, NodeFailed
from raftchat.datadir import hard_state, identity, incarnation, mapping_limit, removed
from raftchat.datadir.cluster_view import ClusterView
from raftchat.datadir.errors import CorruptFile, StorageError, explain_os_error
from raftchat.datadir.files import make_directory_durably, sync_directory
from raftchat.datadir.identity import Identity

Ask = Callable[[str], ClusterView]
log = logging.getLogger(__name__)

_DISCARDING = "discarding"
"""The name of the identity file while `discard_log` removes the log."""


def log_directory(data_dir: str) -> str:
    return os.path.join(data_dir, "log")


def snapshots_directory(data_dir: str) -> str:
    return os.path.join(data_dir, "snapshots")


def hard_state_path(data_dir: str) -> str:
    return os.path.join(data_dir, hard_state.FILE_NAME)


def _ask_nobody(url: str) -> ClusterView:
    raise ConnectionError(f"cannot query {url}: no peer client was given")


def examine(data_dir: str, node_id: int, urls: Sequence[str], ask: Ask = _ask_nobody) -> Identity | None:
    """The directory's identity, checked against the flags; None: it has none yet. Raises NodeFailed.

    `ask(url)` returns a peer's view of the cluster, or raises OSError or ValueError. It is called only if this node's
    URL differs from the stored one, to confirm the change.
    """
    with as_node_failure(data_dir):
        stored = identity.load(data_dir)
        if stored is None:
            _finish_discarding(data_dir)
            _refuse_log_without_identity(data_dir)
            return None
        if (stored.member_id, list(stored.members.values())) != (node_id, list(urls)) and _is_unused(data_dir):
            return None  # The first start had wrong flags, and stored nothing.
        identity.check(stored, data_dir, node_id)
        removed.require_member(data_dir, node_id)
        url = urls[node_id - 1]
        if url != stored.own_url and (at := _has_moved(stored, url, urls, ask)) is not None:
            stored = identity.moved(stored, url, at)
            identity.store(data_dir, stored)
            log.info("The others know this node at its new URL", extra={"url": url, "as_of": at})
        return stored


def _is_unused(data_dir: str) -> bool:
    # Seldom needed, and imports the log.
    from raftchat.datadir.unused_directory import is_unused

    return is_unused(data_dir)


def _has_moved(stored: Identity, url: str, urls: Sequence[str], ask: Ask) -> int | None:
    """The index at which the cluster has this node at `url`; None if no peer confirms that."""
    found = None
    for other in urls:
        if other and other != url:
            with contextlib.suppress(OSError, ValueError):
                view = ask(other)
                same = (view.cluster_id, view.epoch) == (stored.cluster_id, stored.epoch)
                if same and view.members.get(stored.member_id) == url:
                    found = max(view.members_at, found or 0)
    return found


def bootstrap(data_dir: str, node_id: int, urls: Sequence[str]) -> Identity:
    """Initialize the directory for a member of a new cluster. The caller holds its lock. Raises NodeFailed."""
    with as_node_failure(data_dir):
        own = identity.bootstrap(node_id, urls, secrets.token_hex(8) if len(urls) == 1 else "")
        make_directory_durably(log_directory(data_dir))
        hard_state.create(hard_state_path(data_dir))
        # Only the other members know whether this one had data before.
        incarnation.begin(data_dir, incarnation.NEW if len(urls) > 1 else incarnation.NOT_RECOVERING)
        # Written last: it marks the directory as complete.
        identity.store(data_dir, own)
    log.info("New node", extra={"data_dir": data_dir, "id": node_id, "cluster": own.cluster_id})
    return own


def join(data_dir: str, own: Identity) -> None:
    """Initialize the directory for a member that was added to a running cluster. The caller holds its lock."""
    with as_node_failure(data_dir):
        make_directory_durably(log_directory(data_dir))
        hard_state.create(hard_state_path(data_dir))
        join_instead(data_dir, own)


def join_instead(data_dir: str, own: Identity) -> None:
    """Like `join`, for a directory that was initialized for a new cluster but never used. Raises OSError."""
    # The incarnation first: NEW relies on the other initial members being new, but these have begun.
    incarnation.begin(data_dir, incarnation.JOINED)
    identity.store(data_dir, own)
    log.info("New member", extra={"data_dir": data_dir, "id": own.member_id, "cluster": own.cluster_id})


def discard_log(data_dir: str) -> None:
    """Empty a directory that has no snapshot. After a crash, the next start completes that. Raises OSError."""
    os.rename(os.path.join(data_dir, identity.FILE_NAME), os.path.join(data_dir, _DISCARDING))
    sync_directory(data_dir)
    _finish_discarding(data_dir)


def _finish_discarding(data_dir: str) -> None:
    if os.path.exists(marker := os.path.join(data_dir, _DISCARDING)):
        for name in os.listdir(directory := log_directory(data_dir)):
            os.unlink(os.path.join(directory, name))
        sync_directory(directory)
        os.unlink(marker)
        sync_directory(data_dir)


@contextlib.contextmanager
def as_node_failure(data_dir: str) -> Iterator[None]:
    """Translate storage errors into NodeFailed."""
    try:
        yield
    except CorruptFile as error:
        raise NodeFailed(CORRUPT, str(error)) from error
    except StorageError as error:
        raise NodeFailed(CANNOT_START, str(error)) from error
    except OSError as error:
        message = mapping_limit.explain(error) if error.errno == errno.ENOMEM else explain_os_error(error, data_dir)
        raise NodeFailed(CANNOT_START, message) from error


def _refuse_log_without_identity(data_dir: str) -> None:
    """Refuse a log without an identity file: starting over would lose acknowledged entries."""
    directory = log_directory(data_dir)
    if os.path.isdir(directory) and any(name.endswith(".log") for name in os.listdir(directory)):
        raise NodeFailed(
            CORRUPT,
            f"{data_dir} holds a log but no identity file; put the file back from a backup of this node, "
            "or use another --data-dir",
        )
