"""The README's quick start and the backups of docs/backup.md, followed from top to bottom: each command does its work.

Nodes get a terminal of their own. What is to be done by hand stands in comments: `# stop node 1`, `# stop all nodes`,
`# start node 1`. `rct_…` is the token that was answered last.
"""

from __future__ import annotations

import os
import pty
import re
import signal
import subprocess

import pytest

from tests.seed.test_quick_start import ONE, POST_HELLO, README, Terminal, terminal

__all__ = ["terminal"]
pytestmark = pytest.mark.process
BACKUP = README.parent / "docs" / "backup.md"
PASSWORD = b"battery staple\n"


def steps(page: str, section: str) -> list[str]:
    """The commands and comments of a section, each in one line."""
    text = re.split(r"^## ", page.partition(f"\n## {section}\n")[2], maxsplit=1, flags=re.M)[0]
    blocks = re.findall(r"^```sh\n(.*?)^```$", text, flags=re.M | re.S)
    return [line for block in blocks for line in block.replace("\\\n", "").splitlines() if line]


class Reader:
    """Somebody with a terminal of their own beside those of the nodes."""

    def __init__(self, terminal: Terminal) -> None:
        self.terminal = terminal
        self.nodes: dict[str, tuple[str, subprocess.Popen[bytes]]] = {}
        """ID → how it was started, and its process."""
        self.token = ""
        (terminal.directory / ".curlrc").write_text("fail-with-body\nsilent\nshow-error\n")
        terminal.environment |= {"CURL_HOME": str(terminal.directory)}
        for name in ("RAFTCHAT_URL", "RAFTCHAT_TOKEN", "RAFTCHAT_TOKEN_FILE"):
            terminal.environment.pop(name, None)

    def follow(self, step: str) -> str:
        """What was printed. Fails if a command does."""
        if match := re.match(r"# stop (?:node (\d)|all nodes)", step):
            self.stop(*(self.nodes if match[1] is None else [match[1]]))
        elif match := re.match(r"# start node (\d)", step):
            self.start(self.nodes[match[1]][0])
        elif step.startswith("raft-chat --id"):
            self.start(step)
        elif match := re.match(r"export (\w+)=(\S+)$", step):
            self.terminal.environment[match[1]] = match[2]
        else:
            self.terminal.wait_ready()
            return self.run(step)
        return ""

    def start(self, command: str) -> None:
        self.nodes[command.split()[2]] = (command, self.terminal.start(command))

    def stop(self, *nodes: str) -> None:
        for node in nodes:
            process = self.nodes[node][1]
            if process.poll() is None:
                process.send_signal(signal.SIGINT)
            assert process.wait(20) == 0

    def run(self, command: str) -> str:
        ours, theirs = pty.openpty()
        process = subprocess.Popen(
            [*self.terminal.network, "bash", "-c", command.replace("rct_…", self.token)],
            cwd=self.terminal.directory,
            env=self.terminal.environment,
            stdin=theirs,
            stdout=theirs,
            stderr=theirs,
            start_new_session=True,
        )
        os.close(theirs)
        said = b""
        try:
            while chunk := os.read(ours, 4096):
                said += chunk
                if re.search(rb"(?i)(password|confirmation): $", said):
                    os.write(ours, PASSWORD)
        except OSError:
            pass  # What a pseudo-terminal says of the other end once that is closed.
        code = process.wait(30)
        os.close(ours)  # Before its end that would be one: SIGHUP.
        output = said.decode()
        assert code == 0, f"{command}\n{output}"
        if match := re.search(r'"Token":"(\S+?)"', output):
            self.token = match[1]
        return output


def test_the_readme_can_be_followed_from_top_to_bottom(terminal: Terminal) -> None:
    reader = Reader(terminal)
    said = {step: reader.follow(step) for step in steps(README.read_text(), "Quick start")}
    assert '"foo"' in said["curl -L http://127.0.0.1:12380/general"]
    assert '"bar"' in said["curl -L http://127.0.0.1:12380/general"]
    assert len(said) > 15


def test_the_backup_of_the_manual_can_be_restored(terminal: Terminal) -> None:
    reader = Reader(terminal)
    reader.follow(ONE)
    reader.follow(POST_HELLO)
    page = BACKUP.read_text().replace("/var/lib/raft-chat", "./raft-chat-1").replace("/var/backups", "./backups")
    said = [reader.follow(step) for step in steps(page, "Restore a node without systemd")]
    assert len(said) == 5
    assert "login_required" in reader.follow("curl http://127.0.0.1:12380/rooms/general || true")
    reader.stop("1")
    reader.start(reader.nodes["1"][0].removesuffix(" --auth required"))
    assert '"hello"' in reader.follow("curl -L http://127.0.0.1:12380/rooms/general")


def test_all_examples_name_one_set_of_ports() -> None:
    text = README.read_text()
    ports = set(re.findall(r"(?:--port |127\.0\.0\.1:|10\.0\.0\.\d:)(\d+)", text))
    assert ports == {"12379", "12380", "22379", "22380", "32379", "32380", "42379", "42380"}
