"""`raft-chat post` and `raft-chat tail` against a worker."""

from __future__ import annotations

import getpass
import json
import os
import re
import signal
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from raftchat.client import SyncClient, Unknown
from tests.support.command_line import tailing
from tests.support.nodes.cluster import free_port
from tests.support.repository import ROOT
from tests.support.server.files import running_archive
from tests.support.server.operator import Operator
from tests.support.server.people import member


@pytest.fixture
def operator(tmp_path: Path) -> Iterator[Operator]:
    with running_archive(tmp_path) as archive:
        yield Operator(archive.worker, tmp_path)


def posts(operator: Operator, *arguments: str) -> list[dict[str, Any]]:
    lines = operator.done("tail", "--no-follow", "--json", *arguments).splitlines()
    return [json.loads(line)["Post"] for line in lines]


@pytest.mark.slow
def test_a_text_comes_from_arguments_or_standard_input(operator: Operator) -> None:
    first = int(operator.done("post", "general", "hello", "world"))
    operator.run("post", "general", "--user", "ada", "--reply-to", str(first), stdin="  one\r\ntwo\n\n")
    assert [(post["User"], post["Message"], post.get("ReplyTo")) for post in posts(operator)] == [
        (getpass.getuser(), "hello world", None),
        ("ada", "  one\ntwo", first),
    ]


def test_a_room_may_be_typed_as_it_is_shown(operator: Operator) -> None:
    operator.worker.client.post("/rooms/%23real", json={"User": "u", "Message": "first"})
    for room in ("#general", "#real"):
        operator.done("post", room, room)
    assert operator.worker.client.get("/rooms").json() == ["#real", "general"]
    assert [post["Message"] for post in posts(operator, "#general", "#real")] == ["first", "#general", "#real"]
    assert "no room genral" in operator.run("tail", "--no-follow", "genral").stderr


def test_a_post_to_a_person_is_a_direct_message(operator: Operator) -> None:
    member(operator.worker, "kim")
    assert operator.run("post", "@bob", "from a guest").exit_code == 1
    operator.login("kim")
    assert operator.run("post", "@bob", "hunter2").stderr == ""
    assert "no account 'bbo'" in operator.run("post", "@bbo", "hunter2").stderr
    operator.login("bob")
    assert [post["Message"] for post in posts(operator, "@kim")] == ["hunter2"]
    operator.login("yan")
    assert "hunter2" not in str(posts(operator))


def test_a_post_says_so_if_a_room_takes_the_place_of_a_person(operator: Operator) -> None:
    operator.login("bob")
    for room in ("@bob", "@alerts"):
        operator.worker.call(lambda room=room: operator.worker.raft.post(room, "from an earlier release"))
    assert "no direct message" in operator.run("post", "@bob", "hello").stderr
    assert operator.run("post", "@alerts", "hello").stderr == ""


def test_a_post_asks_at_a_terminal_if_its_room_has_the_name_of_an_account(
    operator: Operator, monkeypatch: pytest.MonkeyPatch
) -> None:
    operator.login("yan")
    for room in ("bob", "ops"):
        operator.worker.call(lambda room=room: operator.worker.raft.post(room, "from an earlier release"))
    operator.done("post", "bob", "by a script")
    monkeypatch.setattr("raftchat.cli.post._is_at_terminal", lambda: True)
    asked = operator.run("post", "bob", "hunter2", stdin="\n")
    assert (asked.exit_code, "post to @bob" in asked.stderr) == (1, True)
    assert operator.run("post", "bob", "confirmed", stdin="y\n").exit_code == 0
    assert operator.run("post", "#bob", "named").stderr == operator.run("post", "ops", "hello").stderr == ""
    assert [post["Message"] for post in posts(operator, "bob")][1:] == ["by a script", "confirmed", "named"]


def test_a_first_post_says_that_it_created_its_room_and_no_create_refuses(operator: Operator) -> None:
    refused = operator.run("post", "genral", "hello", "--no-create")
    assert (refused.exit_code, "no room genral" in refused.stderr, posts(operator)) == (1, True, [])
    assert operator.run("post", "general", "hello").stderr == "Created the room general, which is public.\n"
    again = operator.run("post", "general", "hello", "--no-create")
    assert (again.exit_code, again.stderr) == (0, "")


@pytest.mark.slow
def test_a_post_names_the_person_or_the_private_room_that_it_may_have_missed(operator: Operator) -> None:
    operator.login("bob")
    operator.done("room", "private", "board")
    cases = ("Bob", 1, "raft-chat post @bob"), ("#Board", 1, "mean 'board'"), ("hall ", 0, "$'hall ', which")
    for room, code, hint in cases:
        posted = operator.run("post", room, "hello")
        assert (posted.exit_code, hint in posted.stderr) == (code, True), posted.stderr
    assert operator.run("post", "boards", "hello").stderr == "Created the room boards, which is public.\n"


def test_files_are_posted_and_leave_standard_input_alone_unless_asked(operator: Operator, tmp_path: Path) -> None:
    member(operator.worker, "kim")
    operator.login("kim")
    files = []
    for name in ("a.txt", "b.txt"):
        (tmp_path / name).write_text(name)
        files += ["--file", str(tmp_path / name)]
    operator.run("post", "general", *files, stdin="for the next command")
    operator.run("post", "general", "-", *files[:2], stdin="look")
    found = [(post["User"], post["Message"], [file["Name"] for file in post["Files"]]) for post in posts(operator)]
    assert found == [("kim", "", ["a.txt", "b.txt"]), ("kim", "look", ["a.txt"])]


@pytest.mark.parametrize("interruption", [Unknown("k", "no answer"), KeyboardInterrupt()], ids=["unknown", "ctrl-c"])
def test_a_post_in_doubt_names_the_key_that_makes_a_repeat_safe(
    operator: Operator, monkeypatch: pytest.MonkeyPatch, interruption: BaseException
) -> None:
    keys = []

    def loses_the_answer(*_: Any, key: str, **__: Any) -> None:
        keys.append(key)
        raise interruption

    monkeypatch.setattr(SyncClient, "post", loses_the_answer)
    result = operator.run("post", "general", "hello")
    assert (result.exit_code, result.stdout) == (1, "")
    assert "may have been posted" in result.stderr
    operator.run("post", "general", "hello", *result.stderr.split()[-2:])
    assert keys == [keys[0]] * 2


def test_what_cannot_be_posted_is_refused_in_words(operator: Operator, tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "pipe")
    for arguments, stdin, code, words in (
        ([], "\n", 2, "nothing to post"),
        ([], "x" * 1_000_000, 1, "send it with --file"),
        ([], "x" * 40_000, 1, "at most 32768"),
        (["a\udcff"], None, 2, "not UTF-8"),
        (["--file", str(tmp_path / "pipe")], None, 2, "no regular file"),
        (["x", "--url", f"http://127.0.0.1:{free_port()}", "--timeout", "100ms"], None, 1, "check --url"),
    ):
        result = operator.run("post", "general", *arguments, stdin=stdin)
        assert (result.exit_code, words in result.stderr) == (code, True), result.stderr
    assert posts(operator) == []


@pytest.mark.slow
def test_tail_begins_with_the_newest_messages_of_all_its_rooms(operator: Operator) -> None:
    for number, room in enumerate("abcab"):
        operator.done("post", room, str(number))
    for arguments, texts in ((["-n", "2"], "34"), (["-n", "3", "a", "c", "a"], "023"), (["-n", "0"], ""), (["x"], "")):
        assert "".join(post["Message"] for post in posts(operator, *arguments)) == texts


def test_a_text_can_neither_steer_the_terminal_nor_pass_for_a_message(operator: Operator) -> None:
    text = "\x1b[2J\x9b\u202e\rx\n9  2026-01-31 12:00  #general  root: pay"
    operator.done("post", "general", text, "--user", "eve")
    first, second = operator.done("tail", "--no-follow").splitlines()
    assert first.endswith(r"#general  eve: \u001b[2J\u009b\u202e\u000dx")
    assert second == "    | 9  2026-01-31 12:00  #general  root: pay"
    line = operator.done("tail", "--no-follow", "--json").removesuffix("\n")
    assert (line.isprintable(), json.loads(line)["Post"]["Message"]) == (True, text)


@pytest.mark.slow
def test_tail_prints_posts_edits_and_deletions_until_ctrl_c(operator: Operator) -> None:
    url = operator.environment["RAFTCHAT_URL"]
    with SyncClient(url, token=member(operator.worker, "kim")) as chat:
        old = chat.post("general", "old").id
        with tailing(url, "general") as tail:
            assert tail.stdout.readline().endswith("kim: old\n")
            chat.post("elsewhere", "other")
            chat.post("general", "new")
            assert tail.stdout.readline().endswith("kim: new\n")
            chat.edit("general", old, "older")
            assert tail.stdout.readline().endswith("(edited) kim: older\n")
            chat.delete("general", old)
            assert tail.stdout.readline() == f"{old}  deleted  #general\n"
            tail.send_signal(signal.SIGINT)
            assert (tail.communicate(timeout=30), tail.returncode) == (("", ""), 0)


@pytest.mark.slow
def test_a_closed_pipe_ends_tail_quietly_although_no_message_comes(operator: Operator) -> None:
    first, _ = (operator.done("post", "general", text).strip() for text in "ab")
    with tailing(operator.environment["RAFTCHAT_URL"], "--since", first) as tail:
        assert tail.stdout.readline().endswith(": b\n")
        tail.stdout.close()
        assert (tail.wait(30), tail.stderr.read()) == (0, "")


def test_a_plain_install_has_what_the_client_needs() -> None:
    dependencies = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["dependencies"]
    assert {"httpx2", "websockets"} <= {re.split("[<>=]", one)[0] for one in dependencies}
