"""Runs a node with the made-up team in ./raft-chat-demo, and prints a link that logs one in.

The team comes by `raft-chat import`, and the link is a reset link. Nobody has a password until the link is used.
"""

from __future__ import annotations

import fcntl
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from datetime import datetime, timedelta
from pathlib import Path

import httpx2

from demo import team
from demo.export import write_export
from demo.unread import mark_unread
from raftchat.cli import api

FOLDER = Path("raft-chat-demo")
DATA, LOG, LOCK = FOLDER / "data", FOLDER / "node.log", FOLDER / "lock"
UNFINISHED = FOLDER / "unfinished"
"""Exists while the chat is being filled, so that the next start discards half a chat."""
HOST = "127.0.0.1"
PORT, PEER_PORT = 12390, 12389
"""The demo's ports differ from those of `make run` and of the README's cluster, so all can run at once."""
RAFT_CHAT = (sys.executable, "-m", "raftchat")
AFRESH = f"To start afresh, end the demo and run: rm -r {FOLDER}"


class Failed(Exception):
    """The demo cannot run. The message is shown to the user."""


def main() -> None:
    # The settings of somebody's real node could put this one on the network, or into that node's backups.
    for name in [name for name in os.environ if name.startswith("RAFTCHAT_")]:
        del os.environ[name]
    # The same signals end it as end a node: SIGINT also in a shell's background job, and SIGHUP not under nohup.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    try:
        if not UNFINISHED.exists() and (url := api.node_of(str(DATA))):
            print(f"The demo runs already. A new link replaces the earlier one.\n\n{invitation(url)}")
            print(f"Ctrl-C in its terminal ends the demo, and so does: kill {LOCK.read_text()}")
        else:
            with locked():
                run()
    except KeyboardInterrupt:
        print("\nThe demo has ended. `make demo` starts it again.")
    except (Failed, OSError) as error:
        sys.exit(f"Error: {error}")
    except (api.RequestFailed, httpx2.HTTPError) as error:
        sys.exit(f"Error: {error}\n{AFRESH}")


def run() -> None:
    now = datetime.now().astimezone()
    is_new = UNFINISHED.exists() or not DATA.exists()
    if is_new:
        print(f"making up a team in ./{FOLDER}", flush=True)
        UNFINISHED.touch()
        import_team(now)
    with running_node() as (node, url):
        if is_new:
            mark_unread(url, team.YOU, now - timedelta(minutes=team.AWAY_MINUTES))
            UNFINISHED.unlink()
        print(f"\n{invitation(url)}\nCtrl-C ends the demo, and keeps what you wrote.\n{AFRESH}", flush=True)
        if node.wait():
            raise node_failure()


@contextmanager
def locked() -> Iterator[None]:
    FOLDER.mkdir(exist_ok=True)
    with LOCK.open("a") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Failed("another `make demo` is starting or ending. Try again in a moment.") from None
        LOCK.write_text(str(os.getpid()))
        yield


def free_port(preferred: int) -> int:
    """Return `preferred`, or any free port if that one is taken."""
    try:
        probe = socket.create_server((HOST, preferred))
    except OSError:
        probe = socket.create_server((HOST, 0))
    with probe:
        return int(probe.getsockname()[1])


def import_team(now: datetime) -> None:
    with suppress(FileNotFoundError):
        shutil.rmtree(DATA)
    with tempfile.TemporaryDirectory() as name:
        export = write_export(Path(name), now)
        # Without --people, the import would make nobody an administrator. The list's links are thrown away.
        options = ["--data-dir", str(DATA), "--cluster", f"http://{HOST}:{PEER_PORT}", "--people", f"{name}/people.csv"]
        done = subprocess.run([*RAFT_CHAT, "import", "jsonl", export, *options], capture_output=True, text=True)
    if done.returncode:
        raise Failed(f"the team could not be imported:\n{done.stderr.strip()}")


@contextmanager
def running_node() -> Iterator[tuple[subprocess.Popen[bytes], str]]:
    """Run the node during the block. Yields it when it is ready, with a URL for requests by its admin socket."""
    # No peer ever calls a single node, so its peer port may differ from start to start.
    peer_url = f"http://{HOST}:{free_port(PEER_PORT)}"
    options = ["--data-dir", str(DATA), "--cluster", peer_url, "--host", HOST, "--port", str(free_port(PORT))]
    command = [*RAFT_CHAT, "serve", *options, "--log-format", "text"]
    with LOG.open("w") as log, subprocess.Popen(command, stdout=subprocess.PIPE, stderr=log) as node:
        try:
            assert node.stdout is not None
            if not node.stdout.readline() or not (url := api.node_of(str(DATA))):
                raise node_failure()
            yield node, url
        finally:
            node.terminate()
            node.wait()


def node_failure() -> Failed:
    if not FOLDER.exists():
        return Failed(f"the demo has ended, because ./{FOLDER} was deleted. `make demo` starts a new one.")
    last_lines = LOG.read_text(errors="replace").splitlines()[-3:]
    return Failed("\n".join([f"the demo's node has failed. {LOG} ends with:", *last_lines, AFRESH]))


def invitation(url: str) -> str:
    """Create a reset link, and return it with its instructions."""
    link = api.send(url, f"{api.user_path(team.YOU)}/reset-link", "POST", {"Address": url})["URL"]
    return (
        f"Open this link and choose a password. You are then {team.PEOPLE[team.YOU].name}, in a team\n"
        "whose people are all made up:\n\n"
        f"  {link}\n\n"
        f"Later, log in as {team.YOU} at {url}, on this machine only.\n"
        "The link works once, within a week. `make demo` always prints a new one."
    )


if __name__ == "__main__":
    main()
