"""In-memory copies of credential files: a process that starts later reads the last valid version."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from raftchat.supervisor.credential_copies import CredentialCopies


def test_what_is_replaced_counts_once_it_is_taken(tmp_path: Path) -> None:
    path = tmp_path / "key.pem"
    path.write_text("first, and long")
    copies = CredentialCopies([str(path), ""])
    copy = copies.path_of(str(path))

    def read() -> str:
        """As another process does."""
        return subprocess.run(["cat", copy], pass_fds=copies.fds, capture_output=True, check=True, text=True).stdout

    assert Path(copy).stat().st_mode & 0o777 == 0o600
    path.write_text("second")
    assert read() == read() == "first, and long"
    copies.refresh(str(path))
    assert read() == "second"
    path.unlink()
    with pytest.raises(OSError, match="No such file"):
        copies.refresh(str(path))
    assert read() == "second"
    assert copies.path_of("") == ""
    copies.close()
