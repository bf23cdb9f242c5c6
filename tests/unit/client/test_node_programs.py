"""Whole programs on the npm package, against a worker: what they post, print and store, and how they exit."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from raftchat.client import Refused, SyncClient
from tests.support.clients.linking import copy_npm_package
from tests.support.nodejs import NODEJS
from tests.support.server.fixtures import worker
from tests.support.server.hooks import Office
from tests.support.server.people import PASSWORD, member
from tests.support.server.worker import Worker

__all__ = ["worker"]

pytestmark = pytest.mark.slow
Program = Callable[..., subprocess.CompletedProcess[str]]


@pytest.fixture
def program(worker: Worker, tmp_path: Path) -> Program:
    """Runs code that has `chat`, a client with these options."""
    copy_npm_package(folder := tmp_path / "program")

    def run(code: str, **options: object) -> subprocess.CompletedProcess[str]:
        given = json.dumps({"nodes": f"http://127.0.0.1:{worker.port}", **options})
        source = f'import {{ RaftChat }} from "raft-chat-client"; const chat = new RaftChat({given}); {code}'
        command = NODEJS, "--input-type=module", "-e", source
        return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=60)

    return run


def test_a_send_without_await_or_start_is_posted_at_the_end_or_fails_the_program(
    program: Program, worker: Worker
) -> None:
    done = program('for (const text of ["one", "two", ""]) chat.send({ room: "r", user: "u", text });')
    assert (worker.texts("r"), done.returncode) == (["one", "two"], 1)
    assert "message_empty" in done.stderr


@pytest.mark.parametrize(("ending", "code"), [("process.exit(0);", 1), ("chat.discard(key);", 0)])
def test_an_awaited_send_that_is_refused_fails_the_program_unless_it_is_discarded(
    program: Program, ending: str, code: int
) -> None:
    done = program(f'const {{ key }} = await chat.send({{ room: "r", user: "u", text: "" }}); console.log(1); {ending}')
    assert (done.stdout, done.returncode) == ("1\n", code)
    assert "message_empty" in done.stderr


def test_a_download_whose_bytes_do_not_match_the_hash_fails(program: Program) -> None:
    code = """globalThis.fetch = async () => new Response("other bytes");
        const file = { Hash: "0".repeat(64), Name: "a.txt" };
        console.log(await (await chat.download(file, { range: [0, 5] })).text());
        await chat.download(file);"""
    done = program(code)
    assert (done.stdout, done.returncode) == ("other\n", 1)
    assert 'The bytes of "a.txt" do not match its hash.' in done.stderr


def test_each_unknown_option_is_named_once_and_known_ones_are_not(program: Program, worker: Worker) -> None:
    Office(worker)
    code = """const { ID: id } = await chat.post({ room: "r", user: "u", text: "t", colour: 1 });
        await chat.send({ room: "r", user: "u", text: "t", replyTo: id });
        for (const room of ["r", "#r"]) await chat.message({ room, id, thread: 1 });
        await chat.messages("#r", { before: 99 });
        await chat.search("t", { limit: 1, order: "oldest" }).catch(() => {});"""
    done = program(code, tokn="x", compact=True)
    named = [line.split("raft-chat-client: ")[1] for line in done.stderr.splitlines() if "raft-chat-client: " in line]
    expected = ("new RaftChat", "tokn"), ("post", "colour"), ("message", "thread")
    assert named == [f'{call}() does not know the option "{name}", and ignores it.' for call, name in expected]
    assert done.returncode == 0


def test_call_that_would_ignore_a_restricting_option_is_refused(program: Program, worker: Worker) -> None:
    code = """const calls = [
          chat.post({ room: "r", user: "u", text: "t", reply_to: 1 }),
          chat.createRoom("r", { Private: true }),
          chat.trashRoom("r", { dryRun: true }),
          chat.deleteRoom("r", { dry_run: true }),
          chat.deleteRoom("r", { dryRun: true }),
        ];
        for (const { reason } of await Promise.allSettled(calls)) console.log(reason instanceof TypeError);"""
    assert program(code).stdout.split() == ["true"] * 4 + ["false"]
    assert worker.client.get("/rooms").json() == []


def test_failures_without_a_listener_are_printed(program: Program) -> None:
    code = """let count = 0;
        process.on("warning", () => ++count === 2 && chat.stop());
        chat.start();
        chat.send({ room: "r", user: "u", text: "" });"""
    said = program(code, rooms=["a/b"]).stderr
    assert "A message to r was not posted." in said
    assert "No stream at" in said
    assert "no WebSocket opens" not in said


def test_a_stream_of_an_address_that_is_refused_fails_the_program(program: Program) -> None:
    done = program("chat.start();", rooms=["@bob"])
    assert done.returncode == 1
    assert "Cannot open the direct room with @bob" in done.stderr


def test_a_message_comes_again_until_its_listener_has_succeeded_and_its_answer_is_posted(
    program: Program, worker: Worker
) -> None:
    options = {"rooms": ["jobs"], "positionFile": "position"}
    assert program('chat.on("hello", () => chat.stop()); chat.start();', **options).returncode == 0
    worker.post("jobs", "work")
    listeners = (
        'async () => { await null; throw new Error("failed"); }',
        '() => { chat.send({ room: "done", user: "u", text: "t", waiting: true }); chat.stop(); }',
        '() => { console.log("handled"); chat.stop(); }',
    )
    ended = [program(f'chat.on("message", {each}); chat.start();', **options) for each in listeners]
    assert [(done.returncode, done.stdout) for done in ended] == [(1, ""), (0, ""), (0, "handled\n")]
    assert (
        program("console.log(chat.position);", **options).stdout
        == f"{worker.client.get('/rooms/jobs').json()[0]['ID']}\n"
    )


@pytest.mark.parametrize("listens", [False, True])
def test_an_invalid_token_fails_a_bot_unless_it_listens_for_that_and_keeps_its_position(
    program: Program, worker: Worker, tmp_path: Path, listens: bool
) -> None:
    (file := tmp_path / "position").write_text(before := '{"since": 1, "epoch": 1}')
    worker.post("r", "only a guest gets this")
    code = 'chat.on("account", () => {});' * listens
    code += 'chat.on("message", () => { console.log("got"); chat.stop(); }); chat.start();'
    done = program(code, positionFile=str(file), token="revoked\n")
    assert (done.returncode, done.stdout) == ((0, "got\n") if listens else (1, ""))
    assert ("The stream needs a login." in done.stderr, file.read_text()) == (not listens, before)


def test_a_program_with_an_invalid_token_can_still_log_in_or_ask_to_be_a_guest(
    program: Program, worker: Worker
) -> None:
    Office(worker)
    code = f"""const guest = new RaftChat({{ nodes: chat.node.href, token: "revoked" }});
        console.log(await guest.identify(), (await guest.messages("r")).messages.length);
        chat.on("login", () => chat.login({{ user: "yan", password: "{PASSWORD}" }}));
        chat.on("hello", () => {{ console.log(chat.account.User); chat.stop(); }});
        chat.start();"""
    done = program(code, token="revoked")
    assert (done.returncode, done.stdout) == (0, "null 0\nyan\n")


def test_a_position_file_refuses_another_account_or_other_rooms_but_not_a_new_token(
    program: Program, worker: Worker
) -> None:
    office = Office(worker)

    def run(token: str | None, *rooms: str, until: str = "message") -> subprocess.CompletedProcess[str]:
        code = f'chat.on("{until}", () => {{ console.log("got"); chat.stop(); }}); chat.start();'
        return program(code, token=token, rooms=rooms, positionFile="position")

    assert run(office.yan, "a", "b", until="hello").returncode == 0
    worker.post("a", "meanwhile")
    for token, rooms, whose in ((office.zoe, "ab", "account: yan"), (office.yan, "a", "rooms: a, b")):
        done = run(token, *rooms)
        assert (done.returncode, done.stdout, f"another program's position ({whose})" in done.stderr) == (1, "", True)
    done = run(office.ask("POST", "/me/tokens", office.yan, body={"Label": "new"}).json()["Token"], "b", "a")
    assert (done.returncode, done.stdout) == (0, "got\n")


def test_a_gap_without_a_listener_is_printed(program: Program) -> None:
    code = 'chat.on("frame", (frame) => frame.Reset && setImmediate(() => chat.stop())); chat.start();'
    assert "The stream has a gap (epoch)" in program(code, since=1, epoch=987654).stderr
    assert program(f'chat.on("reset", () => {{}}); {code}', since=1, epoch=987654).stderr == ""


def test_a_position_from_before_a_restore_catches_up(program: Program, worker: Worker, tmp_path: Path) -> None:
    (file := tmp_path / "position").write_text('{"since": 99, "epoch": 987654}')
    worker.server._replica.state.restores.kept[987654] = 1
    worker.post("r", "after the restore")
    code = 'chat.on("message", (_, { Message }) => { console.log(Message); chat.stop(); }); chat.start();'
    assert program(code, positionFile=str(file)).stdout == "after the restore\n"


def test_both_clients_warn_of_a_layout_unless_a_bot_gives_it(
    program: Program, worker: Worker, caplog: pytest.LogCaptureFixture
) -> None:
    url, layout = (
        f"http://127.0.0.1:{worker.port}",
        [{"Type": "controls", "Controls": [{"Type": "button", "Name": "go", "Label": "Go"}]}],
    )
    root = member(worker, "root", Role="admin")
    Office(worker)
    code = f"""const message = {{ room: "r", text: "t", layout: {json.dumps(layout)} }};
        await chat.edit({{ ...message, id: (await chat.post(message)).ID }});"""
    with SyncClient(url, token=root) as chat:
        bot = chat.create_bot("helper").token
    for token, warnings in ((bot, 0), (root, 2)):
        with SyncClient(url, token=token) as chat:
            chat.edit("r", chat.post("r", "t", layout=layout).id, "t", layout=layout)
        done = program(code, token=token)
        assert [said.count("without its layout") for said in (caplog.text, done.stderr)] == [warnings] * 2
        assert done.returncode == 0


@pytest.mark.slow
def test_both_clients_refuse_a_reply_without_its_parent(program: Program, worker: Worker) -> None:
    root = member(worker, "root", Role="admin")
    Office(worker)
    with SyncClient(f"http://127.0.0.1:{worker.port}", token=root) as chat:
        chat.post("r", "first")
        with pytest.raises(Refused, match="no message 999"):
            chat.post("r", "t", reply_to=999)
        with pytest.raises(Refused, match="no message 999"):
            chat.post_poll("r", "?", ["a", "b"], reply_to=999)
    code = """await chat.post({ room: "r", text: "t", replyTo: 999 }).catch(({ code }) => console.log(code));
        const poll = { room: "r", question: "?", options: ["a", "b"], replyTo: 999 };
        await chat.postPoll(poll).catch(({ code }) => console.log(code));"""
    assert (program(code, token=root).stdout, worker.texts("r")) == ("message_not_found\n" * 2, ["first"])


def test_a_program_merges_decides_a_conflict_in_and_finds_a_note(program: Program, worker: Worker) -> None:
    code = """
        import assert from "node:assert/strict";
        assert.deepEqual(await chat.note("a b"), { Text: "", Version: 0 });
        const base = (await chat.setNote("a b", "one\\ntwo", { base: "" })).Text;
        await chat.setNote("a b", "ONE\\ntwo", { base });
        assert.equal((await chat.setNote({ room: "a b", text: "one\\nTWO", base })).Text, "ONE\\nTWO");
        const { code, values } = await chat.setNote("a b", "1\\ntwo", { base }).catch((problem) => problem);
        assert.deepEqual([code, values.their_lines], ["note_conflict", "ONE"]);
        assert.equal((await chat.setNote("a b", values.with_yours, { base: values.current })).Text, "1\\nTWO");
        await assert.rejects(chat.setNote("a b", "pears"), { code: "base_missing" });
        await chat.setNote("a b", "pears", { overwrite: true });
        const [{ IsNote, Post }] = (await chat.search("pears", { notes: true })).results;
        assert.deepEqual([IsNote, Post.Message, Post.User], [true, "pears", "ada"]);
    """
    worker.client.post("/rooms/a b", json={"User": "guest", "Message": "hello"}).raise_for_status()
    done = program(code, token=member(worker, "ada"))
    assert done.returncode == 0, done.stderr
