"""Moves a test into an empty network namespace, where commands without --url can find only the test's own nodes."""

from __future__ import annotations

import contextlib
import ctypes
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import httpx2
import pytest

from tests.support.command_line import invoke
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.third_party import require
from tests.support.stand_ins.authenticator import app_code

PASSWORD = "correct horse"
STRANGER = 65534
_CLONE_NEWNET = 0x40000000


@contextlib.contextmanager
def own_machine() -> Iterator[None]:
    """Run the block in a new network namespace, without a URL or a token in the environment. Skips unless root."""
    require("ip")
    libc = ctypes.CDLL(None)
    with open("/proc/self/ns/net") as before, pytest.MonkeyPatch.context() as patch:
        if libc.unshare(_CLONE_NEWNET):
            pytest.skip("only root can create a network namespace")
        try:
            assert not os.path.samestat(os.stat("/proc/self/ns/net"), os.fstat(before.fileno())), "not the main thread"
            subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
            for name in ("RAFTCHAT_URL", "RAFTCHAT_TOKEN", "RAFTCHAT_TOKEN_FILE"):
                patch.delenv(name, raising=False)
            yield
        finally:
            assert libc.setns(before.fileno(), _CLONE_NEWNET) == 0


@contextlib.contextmanager
def own_cluster(size: int, *flags: str) -> Iterator[Cluster]:
    """A cluster on `own_machine` that is not started yet."""
    with own_machine(), Cluster(size, *flags) as cluster:
        password_file(cluster[1]).write_text(PASSWORD)
        yield cluster


def password_file(node: Node) -> Path:
    return node.directory / "password"


@contextlib.contextmanager
def as_user(uid: int) -> Iterator[None]:
    os.seteuid(uid)
    try:
        yield
    finally:
        os.seteuid(0)


def succeeds(*arguments: object) -> str:
    """Run a command in this process, and return its stdout."""
    result = invoke(*map(str, arguments))
    assert result.exit_code == 0, f"{arguments}: {result.output}"
    return result.stdout.strip()


def fails(*arguments: object) -> str:
    """Run a command that must exit with 1 in this process, and return all its output as one line."""
    result = invoke(*map(str, arguments))
    assert result.exit_code == 1, f"{arguments}: {result.output}"
    return " ".join(result.output.split())


def add_administrator(node: Node, name: str = "alice") -> None:
    succeeds("user", "add", name, "--admin", "--password-file", password_file(node))


def ask(node: Node, method: str, path: str, body: object = None, token: str = "") -> httpx2.Response:
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    return httpx2.request(method, node.url + path, json=body, headers=headers, timeout=30, verify=node.verify)


def log_in(node: Node, name: str = "alice", password: str = PASSWORD) -> str:
    return str(ask(node, "POST", "/login", {"User": name, "Password": password}).raise_for_status().json()["Token"])


def add_app(node: Node, token: str, password: str = PASSWORD) -> None:
    """Set up an authenticator app for the token's account."""
    secret = ask(node, "POST", "/me/totp", {"Password": password}, token).json()["Secret"]
    ask(node, "PUT", "/me/totp", {"Code": app_code(secret)}, token).raise_for_status()
