"""Starts nodes and commands by forking an interpreter that has imported their modules, which saves most of a start.

The fork runs a script with its arguments. Like one that `subprocess` starts, it is a child of the test's process, and
is in the calling thread's namespaces. It leads a session. Run as a script, this file is that interpreter; it ends when
its stdin is closed.
"""

import atexit
import contextlib
import ctypes
import gc
import importlib
import json
import os
import re
import resource
import runpy
import select
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
import uuid

CHILDREN = ("raftchat.node.raft_process", "raftchat.server.__main__")
LIBRARIES = ("argon2", "cryptography.x509", "httpcore2", "prometheus_client", "uvicorn.lifespan.off")
"""Libraries that the fork server imports ahead, because many nodes or commands would import them at first use."""
READ_LATE = ("RAFTCHAT_", "NOTIFY_SOCKET", "PYTEST_CURRENT_TEST")
"""Prefixes of the environment variables that no import reads, so that each fork can have its own."""
PR_SET_MM, PR_SET_MM_MAP, PR_SET_CHILD_SUBREAPER = 35, 14, 36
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
        self._running = contextlib.ExitStack()
        self._address = self._inherited = None

    def start(
        self, arguments, directory, output, *, stdin=os.devnull, stderr=None, environment=None, inside=(), is_node=False
    ):
        """Run a Python script with its arguments in `directory`, and append what it prints to the file `output`.

        `stdin` and `stderr` are paths too. `environment` may differ from this process's only in `READ_LATE`.
        `inside` is a command that enters other namespaces, such as `ip netns exec NAME`.
        """
        inherited = read_at_import(os.environ), resource.getrlimit(resource.RLIMIT_NOFILE)
        with (
            open(stdin) as typed,
            open(output, "a") as said,
            open(stderr or output, "a") as errors,
            _namespaces(inside) as namespaces,
            _adopting,
        ):
            if inherited != self._inherited:
                self._restart()
                self._inherited = inherited
            streams = [file.fileno() for file in (typed, said, errors)]
            pid = _request(self._address, streams, namespaces, directory, environment or os.environ, arguments, is_node)
        return ForkedProcess(pid)

    def close(self):
        self._running.close()
        self._inherited = None

    def _restart(self):
        self.close()
        # A path can be reached from every network namespace, and only by this user.
        self._address = f"{self._running.enter_context(tempfile.TemporaryDirectory(prefix='raft-chat-test-'))}/forks"
        with socket.create_server(self._address, family=socket.AF_UNIX) as listener:
            command = [sys.executable, "-P", __file__, str(listener.fileno())]
            process = subprocess.Popen(command, stdin=subprocess.PIPE, pass_fds=[listener.fileno()])
        self._running.enter_context(process)
        self._running.callback(process.kill)


def read_at_import(environment):
    """Return the variables that a fork must share with its server."""
    return {name: value for name, value in environment.items() if not name.startswith(READ_LATE)}


@contextlib.contextmanager
def _namespaces(inside):
    """Yield the folder in /proc with the namespaces that a command gets if this thread runs it behind `inside`."""
    if not inside:
        yield f"/proc/{os.getpid()}/task/{threading.get_native_id()}/ns"
        return
    command = [*inside, "sh", "-c", "echo; read _"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as shell:
        assert shell.stdout.readline(), f"{inside} failed"
        yield f"/proc/{shell.pid}/ns"


def _request(address, streams, namespaces, directory, environment, arguments=(), is_node=False):
    """Return the pid of a new child of this process. Without `arguments`, it waits for a supervisor's order."""
    request = [namespaces, os.path.abspath(directory), dict(environment), arguments, is_node]
    _adopt_orphans(True)
    try:
        with socket.socket(socket.AF_UNIX) as server:
            server.connect(address)
            socket.send_fds(server, [b"\n"], streams)
            server.sendall(json.dumps(request, default=str).encode())
            server.shutdown(socket.SHUT_WR)
            if not (answer := server.recv(32)):
                raise ConnectionError("the fork server has ended, or could not enter the namespaces")
    finally:
        _adopt_orphans(False)
    return int(answer)


def _adopt_orphans(adopts):
    assert ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(adopts)) == 0


def _import_ahead():
    """Import the commands, and the modules that a node imports at its start.

    Features that workers load at first use are left out, because importing them would start them early.
    """
    from starlette.routing import compile_path

    from raftchat.cli import COMMANDS
    from raftchat.server.drivers.routing import declared_routes

    for name in (*COMMANDS.values(), *CHILDREN, *LIBRARIES):
        importlib.import_module(name)
    for name in CHILDREN:
        del sys.modules[name]  # The node's children run them as `__main__`.
    routes = declared_routes()
    re.purge()  # Makes room in its cache for the patterns of the routes.
    for route, _ in routes:
        compile_path(route.path)


def _serve(listener, *until):
    """Fork an orphan for each connection. Returns only in that orphan, with the connection, once it is adopted."""
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # Leaves no zombies.
    while select.select([listener, *until], [], [])[0] == [listener]:
        client, _ = listener.accept()
        if os.fork():
            client.close()
            continue
        parent_pid = os.getpid()
        if os.fork():
            os._exit(0)
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        listener.close()
        while os.getppid() == parent_pid:
            time.sleep(0.002)
        return client
    os._exit(0)


def _take_request(client):
    """Take on the client's streams, namespaces, directory and environment. Returns the rest of its request."""
    with client, client.makefile() as file:
        _, streams, _, _ = socket.recv_fds(client, 1, 3)
        for number, stream in enumerate(streams):
            os.dup2(stream, number)
            os.close(stream)
        namespaces, directory, environment, arguments, is_node = json.load(file)
        for kind in ("net", "mnt"):
            with open(f"{namespaces}/{kind}") as theirs:
                # Only root may call this, even for the namespace that it is in.
                if not os.path.samestat(os.fstat(theirs.fileno()), os.stat(f"/proc/self/ns/{kind}")):
                    assert ctypes.CDLL(None).setns(theirs.fileno(), 0) == 0
        os.chdir(directory)
        os.environ.clear()
        os.environ.update(environment)
        if arguments:
            os.setsid()
        client.sendall(b"%d" % os.getpid())
    return arguments, is_node


def _show_in_proc(arguments):
    """Show these arguments and the current environment in /proc, where `raft-chat restart` reads a node's.

    Some sandboxes refuse that, so the tests of that command have the marker `no_fork`.
    """
    libc = ctypes.CDLL(None)
    libc.malloc.restype = libc.sbrk.restype = ctypes.c_ulong
    ranges = []
    for words in (map(os.fsencode, arguments), map(b"=".join, os.environb.items())):
        text = b"".join(word + b"\0" for word in words)
        start = ctypes.memmove(libc.malloc(len(text)), text, len(text))
        ranges += start, start + len(text)
    with open("/proc/self/stat") as file:
        stat = dict(enumerate(file.read().rpartition(")")[2].split(), 3))  # Numbered as in proc(5).
    code_data_and_heap = (int(stat[number]) for number in (26, 27, 45, 46, 47))
    unchanged_auxv_and_exe = 0, 0, -1
    layout = struct.pack("12QIi", *code_data_and_heap, libc.sbrk(0), int(stat[28]), *ranges, *unchanged_auxv_and_exe)
    libc.prctl(PR_SET_MM, ctypes.c_ulong(PR_SET_MM_MAP), layout, ctypes.c_ulong(len(layout)), ctypes.c_ulong(0))


def _fork_later_children(address):
    """Give this supervisor a fork server for the children that it starts after a join, a repair or a crash.

    They would be new interpreters. It needs its own server, because a process can adopt only its descendants.
    Returns that server's process.
    """
    from raftchat.ipc.spawn import die_with_parent
    from raftchat.supervisor import forks, supervisor

    async def start_child(module, child):
        ours, theirs = socket.socketpair()
        try:
            with theirs:
                pid = _request(address, [theirs.fileno(), 1, 2], f"/proc/{os.getpid()}/ns", ".", os.environ)
        except OSError:  # A shared node can outlive the folder of the address.
            ours.close()
            return await new_interpreter(module, child)
        fork = forks.Fork(pid, ours)
        await fork.start(module, child)
        return fork

    supervisor_pid = os.getpid()
    with socket.create_server(address, family=socket.AF_UNIX) as listener:
        if not (server_pid := os.fork()):
            die_with_parent(supervisor_pid)
            _take_request(_serve(listener))
            forks._run_child(supervisor_pid, socket.socket(fileno=os.dup(0)))
    new_interpreter, supervisor.start_child = supervisor.start_child, start_child
    return forks.Fork(server_pid, listener)


def main():
    gc.disable()
    _import_ahead()
    from raftchat.supervisor import forks

    listener = socket.socket(fileno=int(sys.argv[1]))
    address, own_server, code = listener.getsockname(), None, None

    @atexit.register  # The first to be registered runs last.
    def end():
        """Exit without freeing objects, which would copy all memory that is shared with the fork server."""
        if isinstance(code, int):
            forks._exit_without_teardown(code)

    gc.freeze()
    gc.enable()
    sys.argv, is_node = _take_request(_serve(listener, sys.stdin))
    sys.orig_argv, pid_of_script = [sys.executable, *sys.argv], os.getpid()
    try:
        if is_node:
            own_server = _fork_later_children(f"{address}-{uuid.uuid4().hex[:8]}")
            _show_in_proc(sys.orig_argv)
        runpy.run_path(sys.argv[0], run_name="__main__")
    except SystemExit as error:
        code = error.code
        raise
    finally:
        if own_server and os.getpid() == pid_of_script:
            own_server.discard()


if __name__ == "__main__":
    main()
