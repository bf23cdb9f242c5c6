"""The folder `signing-secrets`: the secrets of bots and of mail, each in a file that is named by its SHA-256.

They are outside the log so that no backup has them.
"""

from __future__ import annotations

import time
from collections.abc import Container
from hashlib import sha256
from pathlib import Path

from raftchat.datadir.files import make_directory_durably, write_durably

FOLDER = "signing-secrets"


def digest_of(secret: str) -> str:
    return sha256(secret.encode()).hexdigest()


def read(data_dir: str, digest: str) -> str | None:
    """Return the secret with this digest, or None if its file is missing, unreadable or damaged."""
    try:
        secret = Path(data_dir, FOLDER, digest).read_bytes().decode()
    except OSError, ValueError:
        return None
    return secret if digest_of(secret) == digest else None


def write(data_dir: str, secret: str) -> None:
    """Store a secret durably, unless it is there. Raises OSError."""
    if read(data_dir, digest := digest_of(secret)) is None:
        make_directory_durably(str(Path(data_dir, FOLDER)))
        write_durably(str(Path(data_dir, FOLDER, digest)), secret.encode())


def remove_unused(data_dir: str, used: Container[str], age_min_s: float) -> None:
    """Remove the files of other digests than `used`, unless they are new. Raises OSError."""
    for path in Path(data_dir, FOLDER).glob("*"):
        if path.name not in used and path.stat().st_mtime < time.time() - age_min_s:
            path.unlink()
