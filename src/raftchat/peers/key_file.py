"""The file of the cluster's key (`--cluster-key-file`): one key in each line, 64 hexadecimal digits.

The first key is used, and the others are accepted too. Empty lines and lines that begin with # are ignored.
`key_proof.py` uses the keys.
"""

from __future__ import annotations

import os
import re
import shlex
import stat

from raftchat.common import permissions, text_files
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir.files import sync_directory
from raftchat.peers.key_proof import KEY_SIZE_BYTES, ClusterKeys

KEYS_MAX = 4
FILE_SIZE_MAX_BYTES = 4096
_KEY = re.compile(rf"[0-9a-fA-F]{{{2 * KEY_SIZE_BYTES}}}")


def load(path: str) -> ClusterKeys:
    """Raises NodeFailed with the remedy. No message contains any part of a key."""
    try:
        fd = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
        with os.fdopen(fd, "rb") as file:
            status = os.fstat(fd)
            text = file.read(FILE_SIZE_MAX_BYTES + 1)
    except OSError as error:
        remedy = ""
        if isinstance(error, FileNotFoundError):
            remedy = (
                ". All nodes have the same key: copy this file from a node that has it. Only for the first one of a "
                f"cluster, make it: raft-chat key new {shlex.quote(path)}"
            )
        raise _failed(text_files.explain(path, error) + remedy) from None
    if not stat.S_ISREG(status.st_mode):
        raise _failed(f"{path} is not a regular file")
    owner, me = permissions.user_name(status.st_uid), permissions.user_name(os.geteuid())
    if status.st_uid not in (os.geteuid(), 0) and owner != permissions.SERVICE_USER:
        remedy = f"If no node runs as that user: chown {me} {path}"
        raise _failed(f"{path} belongs to another user ({owner}), who could change it. {remedy}")
    if stat.S_IMODE(status.st_mode) & (0o037 if _is_credential(path) else 0o077):
        mode = stat.S_IMODE(status.st_mode)
        raise _failed(f"{path} is open to other users (mode {mode:04o}): {permissions.to_close(path)}")
    return parse(text, path)


def parse(text: bytes, path: str) -> ClusterKeys:
    """Raises NodeFailed, which names `path`."""
    try:
        lines = [line.strip() for line in text_files.decode(text, path, any_comments=True).split("\n")]
    except text_files.Unreadable as error:
        raise _failed(str(error)) from None
    keys = [line for line in lines if line and not line.startswith("#")]
    if len(text) > FILE_SIZE_MAX_BYTES or not all(map(_KEY.fullmatch, keys)):
        raise _failed(
            f"{path} is not a key file: each line must be one key of {2 * KEY_SIZE_BYTES} hexadecimal digits, as "
            "`raft-chat key new` makes them"
        )
    if not 1 <= len(keys) <= KEYS_MAX:
        raise _failed(f"{path} has {len(keys)} keys: 1 to {KEYS_MAX} can be used")
    return ClusterKeys([bytes.fromhex(key) for key in keys])


def _is_credential(path: str) -> bool:
    """Whether systemd provides the file for this unit alone (LoadCredential=). Its ACL shows as group permissions."""
    directory = os.environ.get("CREDENTIALS_DIRECTORY")
    return directory is not None and os.path.dirname(os.path.realpath(path)) == os.path.realpath(directory)


def make(path: str, key: bytes) -> None:
    """Create a key file that only its owner can read. Raises OSError, such as FileExistsError."""
    fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o600)
    with os.fdopen(fd, "w") as file:
        file.write(f"{key.hex()}\n")
        file.flush()
        os.fsync(fd)
    sync_directory(os.path.dirname(path))


def _failed(reason: str) -> NodeFailed:
    return NodeFailed(CANNOT_START, f"--cluster-key-file: {reason}")
