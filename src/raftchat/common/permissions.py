"""Advice for a file whose owner or mode is in the way. Following it must never take a file from a node."""

from __future__ import annotations

import os
import pwd
import stat

SERVICE_USER = "raft-chat"
"""The account of the installed service, and of the container image."""


def denied(path: str, to_own: str = "") -> str:
    """Explain a permission error, with its remedy. `to_own`: a directory that this user needs as a whole, if any."""
    asked = closed = os.path.abspath(path)
    while not os.path.exists(closed):
        closed = os.path.dirname(closed)  # A parent directory may deny the access.
    status, me = os.stat(closed), user_name(os.geteuid())
    refused = _refused_access(asked, closed)
    text = f"{path} cannot be {refused} by user {me}: {'it' if closed == asked else closed} belongs to "
    text += f"{user_name(status.st_uid)} and has mode {stat.S_IMODE(status.st_mode):04o}"
    if status.st_uid == os.geteuid() or not os.geteuid():
        return text
    if not _may_take(closed):
        return f"{text}; run this command with sudo"
    if to_own and os.path.exists(to_own):
        return f"{text}; `chown -R {me} {to_own}` gives that user all of the directory"
    if to_own and refused == "created":
        return f"{text}; as root, `install -d -o {me} -m 700 {to_own}` creates the directory for that user"
    return f"{text}; `chown {me} {path}` gives it to that user" if closed == asked else text


def _refused_access(asked: str, closed: str) -> str:
    """Say what this user cannot do with the path `asked`. `closed`: that path, or its nearest visible parent."""
    needed = os.X_OK if closed != asked else os.R_OK | os.X_OK if os.path.isdir(asked) else os.R_OK
    if not os.access(closed, needed, effective_ids=True) or os.access(closed, os.W_OK, effective_ids=True):
        return "read"
    return "written" if closed == asked else "created"


def to_close(path: str) -> str:
    """Advise how to hide a file from other users. A node may be able to read it only because all of them can."""
    if (owner := os.stat(path).st_uid) == os.geteuid() != 0 or user_name(owner) == SERVICE_USER:
        return f"chmod 600 {path}"
    return f"chmod 600 {path}, and make the user who runs the node its owner"


def _may_take(path: str) -> bool:
    """Whether this user evidently should own the file, rather than having forgotten sudo."""
    me, owner = os.geteuid(), os.stat(path).st_uid
    if user_name(me) == SERVICE_USER:
        return True
    if owner != 0 and _has_account(owner):
        return False
    # A container's user may have no account. Otherwise, an earlier sudo has left the file in this user's folder.
    return not _has_account(me) or os.stat(os.path.dirname(path)).st_uid == me


def _has_account(uid: int) -> bool:
    return user_name(uid) != str(uid)


def user_name(uid: int) -> str:
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:
        return f"{uid}"
