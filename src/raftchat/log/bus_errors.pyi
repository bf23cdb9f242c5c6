"""Handles SIGBUS, which a process gets when it touches a mapped page that the disk cannot read."""

def install(report_path: str = "") -> None:
    """Handle SIGBUS in this process, which must map segments and table files only through `log/mapping.pyx`.

    If the process has to end, the file's name is written to `report_path` as a JSON list. Without that path, the file
    is named on stderr, and the exit code is 4.
    """

def uncover(start: int = 0, size: int = ...) -> int:
    """Let readers try the disk again for the covered pages at these addresses, or for all. Return their number."""
