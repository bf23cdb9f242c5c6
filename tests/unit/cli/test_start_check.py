"""`serve --check` refuses the options with which a running node would not start again."""

from __future__ import annotations

import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftchat.datadir import incarnation, lock_file, ownership
from tests.support.command_line import invoke
from tests.support.nodes.own_machine import STRANGER, as_user, own_machine

URL = "http://127.0.0.1:12379"


@pytest.fixture
def directory(tmp_path: Path) -> Iterator[Path]:
    """The data directory of a single node."""
    ownership.bootstrap(str(tmp_path / "data"), 1, [URL])
    incarnation.begin(str(tmp_path / "data"), "")
    (tmp_path / "data" / lock_file.FILE_NAME).touch()
    with own_machine():
        yield tmp_path / "data"


def refusal(directory: Path, *flags: str) -> str:
    """Return the output if the check fails, or else an empty string."""
    result = invoke("serve", "--check", "--data-dir", str(directory), "--cluster", URL, "--port", "12380", *flags)
    return result.output if result.exit_code else ""


def strangers_listener(host: str, port: int) -> socket.socket:
    with as_user(STRANGER):
        sock = socket.socket()
    sock.bind((host, port))
    sock.listen()
    return sock


def test_single_node_is_refused_a_longer_cluster_list(directory: Path) -> None:
    assert "holds a cluster of one node" in refusal(directory, "--cluster", f"{URL},http://127.0.0.1:22379")


def test_host_of_another_machine_is_refused(directory: Path) -> None:
    assert "10.9.9.9" in refusal(directory, "--host", "10.9.9.9")


def test_port_is_refused_only_if_another_user_has_it_at_the_same_address(directory: Path) -> None:
    with socket.create_server(("127.0.0.1", 12380)):
        assert not refusal(directory)
    with strangers_listener("127.0.0.2", 12380):
        assert not refusal(directory)
    with strangers_listener("127.0.0.1", 12380):
        assert "is in use by another program" in refusal(directory)


def test_domain_is_refused_while_a_proxy_has_port_443(directory: Path) -> None:
    with socket.create_server(("", 80)):
        assert not refusal(directory, "--domain", "chat.example.org")
        with strangers_listener("", 443):
            assert "port 443 is in use" in refusal(directory, "--domain", "chat.example.org")


def test_peer_url_is_refused_if_its_address_is_foreign_or_its_port_taken(directory: Path) -> None:
    assert "has no address 10.9.9.9" in refusal(directory, "--cluster", "http://10.9.9.9:12379")
    assert "also the port of this node's peer URL" in refusal(directory, "--port", "12379")
    assert "also the port of this node's peer URL" in refusal(directory, "--port", "12379", "--host", "0.0.0.0")
    assert not refusal(directory, "--port", "12379", "--host", "127.0.0.2")
    with strangers_listener("127.0.0.1", 12379):
        assert "peer port: 127.0.0.1:12379 is in use" in refusal(directory)


def test_single_node_may_move_to_a_network_address_and_gets_no_key_from_the_check(directory: Path) -> None:
    subprocess.run(["ip", "address", "add", "10.9.9.9/32", "dev", "lo"], check=True)
    with socket.create_server(("127.0.0.1", 12379)):
        assert not refusal(directory, "--cluster", "http://10.9.9.9:12379")
    assert not (directory / "cluster.key").exists()


def test_member_at_a_network_address_is_refused_without_its_key(directory: Path, tmp_path: Path) -> None:
    subprocess.run(["ip", "address", "add", "10.9.9.9/32", "dev", "lo"], check=True)
    cluster = ["http://10.9.9.9:12379", "http://10.9.9.8:12379"]
    ownership.bootstrap(str(tmp_path / "member"), 1, cluster)
    assert "--cluster-key-file" in refusal(tmp_path / "member", "--cluster", ",".join(cluster))
    (tmp_path / "member/cluster.key").touch(0o600)
    (tmp_path / "member/cluster.key").write_text("0123456789abcdef" * 4)
    assert not refusal(tmp_path / "member", "--cluster", ",".join(cluster))


def test_a_bucket_without_any_keys_brings_a_warning(directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"):
        monkeypatch.delenv(name, raising=False)
    flags = "--cluster", URL, "--port", "12380", "--files-bucket", "http://127.0.0.1:1/chat"
    result = invoke("serve", "--check", "--data-dir", str(directory), *flags)
    assert (result.exit_code, "neither --files-bucket-keys" in " ".join(result.stderr.split())) == (0, True)


@pytest.mark.parametrize(
    "line", ["AWS_SECRET_ACCESS_KEY=hush", "export AWS_ACCESS_KEY_ID=hush", "aws_session_token = hush"]
)
def test_a_file_of_keys_that_is_given_as_the_configuration_is_not_quoted(tmp_path: Path, line: str) -> None:
    (path := tmp_path / "bucket.keys").write_text(f"{line}\n")
    result = invoke("serve", "--check", "--config", str(path))
    assert (result.exit_code, "hush" in result.output) == (2, False), result.output


@pytest.mark.parametrize(
    ("text", "warning"),
    [(None, "No such file"), ("id:hush", "NAME=value"), ("AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=hush", "")],
    ids=["missing", "malformed", "usable"],
)
def test_unusable_bucket_keys_bring_a_warning_but_no_refusal(directory: Path, text: str | None, warning: str) -> None:
    keys = directory.parent / "bucket.keys"
    if text is not None:
        keys.write_text(text)
    flags = "--files-bucket", "http://127.0.0.1:1/chat", "--files-bucket-keys", str(keys)
    result = invoke("serve", "--check", "--data-dir", str(directory), "--cluster", URL, "--port", "12380", *flags)
    assert (result.exit_code, "cannot use the bucket" in result.stderr) == (0, bool(warning)), result.output
    assert warning in result.stderr
    assert "hush" not in result.output
