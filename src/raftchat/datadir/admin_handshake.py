"""The handshake on a node's admin socket, through which root and the node's user administer without a token.

The socket is abstract (unix(7)), so it leaves no file and needs no disk space. But everybody in the network namespace
reaches it, including root of a container or of a proxy. So a user id is not enough:

1. The command greets by passing a descriptor, of any file. A proxy forwards only bytes, so it gets no further.
2. The node checks the peer's user, and answers with the path of its data directory.
3. The command checks that the listener is the process that has locked this directory. It opens the lock file and passes
   the descriptor, which proves that it can read there.
4. The node checks the descriptor. From then on, the connection speaks HTTP.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import socket
import stat
import struct
from collections.abc import Iterator
from typing import NamedTuple

from raftchat.datadir import lock_file

END = b"\0"
"""Ends each of the node's two answers. An empty answer is a refusal."""
ADMITTED = b"admitted"
CLOSED = "the node closed its admin socket"
_ANSWER_MAX_BYTES = 4096
_CREDENTIALS = struct.Struct("iII")
"""Process, user and group, as SO_PEERCRED gives them."""


class NotAdmitted(Exception):
    """One side of the handshake did not accept the other. The message says why."""


class Credentials(NamedTuple):
    pid: int
    uid: int


def credentials_of_peer(sock: socket.socket) -> Credentials:
    """Ask the kernel which process connected to a Unix socket, or made it listen."""
    pid, uid, _ = _CREDENTIALS.unpack(sock.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _CREDENTIALS.size))
    return Credentials(pid, uid)


def prove_access(sock: socket.socket) -> None:
    """Do the command's side of the handshake. Raises NotAdmitted, or OSError if the connection fails."""
    with open(os.devnull, "rb") as any_file, contextlib.suppress(BrokenPipeError):  # The refusal is read below.
        socket.send_fds(sock, [END], [any_file.fileno()])
    if not (data_dir := _read_answer(sock)):
        raise NotAdmitted("the node admits only root and its own user")
    fd = open_lock(os.fsdecode(data_dir), credentials_of_peer(sock))
    try:
        socket.send_fds(sock, [END], [fd])
    finally:
        os.close(fd)
    if _read_answer(sock) != ADMITTED:
        raise NotAdmitted(f"{os.fsdecode(data_dir)} is not the node's data directory here")


def receive_greeting(sock: socket.socket) -> bool:
    """Read the peer's first byte, and return whether a descriptor came with it. Raises OSError."""
    with _received_descriptors(sock) as fds:
        return bool(fds)


def receive_proof(sock: socket.socket, lock_fd: int) -> bool:
    """Read the command's proof, and return whether it is the node's lock file, opened for reading. Raises OSError."""
    with _received_descriptors(sock) as fds:
        return len(fds) == 1 and _is_readable(fds[0]) and os.path.sameopenfile(fds[0], lock_fd)


@contextlib.contextmanager
def _received_descriptors(sock: socket.socket) -> Iterator[list[int]]:
    _, fds, _, _ = socket.recv_fds(sock, len(END), 1)
    try:
        yield fds
    finally:
        for fd in fds:
            os.close(fd)


def _is_readable(fd: int) -> bool:
    # O_PATH opens a file without any permission on it.
    return not fcntl.fcntl(fd, fcntl.F_GETFL) & (os.O_PATH | os.O_WRONLY)


def open_lock(data_dir: str, listener: Credentials) -> int:
    """Open the lock file if it belongs to the listener. An impostor must not be handed another node's, or any other
    file that root can read. Raises NotAdmitted."""
    path = os.path.join(data_dir, lock_file.FILE_NAME)
    try:
        fd = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_NOCTTY)
        try:
            status = os.fstat(fd)
            if not stat.S_ISREG(status.st_mode) or status.st_uid != listener.uid:
                raise NotAdmitted(f"{path} does not belong to the node's user")
            if os.pread(fd, lock_file.OWNER_MAX_BYTES, 0).partition(b" ")[0] != b"%d" % listener.pid:
                raise NotAdmitted(f"{path} names another process than the one that listens")
            return os.dup(fd)
        finally:
            os.close(fd)
    except OSError as error:
        raise NotAdmitted(f"cannot read {path}: {error.strerror}") from None


def _read_answer(sock: socket.socket) -> bytes:
    answer = b""
    while END not in answer:
        if len(answer) > _ANSWER_MAX_BYTES or not (received := sock.recv(_ANSWER_MAX_BYTES)):
            raise ConnectionAbortedError(CLOSED)
        answer += received
    return answer.partition(END)[0]
