"""Follows the examples of a document, as its reader would."""

from __future__ import annotations

import os
import pty
import re
import signal
import subprocess

from tests.support.nodes.terminal import Terminal

PASSWORD = b"battery staple\n"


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
        elif match := re.match(r"mkdir .* && cd (\S+)$", step):
            self.run(step)
            self.terminal.network = [*self.terminal.network, "env", f"--chdir={match[1]}"]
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
