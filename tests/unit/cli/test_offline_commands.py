"""An operator's offline commands: their output, its stream, and their exit codes."""

from __future__ import annotations

import io
import json
import os
import re
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest

from raftchat.cli import output
from raftchat.cli.serve import progress_bar
from raftchat.datadir import identity
from tests.support.command_line import every_command, invoke
from tests.support.storage.data_dir import DataDir, flip

THREE = "http://127.0.0.1:12379,http://127.0.0.1:22379,http://127.0.0.1:32379"


@pytest.fixture
def stopped(tmp_path: Path) -> DataDir:
    directory = DataDir(tmp_path / "node")
    directory.post("a", 90)
    directory.seal()
    directory.post("b", 10)
    directory.close()
    return directory


def test_verify(stopped: DataDir) -> None:
    result = invoke("verify", str(stopped.path))
    assert result.exit_code == 0
    assert result.stdout.endswith(f"100 records, up to entry {stopped.log_last_index} of term 3: all is well\n")
    assert [json.loads(line)["Message"] for line in result.stderr.splitlines()] == [f"Reading {stopped.path}"]


def test_verify_ends_with_3_if_something_could_not_be_understood(stopped: DataDir) -> None:
    """That is no proof of rot: a stranger's file."""
    (stopped.path / "log" / "notes.log").write_bytes(b"not ours")
    result = invoke("verify", str(stopped.path))
    assert result.exit_code == 3
    assert "unreadable: " in result.stdout
    assert "(move it away)" in result.stdout


def test_verify_says_where_and_ends_with_4(stopped: DataDir) -> None:
    path = stopped.path / "identity"
    path.write_bytes(path.read_bytes().replace(b"Epoch", b"epoch"))
    result = invoke("verify", str(stopped.path))
    assert result.exit_code == 4
    assert f"corrupt: {path}: checksum does not match" in result.stdout
    assert result.stdout.endswith(": 1 fault\n")
    result = invoke("verify", "--json", str(stopped.path))
    assert result.exit_code == 4
    document = json.loads(result.stdout)
    assert document["OK"] is False
    assert document["Corrupt"][0]["Path"] == str(path)


@pytest.mark.parametrize(
    ("arguments", "code", "words"),
    [
        (["verify", "nowhere"], 3, "nowhere: No such file or directory"),
        (["verify", "."], 3, "is not a data directory of raft-chat"),
        (["verify"], 2, "Missing argument"),
        (["backup", "copy", "--data-dir", "nowhere"], 2, "name the node's data directory with --data-dir"),
        (["restore", "nowhere"], 2, "does not exist"),
        (["restore", "."], 3, "has no identity file"),
        (["restore", ".", "--id", "2"], 2, "--id 2 is outside --cluster, which names 1"),
        (
            ["restore", ".", "--cluster", "http://127.0.0.1:1,,http://127.0.0.1:3"],
            2,
            "a new cluster has no removed ids",
        ),
        (["restore", ".", "--epoch", "1"], 2, "--epoch"),
        (["room", "list", "--url", "ftp://x"], 2, "is not a URL"),
        (["room", "list", "--url", "http://127.0.0.1:1"], 1, "no node answers at http://127.0.0.1:1"),
    ],
)
def test_what_is_wrong_is_said(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, arguments: list[str], code: int, words: str
) -> None:
    monkeypatch.chdir(tmp_path)
    result = invoke(*arguments)
    assert result.exit_code == code, result.output
    assert words in result.stderr
    assert "Traceback" not in result.stderr


def test_backup_and_restore(stopped: DataDir, tmp_path: Path) -> None:
    copy, new = str(tmp_path / "copy"), str(tmp_path / "new")
    result = invoke("backup", copy, "--data-dir", str(stopped.path))
    assert result.exit_code == 0
    assert result.stdout.startswith(f"{copy}: up to entry {stopped.log_last_index}; ")
    assert invoke("backup", copy, "--data-dir", str(stopped.path)).exit_code == 3
    assert invoke("verify", copy).exit_code == 0
    result = invoke("restore", copy, "--data-dir", new, "--cluster", THREE, "--id", "2")
    assert result.exit_code == 0, result.output
    assert f"{new}: 100 messages in 2 rooms, up to entry {stopped.log_last_index}" in result.stdout
    assert f"start it: raft-chat --id 2 --cluster {THREE} --data-dir {new} --port PORT" in result.stdout
    # The lines for the other nodes make members of the same cluster.
    lines = [line for line in result.stdout.splitlines() if line.startswith("node ")]
    assert [line.partition(":")[0] for line in lines] == ["node 1", "node 3"]
    other = invoke(*lines[1].split()[3:], "--data-dir", str(tmp_path / "other"))
    assert other.exit_code == 0, other.output
    made, its = identity.load(new), identity.load(str(tmp_path / "other"))
    assert made is not None
    assert its is not None
    assert (made.cluster_id, made.epoch, its.member_id) == (its.cluster_id, its.epoch, 3)
    assert made.epoch > 1
    result = invoke("restore", copy, "--data-dir", new, "--cluster", THREE)
    assert result.exit_code == 3
    assert "holds a node's data: keep it, and choose a new directory" in result.stderr


def test_restore_up_to_a_fault_and_without_retention(stopped: DataDir, tmp_path: Path) -> None:
    """Exit code 4 with the file, until it is asked for; the lines for the other nodes carry the same flags."""
    path = stopped.log_path()
    flip(path, 64 + 48 + 20)
    new = str(tmp_path / "new")
    result = invoke("restore", str(stopped.path), "--data-dir", new)
    assert result.exit_code == 4
    assert f"{path}: byte 64: " in result.stderr
    assert "--up-to-fault" in result.stderr
    flags = ["--up-to-fault", "--no-retention"]
    result = invoke("restore", str(stopped.path), "--data-dir", new, "--cluster", THREE, *flags)
    assert result.exit_code == 0, result.output
    assert f"lost: {path}: byte 64: " in result.stdout
    lines = [line for line in result.stdout.splitlines() if line.startswith("node ")]
    assert all(" ".join(flags) in line for line in lines)
    other = invoke(*lines[1].split()[3:], "--data-dir", str(tmp_path / "other"))
    assert other.exit_code == 0, other.output
    made, its = identity.load(new), identity.load(str(tmp_path / "other"))
    assert made is not None
    assert its is not None
    assert made.cluster_id == its.cluster_id


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


def test_progress_with_bytes_and_time_left_on_a_terminal(monkeypatch: pytest.MonkeyPatch) -> None:
    terminal = Terminal()
    monkeypatch.setattr("sys.stderr", terminal)
    with output.progress("Reading") as on_progress:
        for done in range(0, 11 * 2**20, 2**20):
            on_progress(done, 10 * 2**20)
    assert "Reading" in terminal.getvalue()
    assert "10.0 MiB of 10.0 MiB" in terminal.getvalue()
    assert "100%" in terminal.getvalue()


def test_the_bar_of_a_node_leaves_its_line_to_others() -> None:
    terminal = Terminal()
    draw = progress_bar("Receiving", terminal)
    draw(0, 3 * 2**30, None)
    draw(2**30, 3 * 2**30, 80)
    draw(3 * 2**30, 3 * 2**30, 0)
    assert terminal.getvalue().split("\x1b[K") == [
        "",
        "Receiving  [--------------------]   0%  0 B of 3.0 GiB\r",
        "Receiving  [######--------------]  33%  0:01:20  1.0 GiB of 3.0 GiB\r",
        "",
    ]


def test_colours_only_where_they_are_wanted(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("NO_COLOR", raising=False)
    assert output.red("x") == "x"
    monkeypatch.setattr("sys.stdout", Terminal())
    assert output.red("x") == "\x1b[31mx\x1b[0m"
    monkeypatch.setenv("NO_COLOR", "1")
    assert output.red("x") == "x"


@pytest.mark.parametrize("command", ["verify", "backup", "restore", "room list"])
def test_help_has_examples(command: str) -> None:
    result = invoke(*command.split(), "--help")
    assert result.exit_code == 0
    assert f"  raft-chat {command}" in result.stdout
    assert "Exit codes:" in result.stdout


@pytest.mark.parametrize("command", list(every_command()))
def test_each_command_shows_how_it_is_written(command: str) -> None:
    result = invoke(*command.split(), "--help")
    typed = "--id" if command == "serve" else command
    assert re.search(rf"^ +(\w+=\S+ )?raft-chat {typed}", result.stdout, re.M)


@pytest.mark.parametrize("command", ["", *every_command()])
def test_help_fits_on_a_terminal_of_80_columns(command: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "80")
    lines = invoke(*command.split(), "--help").stdout.splitlines()
    assert not [line for line in lines if len(line) > 80]
    assert not [line for line in lines if re.match(r"  [\w-]+ .*\.\.\.$", line)], "a sentence in a list that is cut off"


@pytest.mark.slow
def test_examples_name_the_ports_of_the_quick_start() -> None:
    """Or those of the nodes beside it. The defaults are others."""
    text = "".join(invoke(*command.split(), "--help").stdout for command in ["", *every_command()])
    ports = set(re.findall(r"http://127\.0\.0\.1:(\d+)", re.sub(r"\[default:[^]]*\]", "", text)))
    assert ports == {f"{node}23{kind}" for node in (1, 2, 3, 4, 5) for kind in (79, 80)} & ports
    assert {"12379", "12380"} <= ports


NAMES = [f"room {number:04}" for number in range(2500)]


class Rooms(BaseHTTPRequestHandler):
    """As a node answers `GET /rooms`."""

    def do_GET(self) -> None:
        query = {name: values[0] for name, values in parse_qs(urlsplit(self.path).query).items()}
        if query.get("prefix") == "bad":
            return self._answer(503, {"detail": "There is no leader."})
        rooms = [name for name in NAMES if name > query.get("after", "")]
        limit = int(query["limit"])
        assert query["details"] == "true"
        page = [
            {
                "Name": name,
                "Messages": 3,
                "Bytes": 2048,
                "FirstID": 1,
                "LastID": 9,
                "LastPostedAt": "2026-01-02T03:04:05.678Z",
            }
            for name in rooms[:limit]
        ]
        return self._answer(200, page, {"Link": '</rooms>; rel="next"'} if len(rooms) > limit else {})

    def _answer(self, status: int, body: Any, headers: dict[str, str] | None = None) -> None:
        data = json.dumps(body).encode()
        self.send_response(status)
        for name, value in (headers or {}).items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, format: str, *arguments: Any) -> None:
        pass


@pytest.fixture
def server() -> Iterator[str]:
    with HTTPServer(("127.0.0.1", 0), Rooms) as http:
        thread = threading.Thread(target=http.serve_forever, args=(0.01,))
        thread.start()
        yield f"http://127.0.0.1:{http.server_port}"
        http.shutdown()
        thread.join()


@pytest.mark.slow
def test_room_list_asks_for_page_after_page(server: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:1")
    result = invoke("room", "list", "--url", server + "/")
    assert result.exit_code == 0, result.output
    lines = result.stdout.splitlines()
    assert len(lines) == 1 + len(NAMES)
    assert lines[1].split() == ["3", "2.0", "KiB", "2026-01-02T03:04:05.678Z", "room", "0000"]
    result = invoke("room", "list", "--url", server, "--json")
    assert [room["Name"] for room in json.loads(result.stdout)] == NAMES


def test_room_list_says_what_the_node_said(server: str) -> None:
    result = invoke("room", "list", "--url", server, "--prefix", "bad")
    assert result.exit_code == 1
    assert result.stderr == f"Error: {server} answers 503: There is no leader.\n"
    assert result.stdout == ""


def test_nothing_is_left_where_a_command_was_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    invoke("restore", ".")
    invoke("verify", "nowhere")
    assert os.listdir(tmp_path) == []
