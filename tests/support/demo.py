"""Runs the command of `make demo` in another folder."""

import os
import re
import signal
import subprocess
import sys

from tests.support.nodes.starts import start_node
from tests.support.repository import ROOT


class Demo:
    def __init__(self, folder, network=(), **environment):
        """`network`: a command prefix that enters a network namespace, as in `Terminal`."""
        self.said = ""
        self.process = start_node(
            [*network, sys.executable, "-m", "demo"],
            cwd=folder,
            env=os.environ | {"PYTHONPATH": str(ROOT)} | environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.end()

    def wait_for(self, pattern):
        while not (match := re.search(pattern, self.said)):
            line = self.process.stdout.readline()
            assert line, f"the demo ended with {self.process.wait()}:\n{self.said}"
            self.said += line
        return match

    def link(self):
        """Wait for the link. Returns the node's URL and the link's code."""
        return self.wait_for(r"(http://\S+)/#//reset/(\w+)\n").groups()

    def end(self):
        """Press Ctrl-C unless it has ended, and return the exit code."""
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGINT)
        if not self.process.stdout.closed:
            with self.process:
                self.said += self.process.stdout.read()
        return self.process.returncode
