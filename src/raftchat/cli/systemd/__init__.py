"""The units that `raft-chat service install` writes, and what it needs of the system: an account, files, systemctl."""

from __future__ import annotations

import os
import pwd
import re
import shlex
import subprocess
import sys
import tempfile
from importlib.resources import files
from pathlib import Path
from typing import Any

import click

from raftchat.cli.settings import SECRET_OPTION
from raftchat.common.permissions import SERVICE_USER
from raftchat.datadir import identity
from raftchat.datadir.files import make_directory_durably, sync_directory
from raftchat.supervisor.service_manager import WAITING

USER = SERVICE_USER
NODE, BACKUP, TIMER = UNITS = ("raft-chat.service", "raft-chat-backup.service", "raft-chat-backup.timer")
UNIT_DIRECTORY = Path("/etc/systemd/system")
CONFIG = Path("/etc/raft-chat/raft-chat.toml")
BUCKET_KEYS = Path("/etc/raft-chat/bucket.keys")
DNS_ENV = Path("/etc/raft-chat/acme-dns.env")
KEY = Path("/etc/raft-chat/cluster.key")
DATA = Path("/var/lib/raft-chat")
BACKUPS = Path("/var/backups/raft-chat")
PACKAGE = Path("/usr/lib/raft-chat")
"""Where the package keeps its versions."""
_NOBODY = 65534


def has_config() -> bool:
    """Whether the installed node's options file exists. Also true if this user may not enter its folder to find out."""
    try:
        CONFIG.stat()
    except OSError as error:
        return isinstance(error, PermissionError)
    return True


def package_python() -> str:
    """Return the package's script that starts the Python of the version in use."""
    return str(PACKAGE / "python")


def only_with_package(unit: str) -> str:
    """Keep a unit that needs the package from failing over and over while the package is removed."""
    condition = f"ConditionPathExists={package_python()}\n"
    is_needed = f"ExecStart={package_python()} " in unit and condition not in unit
    return unit.replace("[Unit]\n", f"[Unit]\n{condition}", 1) if is_needed else unit


def units(data_dir: str) -> dict[Path, str]:
    """Path → text."""
    python = package_python() if Path(sys.executable).is_relative_to(PACKAGE) else sys.executable
    places = {"python": python, "config": str(CONFIG), "data_dir": data_dir, "backups": str(BACKUPS)}
    for path in places.values():
        # Each setting of a unit has its own rules for quoting.
        if not re.fullmatch(r"/[\w./+@-]+", path):
            raise click.UsageError(f"{path!r} cannot be used in a unit: choose an absolute path of letters and digits")
    texts = {name: (files(__name__) / name).read_text().format(**places) for name in UNITS}
    return {UNIT_DIRECTORY / name: only_with_package(text) for name, text in texts.items()}


def is_running() -> bool:
    """False while an image is built (sd_booted(3))."""
    return os.path.isdir("/run/systemd/system")


def run(*command: str) -> str:
    """Return the command's output. Raises ClickException if it fails, OSError."""
    # A plain `su` leaves these directories out.
    path = f"{os.environ.get('PATH', os.defpath)}:/usr/sbin:/sbin"
    done = subprocess.run(command, capture_output=True, text=True, errors="replace", env=os.environ | {"PATH": path})
    if done.returncode:
        raise click.ClickException(f"`{shlex.join(command)}` failed: {done.stderr.strip()}")
    return done.stdout.strip()


def show(unit: str, name: str) -> str:
    """Return one property of a unit."""
    return run("systemctl", "show", "--value", f"--property={name}", unit)


def backups_folder() -> Path:
    """Return the folder of the nightly backups, which a drop-in may have moved."""
    settings = shlex.split(show(BACKUP, "Environment")) if is_running() else []
    return Path(dict(setting.split("=", 1) for setting in settings).get("FOLDER", BACKUPS))


def logged(unit: str, since: float) -> list[str]:
    """Return the lines that a unit's processes have written to the journal since that Unix time."""
    return run("journalctl", "--quiet", "--output=cat", f"--since=@{since:.6f}", f"_SYSTEMD_UNIT={unit}").splitlines()


def node_state() -> str:
    """The unit's state, such as `running` or `failed`. A node that still waits for a majority is at `start`."""
    state = show(NODE, "SubState")
    is_waiting = state == "running" and show(NODE, "StatusText") == WAITING
    return "start" if is_waiting else state


def account() -> pwd.struct_passwd:
    """The service's account, created if it is missing. Raises ClickException if it cannot run this program."""
    try:
        user = pwd.getpwnam(USER)
    except KeyError:
        _require_runnable(_NOBODY, _NOBODY)  # First, so that a refusal leaves no account behind.
        run("useradd", "--system", "--user-group", "--home-dir", str(DATA), "--shell", "/usr/sbin/nologin", USER)
        return pwd.getpwnam(USER)
    _require_runnable(user.pw_uid, user.pw_gid)
    return user


def _require_runnable(uid: int, gid: int) -> None:
    command = [sys.executable, "-I", "-m", "raftchat", "--version"]
    try:
        subprocess.run(command, user=uid, group=gid, extra_groups=[], capture_output=True, check=True)
    except OSError, subprocess.CalledProcessError:
        raise click.ClickException(
            f"The account {USER} cannot run raft-chat with {sys.executable}. Install Python and raft-chat where all "
            "users can read them, for example in /opt/raft-chat, with umask 022."
        ) from None


def may_read(path: Path) -> bool:
    """Whether the service's account may read this file, or will once it exists. Only root can tell for another user."""
    as_user: dict[str, Any] = {}
    if os.geteuid() == 0:
        try:
            user = pwd.getpwnam(USER)
            as_user = {"user": user.pw_uid, "group": user.pw_gid, "extra_groups": os.getgrouplist(USER, user.pw_gid)}
        except KeyError:
            as_user = {"user": _NOBODY, "group": _NOBODY, "extra_groups": []}
    return subprocess.run(["test", "-r", path], **as_user).returncode == 0


def make_directory(path: Path) -> None:
    """For all to read, whatever the umask."""
    if not path.exists():
        make_directory_durably(str(path))
        path.chmod(0o755)


def write(path: Path, data: bytes, only_for: pwd.struct_passwd | None = None) -> None:
    """Replace the file in one step, durably. Only root and the service can read a configuration that has a secret."""
    make_directory(path.parent)
    descriptor, temporary = tempfile.mkstemp(dir=path.parent, prefix=f".{path.name}.")
    try:
        with open(descriptor, "wb") as file:
            file.write(data)
            file.flush()
            if path.name.startswith(CONFIG.name) and SECRET_OPTION.search(data.decode(errors="replace")):
                os.fchown(file.fileno(), -1, account().pw_gid)
                os.fchmod(file.fileno(), 0o640)
            elif only_for is None:
                os.fchmod(file.fileno(), 0o644)
            else:
                os.fchown(file.fileno(), only_for.pw_uid, only_for.pw_gid)
            os.fsync(file.fileno())
        os.replace(temporary, path)
    except OSError as error:  # It names the temporary file, or none.
        raise OSError(error.errno, error.strerror, str(path)) from None
    finally:
        Path(temporary).unlink(missing_ok=True)
    sync_directory(str(path.parent))


def create_owned_directory(path: Path, user: pwd.struct_passwd) -> None:
    """Create it for the account. One that holds anything keeps its owner: a mistyped path must do no harm."""
    make_directory_durably(str(path))
    if not set(os.listdir(path)) - {"lost+found"}:
        os.chown(path, user.pw_uid, user.pw_gid)
        path.chmod(0o700)
        sync_directory(str(path))
    elif path == DATA and path.stat().st_uid == 0 != user.pw_uid and (path / identity.FILE_NAME).exists():
        run("chown", "-R", f"{USER}:", f"{path}/")  # Root has restored a chat there before the account existed.
    elif path.stat().st_uid != user.pw_uid:
        raise click.ClickException(
            f"{path} is not empty and belongs to another user. If it holds only this node's data: "
            f"chown -R {USER}: {path}"
        )
