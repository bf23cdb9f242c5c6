"""Each of `examples/`, as its docstring says to run it, against a real node."""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import IO

import httpx2
import pytest

from tests.support.examples import EXAMPLES, finish
from tests.support.nodes.administrator import Admin
from tests.support.nodes.cluster import Node
from tests.support.plain import NO_TLS
from tests.support.storage.exports import Outcome
from tests.support.waiting import wait_for

pytestmark = pytest.mark.sampled(2, group="examples")


@contextlib.contextmanager
def running(output: IO[str], name: str, *arguments: str) -> Iterator[None]:
    """It runs in the folder of its output, where a bot keeps its position."""
    command = [sys.executable, str(EXAMPLES / name), *arguments]
    process = subprocess.Popen(command, cwd=Path(output.name).parent, stdout=output, text=True)
    try:
        yield
    finally:
        process.terminate()
        process.wait(10)


@pytest.mark.sampled(1, group="long")
def test_what_is_exported_can_be_imported_and_an_import_again_posts_nothing_twice(node: Node, tmp_path: Path) -> None:
    rooms = ("general", "größe", "a b")
    lines = [{"RoomName": rooms[n % 3], "User": "ada", "Message": f"line\n{n}"} for n in range(300)]
    file = tmp_path / "history.jsonl"
    file.write_text("".join(json.dumps(line) + "\n" for line in lines))
    for before in ("", ", 300 of them were there before"):
        name, said = finish("import_jsonl.py", "--url", node.url, str(file)).stderr.splitlines(keepends=True)
        assert name.startswith(f"Import {file}. ")
        assert said.startswith("300 messages in ")
        assert said.endswith(f" s{before}\n")
    exported = [json.loads(line) for line in finish("export.py", "--url", node.url).stdout.splitlines()]
    assert len(exported) == 300
    for room in rooms:
        kept = [line for line in exported if line["RoomName"] == room]
        assert [line["Message"] for line in kept] == [line["Message"] for line in lines if line["RoomName"] == room]
        one = [json.loads(line) for line in finish("export.py", "--url", node.url, room).stdout.splitlines()]
        assert one == kept
    assert exported[0].keys() == {"RoomName", "ID", "PostedAt", "User", "Message"}


def imported(node: Node, file: Path, *options: str) -> str:
    """What the import says at its end."""
    return finish("import_jsonl.py", "--url", node.url, *options, str(file)).stderr.splitlines()[-1]


def test_an_import_into_a_closed_team_creates_rooms_only_if_it_is_asked_to(new_cluster, tmp_path, monkeypatch) -> None:
    admin = Admin(new_cluster(1, "--auth", "required"))
    monkeypatch.setenv("RAFTCHAT_TOKEN", admin.token)
    (file := tmp_path / "history.jsonl").write_text('{"RoomName":"ops","Message":"hello"}\n')
    assert "room create ops" in finish("import_jsonl.py", "--url", admin.node.url, str(file), code=1).stderr
    assert imported(admin.node, file, "--create-rooms").startswith("1 messages in ")


def test_files_of_one_name_are_two_imports_and_equal_lines_of_one_two_messages(node: Node, tmp_path: Path) -> None:
    """Also if one has grown by the time that it is imported again, was moved and was saved in another way."""
    line = json.dumps({"RoomName": "daily", "User": "bot", "Message": "good morning"}) + "\n"
    files = [tmp_path / day / "daily.jsonl" for day in ("mon", "tue")]
    for file in files:
        file.parent.mkdir()
        file.write_text(line * 2)
        assert "before" not in imported(node, file)
    assert node.texts("daily") == ["good morning"] * 4
    moved = tmp_path / "daily.jsonl"
    moved.write_text((line * 3).replace('": "', '":"').replace("\n", "\r\n"), encoding="utf-8-sig")
    last = imported(node, moved, "--name", str(files[0]))
    assert last.startswith("3 messages in ")
    assert last.endswith("2 of them were there before")
    assert node.texts("daily") == ["good morning"] * 5


def test_an_import_is_continued_by_its_name_though_its_first_line_was_corrected(node: Node, tmp_path: Path) -> None:
    file = tmp_path / "history.jsonl"
    good = '{"RoomName":"r","User":"ada","Message":"hello"}\n'
    file.write_text("no JSON\n" + good)
    first, *_ = finish("import_jsonl.py", "--url", node.url, str(file), code=1).stderr.splitlines()
    file.write_text(good * 2)
    said = imported(node, file, "--name", first.rpartition(" ")[2])
    assert said.endswith("1 of them were there before")
    assert node.texts("r") == ["hello"] * 2


def test_a_pipe_is_imported_and_a_folder_is_refused_in_a_line(node: Node, tmp_path: Path) -> None:
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    line = '{"RoomName":"r","User":"ada","Message":"hello"}\n'
    writer = threading.Thread(target=pipe.write_text, args=(line * 3,))
    writer.start()
    assert imported(node, pipe).startswith("3 messages in ")
    writer.join()
    _, *said = finish("import_jsonl.py", "--url", node.url, str(tmp_path), code=1).stderr.splitlines()
    assert len(said) == 2
    assert "Is a directory" in said[0]


def test_an_import_that_the_first_version_began_is_continued_by_the_files_name(node: Node, tmp_path: Path) -> None:
    """Its keys are told here, as that version made them."""
    lines = [{"RoomName": "r", "User": "Zoë", "Message": f"line {n}"} for n in range(3)]
    file = tmp_path / "daily.jsonl"
    file.write_text("".join(json.dumps(line) + "\n" for line in lines))
    keys = [
        "438538fce61be3022f40ddbdd04758b497fe73904275ad8d3a29040346076ac5",
        "5895fd821a82380963c54b1ac6eea91f1617db3a7bbd9c222e1152f08994c41d",
    ]
    for line, key in zip(lines, keys, strict=False):
        body = {"User": line["User"], "Message": line["Message"]}
        posted = httpx2.post(f"{node.url}/rooms/r", json=body, headers={"Idempotency-Key": key}, verify=NO_TLS)
        assert posted.status_code == 201
    assert imported(node, file, "--name", "daily.jsonl").endswith("2 of them were there before")
    assert node.texts("r") == ["line 0", "line 1", "line 2"]


def test_an_export_is_utf_8_and_exact_whatever_the_systems_encoding_is(node: Node) -> None:
    text = "größe ✓ \x1b[2J\x9b\u202e\u2028"
    node.must_post("größe", text)
    latin = {"LC_ALL": "C", "PYTHONUTF8": "0", "PYTHONCOERCECLOCALE": "0", "PYTHONIOENCODING": "latin-1"}
    line = finish("export.py", "--url", node.url, **latin).stdout.removesuffix("\n")
    assert line.isprintable()
    assert (json.loads(line)["RoomName"], json.loads(line)["Message"]) == ("größe", text)


def test_a_reader_that_has_gone_ends_an_export_quietly(node: Node, tmp_path: Path) -> None:
    for _ in range(9):
        node.must_post("general", "x" * 30_000)
    command = [sys.executable, str(EXAMPLES / "export.py"), "--url", node.url]
    with (tmp_path / "errors").open("w+") as errors:
        export = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=errors)
        assert export.stdout is not None
        export.stdout.read(1)
        export.stdout.close()
        assert export.wait(60) == 128 + 13
        errors.seek(0)
        assert errors.read() == ""


@pytest.mark.sampled(1, group="long")
def test_examples_are_an_accounts_by_its_password_or_a_token(node: Node, tmp_path: Path) -> None:
    who = {"User": "zoe", "Password": "correct horse"}
    with httpx2.Client(base_url=node.url, verify=NO_TLS) as client:
        assert client.post("/users", json=who).status_code == 201
        login = client.post("/login", json=who).json()
        token = {"Authorization": f"Bearer {login['Token']}"}
        assert client.put("/rooms/board", json={"Private": True}, headers=token).status_code == 201
        lines, password, saved = tmp_path / "lines", tmp_path / "password", tmp_path / "token"
        lines.write_text('{"RoomName":"board","Message":"between us"}')
        password.write_text("correct horse\r\n", encoding="utf-8-sig")
        saved.write_text(login["Token"] + "\n")
        by_password = ["--url", node.url, "--user", "zoe", "--password-file", str(password)]
        finish("import_jsonl.py", *by_password, str(lines))
        exported = finish("export.py", *by_password).stdout
        assert json.loads(exported)["User"] == "zoe"
        assert finish("export.py", "--url", node.url, RAFTCHAT_TOKEN_FILE=str(saved)).stdout == exported
        assert finish("export.py", RAFTCHAT_URL=node.url, RAFTCHAT_TOKEN=login["Token"]).stdout == exported
        assert finish("export.py", "--url", node.url).stdout == ""
        # What they logged in to, they logged out of.
        assert len(client.get("/me/sessions", headers=token).json()) == 1
    password.write_text("wrong")
    refused = finish("export.py", *by_password, code=1).stderr
    assert "login_failed" in refused
    assert len(refused.splitlines()) == 1


def test_bad_lines_of_an_import_are_named_and_the_others_posted(node: Node, tmp_path: Path) -> None:
    good = [json.dumps({"RoomName": "r", "User": "ada", "Message": f"line {n}"}) for n in range(3)]
    bad = ["no JSON", '"text"', '{"RoomName":"r","User":"ada"}', '{"RoomName":"a/b","User":"ada","Message":"x"}']
    bad += ['{"RoomName":"","User":"ada","Message":"x"}', '{"RoomName":"\\ud800","User":"ada","Message":"x"}']
    file = tmp_path / "history.jsonl"
    file.write_text("\n".join([good[0], *bad, good[1], "", "[" * 100_000, good[2]]))
    _, *failed, last = finish("import_jsonl.py", "--url", node.url, str(file), code=1).stderr.splitlines()
    named = {int(line.removeprefix(f"{file}:").partition(":")[0]) for line in failed}
    assert named == {2, 3, 4, 5, 6, 7, 10}
    assert last.startswith("3 messages in ")
    assert last.endswith(", 7 lines failed")
    assert node.texts("r") == ["line 0", "line 1", "line 2"]
    # One for all that is left if no node is there any more.
    node.stop()
    failed = finish("import_jsonl.py", "--url", node.url, "--patience", "1", str(file), code=1).stderr.splitlines()
    assert [line.partition(":")[0] for line in failed[-2:-1]] == ["broken off, start it again to go on"]


def test_a_bot_answers_also_what_came_while_it_was_down(node: Node, tmp_path: Path) -> None:
    with (tmp_path / "bot").open("w") as output, running(output, "bot.py", "games", node.url):
        answers = lambda: [m for m in node.history("games") if m["User"] == "dice"]  # noqa: E731
        # It hears what is said once it is there; until then it is asked again.
        wait_for("an answer", lambda: node.must_post("games", "!roll 2d6") and answers(), 60, 0.2)
        assert answers()[0]["Message"].startswith("[")
    node.must_post("games", "!roll 7d1")
    with (tmp_path / "bot").open("w") as output, running(output, "bot.py", "games", node.url):
        wait_for("the answer to what it missed", lambda: answers()[-1]["Message"].count(",") == 6, 60)


def test_a_bot_that_is_started_twice_answers_once_and_both_go_on(new_cluster, tmp_path: Path) -> None:
    node = new_cluster(1).start()[1]  # Its counters begin at zero.
    with (
        (tmp_path / "bots").open("w") as output,
        running(output, "bot.py", "games", node.url),
        running(output, "bot.py", "games", node.url),
    ):
        wait_for("both", lambda: node.metrics()["raftchat_sockets_open"] == 2, 60)
        node.must_post("games", "!roll 20d100")

        def ended() -> tuple[float, float]:
            now = node.metrics()
            return now["raftchat_posts_committed_total"], now["raftchat_requests_refused_total"]

        wait_for("three posts", lambda: sum(ended()) == 3, 60)
        assert ended() == (3, 0)
    assert [message["User"] for message in node.history("games")] == ["tester", "dice"]


def test_a_follower_knows_where_it_ended_though_nothing_was_said(node: Node, tmp_path: Path) -> None:
    state = tmp_path / "position.json"

    def is_saved() -> bool:
        with (tmp_path / "log").open("w") as file, running(file, "follow.py", "--url", node.url, "--state", str(state)):
            wait_for("a socket", lambda: node.metrics()["raftchat_sockets_open"], 60)
        # It may have ended before it was told.
        return state.exists()

    wait_for("a position", is_saved, 60)


def test_a_follower_goes_on_where_it_ended(node: Node, tmp_path: Path) -> None:
    output, state = tmp_path / "log", tmp_path / "position.json"
    arguments = ["--url", node.url, "--state", str(state), "general"]

    def said() -> list[str]:
        return [line.rpartition(": ")[2] for line in output.read_text().splitlines()]

    with output.open("w") as file:
        with running(file, "follow.py", *arguments):
            wait_for("the first", lambda: node.must_post("general", "here?") and said(), 60, 0.2)
        for text in ("one", "two"):
            node.must_post("general", text)
        node.must_post("other", "not this")
        with running(file, "follow.py", *arguments):
            wait_for("the rest", lambda: said()[-2:] == ["one", "two"], 60)
    assert said()[-3:] == ["here?", "one", "two"]


def test_an_export_keeps_topics_and_who_may_read(node: Node, tmp_path: Path) -> None:
    with httpx2.Client(base_url=node.url, verify=NO_TLS, timeout=30) as client:
        for user in ("yan", "zoe"):
            client.post("/users", json=(who := {"User": user, "Password": "correct horse"}))
        client.headers["Authorization"] = f"Bearer {client.post('/login', json=who).json()['Token']}"
        client.put("/rooms/board", json={"Private": True})
        rooms = ["board", "hall", client.post("/direct", json={"Users": ["yan"]}).json()["Name"]]
        for room in rooms * 2:
            client.post(f"/rooms/{room}", json={"Message": "hello"})
        client.put("/rooms/hall/topic", json={"Topic": "News"})
        token = client.post("/me/tokens", json={"Rooms": rooms}).json()["Token"]
    file = tmp_path / "history.jsonl"
    file.write_text(text := finish("export.py", "--url", node.url, *rooms, RAFTCHAT_TOKEN=token).stdout)
    assert "6 messages in" in finish("import_jsonl.py", "--url", node.url, str(file), RAFTCHAT_TOKEN=token).stderr
    whole = Outcome(tmp_path / "whole", ("jsonl", str(file)))
    assert whole.access() == [("direct", "yan", "zoe"), ("private", "zoe"), ("public",)]
    assert (whole.rooms["hall"]["Topic"], len(whole.messages)) == ("News", 6)
    file.write_text("\n".join(text.splitlines()[1::2]))
    assert Outcome(tmp_path / "part", ("jsonl", str(file))).column("RoomName") == ["hall"]
