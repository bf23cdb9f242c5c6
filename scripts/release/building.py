"""What the steps of a release share: folders, the target systems, and running commands."""

from __future__ import annotations

import hashlib
import os
import shlex
import subprocess
import sys
import tomllib
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DIST = ROOT / "dist"
KEPT = ROOT / "build/release"
"""Has the downloads and the translations to C, for the next build."""
PINS = ROOT / "constraints.txt"
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())
PYTHON_VERSION = (ROOT / ".python-version").read_text().strip()
PYTHON = f"python{PYTHON_VERSION}"
GLIBC_MINOR = 28
MACHINES = {"x86_64": "amd64", "aarch64": "arm64"}
"""Each processor's name for wheels and RPM, and for Debian and images."""


def run(*command: object, cwd: Path | None = None, **environment: str) -> str:
    """Return the command's output. If it fails, show the output and exit."""
    words = [str(word) for word in command]
    done = subprocess.run(words, cwd=cwd, env=os.environ | environment, capture_output=True, text=True)
    if done.returncode:
        sys.exit(f"{done.stdout}{done.stderr}\nfailed: {shlex.join(words)}")
    return done.stdout.strip()


def pip_install(python: Path, *arguments: object) -> None:
    """Install pinned versions for that Python, which needs no pip of its own."""
    run(sys.executable, "-m", "pip", "--python", python, "install", "--constraint", PINS, *arguments)


def kept_folder(name: str, *settings: object) -> Path:
    """Return a path below `KEPT` that changes with these settings and with the pins. It may not exist yet."""
    return KEPT / f"{name}-{hashlib.sha256(repr((settings, PINS.read_text())).encode()).hexdigest()[:8]}"


def progress(text: str) -> None:
    print(text, flush=True)


def publish(made: Path, outdated: str) -> Path:
    """Move a file into dist/, in place of those whose names match the pattern `outdated`."""
    DIST.mkdir(exist_ok=True)
    for older in DIST.glob(outdated):
        older.unlink()
    (published := DIST / made.name).write_bytes(made.read_bytes())
    made.unlink()
    progress(f"  {published.relative_to(ROOT)}")
    return published


def files_in(folder: Path) -> list[Path]:
    return sorted(path for path in folder.rglob("*") if path.is_file() and not path.is_symlink())


def checksums(folder: Path, algorithm: str) -> str:
    """List a folder's files as md5sum and sha256sum do."""
    digests = {path: hashlib.new(algorithm, path.read_bytes(), usedforsecurity=False) for path in files_in(folder)}
    return "".join(f"{digest.hexdigest()}  {path.relative_to(folder)}\n" for path, digest in digests.items())


def write(path: Path, content: str | bytes) -> None:
    """Write a file that everybody may read. A script becomes executable."""
    data = content.encode() if isinstance(content, str) else content
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(data)
    path.chmod(0o755 if data.startswith(b"#!") else 0o644)
