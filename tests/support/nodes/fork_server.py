"""Starts nodes by forking an interpreter that has imported their modules, which saves three quarters of a start.

The fork runs the node's script with its arguments. Like a node that `subprocess` starts, it is a child of the test's
process, and leads a session. Run as a script, this file is that interpreter; it ends when its stdin is closed.
"""

import ctypes
import gc
import importlib
import json
import os
import resource
import runpy
import signal
import subprocess
import sys
import threading
import time

MODULES = ("raftchat.cli.serve", "raftchat.node.raft_process", "raftchat.server.__main__")
PR_SET_CHILD_SUBREAPER = 36
_adopting = threading.Lock()


class ForkedProcess:
    """The part of `subprocess.Popen` that tests use."""

    def __init__(self, pid):
        self.pid, self.returncode = pid, None
        self._reaping = threading.Lock()

    def poll(self):
        with self._reaping:
            if self.returncode is None:
                ended, status = os.waitpid(self.pid, os.WNOHANG)
                self.returncode = os.waitstatus_to_exitcode(status) if ended else None
        return self.returncode

    def wait(self, timeout=None):
        began = time.monotonic()
        while self.poll() is None:
            if timeout is not None and time.monotonic() - began > timeout:
                raise subprocess.TimeoutExpired(f"process {self.pid}", timeout)
            time.sleep(0.01)
        return self.returncode

    def send_signal(self, number):
        if self.poll() is None:
            os.kill(self.pid, number)

    def terminate(self):
        self.send_signal(signal.SIGTERM)

    def kill(self):
        self.send_signal(signal.SIGKILL)


class ForkServer:
    """The interpreter, as the tests see it. It is started at first use, and again if what it inherits has changed."""

    def __init__(self):
        self._process = self._inherited = None

    def start(self, arguments, directory, output):
        """Run a Python script with its arguments in `directory`, and append what it prints to the file `output`."""
        inherited = {**os.environ, "PYTEST_CURRENT_TEST": ""}, resource.getrlimit(resource.RLIMIT_NOFILE)
        with _adopting:
            if inherited != self._inherited:
                self.close()
                command = [sys.executable, "-P", __file__]
                self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
            # If a test's timeout interrupts the exchange, the next start must not read this one's answer.
            self._inherited = None
            _adopt_orphans(True)
            try:
                self._process.stdin.write(json.dumps([arguments, directory, output], default=str).encode() + b"\n")
                answer = self._process.stdout.readline()
            finally:
                _adopt_orphans(False)
            assert answer, "the fork server has ended"
            self._inherited = inherited
        return ForkedProcess(int(answer))

    def close(self):
        if self._process is not None:
            with self._process:
                self._process.kill()
        self._process = self._inherited = None


def _adopt_orphans(adopts):
    assert ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(adopts)) == 0


def _serve():
    """Fork an orphan for each request, and answer with its pid. Returns only in that orphan, with the request."""
    while request := sys.stdin.readline():
        if parent := os.fork():
            os.waitpid(parent, 0)
            os.write(1, b"\n")  # Completes the answer: by now the test's process has adopted the orphan.
        elif orphan := os.fork():
            os.write(1, b"%d" % orphan)
            os._exit(0)
        else:
            return json.loads(request)
    sys.exit()


def main():
    gc.disable()
    for name in MODULES:
        importlib.import_module(name)
    for name in MODULES[1:]:
        del sys.modules[name]  # The node's children run them as `__main__`.
    gc.freeze()
    gc.enable()
    sys.argv, directory, output = _serve()
    os.setsid()
    os.chdir(directory)
    with open(os.devnull) as nothing, open(output, "a") as log:
        for number, file in enumerate((nothing, log, log)):
            os.dup2(file.fileno(), number)
    runpy.run_path(sys.argv[0], run_name="__main__")


if __name__ == "__main__":
    main()
