"""`raft-chat user` and `raft-chat token` against a worker: their output, and no secret on their command line."""

from __future__ import annotations

import json
import os
import pty
import stat
import subprocess
from dataclasses import replace
from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.cli import main
from raftchat.cli.secrets import check_out, write_token
from raftchat.cli.token import token
from raftchat.cli.user import user
from tests.support.nodes.cluster import raft_chat
from tests.support.rest import bearer
from tests.support.server.operator import Operator, operator
from tests.support.server.people import FAST, PASSWORD, login, member, register, who
from tests.support.server.worker import running

__all__ = ["operator"]


@pytest.mark.slow
def test_accounts_from_the_first_administrator_on(operator: Operator) -> None:
    assert operator.with_password("user", "add", "root", "--admin") == "root has an account and may administer.\n"
    assert "401" in operator.run("user", "list").stderr
    operator.login("root")
    operator.with_password("user", "add", "bob")
    lines = operator.done("user", "list").splitlines()
    assert [line.split()[0] for line in lines] == ["ROLE", "member", "admin"]
    assert [line.split()[-1] for line in lines] == ["NAME", "bob", "root"]
    assert [user["User"] for user in json.loads(operator.done("user", "list", "--json"))] == ["bob", "root"]
    token = login(operator.worker, "bob")
    assert operator.done("user", "disable", "bob") == "bob is disabled.\n"
    assert who(operator.worker, token).status_code == 401
    operator.done("user", "enable", "bob")
    assert operator.done("user", "role", "bob", "admin") == "bob is an administrator.\n"
    (operator.directory / "new").write_text("another horse\n")
    operator.done("user", "reset", "bob", "--password-file", str(operator.directory / "new"))
    assert login(operator.worker, "bob", "another horse")
    assert operator.done("user", "delete", "bob") == "bob has no account any more.\n"
    assert "There is no such account" in operator.run("user", "delete", "bob").stderr


def test_an_administrator_who_lost_the_password_is_let_in_again_on_the_nodes_machine(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, local_admin=True)) as worker:
        operator = Operator(worker, tmp_path)
        operator.with_password("user", "add", "root", "--admin")
        (tmp_path / "new").write_text("another horse\n")
        assert operator.done("user", "reset", "root", "--password-file", str(tmp_path / "new"))
        assert login(worker, "root", "another horse")


def test_many_accounts_are_listed_page_by_page(operator: Operator, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftchat.cli.user.PAGE", 2)
    for name in "abcde":
        member(operator.worker, name)
    assert [user["User"] for user in json.loads(operator.done("user", "list", "--json"))] == list("abcde")


@pytest.mark.parametrize("command", ["invite create", "token create", "user reset-link bob"])
def test_a_lifetime_without_a_unit_is_refused(operator: Operator, command: str) -> None:
    assert "write it with its unit" in operator.run(*command.split(), "--expires-in", "7").stderr


def test_tokens_are_made_listed_and_revoked(operator: Operator) -> None:
    operator.with_password("user", "add", "alice")
    operator.login("alice")
    file = Path(operator.environment["RAFTCHAT_TOKEN_FILE"])
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    made = operator.run("token", "create", "--label", "bot", "--room", "ops", "--room", "dev", "--expires-in", "2d")
    token = made.stdout.strip()
    assert "lasts until 2023-11-16" in made.stderr
    assert who(operator.worker, token).json()["Session"]["Rooms"] == ["dev", "ops"]
    lines = operator.done("token", "list").splitlines()
    assert ("(this one)" in lines[1], lines[2].split()[-1]) == (True, "bot")
    assert token not in "".join(lines)
    sessions = json.loads(operator.done("token", "list", "--json"))
    operator.done("token", "revoke", str(sessions[1]["ID"]))
    assert who(operator.worker, token).status_code == 401
    (operator.directory / "new").write_text("another horse\n")
    operator.with_password("user", "password", "--new-password-file", str(operator.directory / "new"))
    operator.done("token", "logout")
    result = operator.run("token", "list")
    assert (result.exit_code, "401" in result.stderr) == (1, True)
    assert operator.run("token", "login", "alice", "--password-file", str(operator.password_file)).exit_code == 1


def test_an_administrator_makes_tokens_for_others(operator: Operator) -> None:
    operator.with_password("user", "add", "root", "--admin")
    operator.with_password("user", "add", "bot")
    operator.login("root")
    token = operator.done("token", "create", "--user", "bot").strip()
    assert who(operator.worker, token).json()["User"] == "bot"
    (session,) = json.loads(operator.done("token", "list", "--user", "bot", "--json"))
    operator.done("token", "revoke", "--user", "bot", str(session["ID"]))
    assert who(operator.worker, token).status_code == 401


def test_the_other_commands_send_the_token_too(operator: Operator) -> None:
    operator.environment["RAFTCHAT_TOKEN"] = "rct_nonsense"
    for command in (["room", "list"], ["status"], ["member", "list"]):
        result = operator.run(*command, "--url", operator.environment["RAFTCHAT_URL"])
        assert result.exit_code == 1
        assert "401" in result.output


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (["user", "add", "bob"], "no terminal to prompt for a password: use --password-file"),
        (["user", "add", "bob", "--password-file", "nowhere"], "does not exist"),
        (["user", "add", "bob", "--password-file", "/dev/null"], "should be the password"),
        (["token", "create", "--out", "nowhere/token"], "nothing can be written to nowhere"),
        (["user", "role", "bob", "king"], "Invalid value"),
    ],
)
def test_what_is_wrong_is_said(operator: Operator, arguments: list[str], words: str) -> None:
    result = operator.run(*arguments)
    assert result.exit_code == 2, result.output
    assert words in result.stderr


def test_a_tokens_file_that_cannot_be_read_is_named(operator: Operator) -> None:
    operator.environment["RAFTCHAT_TOKEN_FILE"] = "nowhere"
    result = operator.run("token", "list")
    assert (result.exit_code, "nowhere cannot be read" in result.stderr) == (1, True)


def test_who_has_no_token_yet_or_a_worthless_one_can_log_in(operator: Operator) -> None:
    """Also where the environment names the file that the login is to write."""
    operator.with_password("user", "add", "alice")
    operator.environment["RAFTCHAT_TOKEN_FILE"] = str(operator.directory / "alice.token")
    operator.login("alice")
    assert "(this one)" in operator.done("token", "list")
    operator.done("token", "logout")
    operator.login("alice")
    assert "raft-chat" in json.loads(operator.done("token", "list", "--json"))[0]["Label"]


def test_who_needs_a_token_is_told_how_to_come_by_one(operator: Operator) -> None:
    operator.with_password("user", "add", "root", "--admin")
    for environment in ({}, {"RAFTCHAT_TOKEN": "rct_nonsense"}):
        operator.environment |= environment
        for command in (["user", "list"], ["token", "list"], ["status", "--url", operator.environment["RAFTCHAT_URL"]]):
            result = operator.run(*command)
            assert result.exit_code == 1
            assert "raft-chat token login" in result.stderr, result.stderr
    wrong = operator.run("token", "login", "root", "--password-file", "-", stdin="wrong password\n")
    assert "raft-chat token login" not in wrong.stderr


def test_who_has_no_token_is_told_how_the_cluster_is(operator: Operator) -> None:
    operator.with_password("user", "add", "root", "--admin")
    result = operator.run("status")
    assert (result.exit_code, result.stdout) == (1, "")
    assert "Without one: the node is ready, and node 1 leads, term 1, committed 2" in result.stderr


def test_every_command_shows_how_it_is_used(operator: Operator) -> None:
    for name, group in (("user", user), ("token", token)):
        for command in group.commands:
            assert f"\n    raft-chat {name} {command}" in operator.done(name, command, "--help"), command


def test_a_password_may_come_from_stdin(operator: Operator) -> None:
    result = operator.run("user", "add", "bob", "--password-file", "-", stdin=f"{PASSWORD}\n")
    assert result.exit_code == 0, result.output
    login(operator.worker, "bob")


def test_no_option_takes_a_password_or_a_token(operator: Operator) -> None:
    for command in (user, token):
        for of_it in command.commands.values():
            names = {name for parameter in of_it.params for name in parameter.opts}
            assert not names & {"--password", "--token", "--new-password"}, of_it.name


@pytest.mark.slow
def test_on_a_terminal_it_is_asked_for_twice_and_not_shown(operator: Operator) -> None:
    ours, theirs = pty.openpty()
    process = subprocess.Popen(
        [*raft_chat(), "user", "add", "bob"],
        stdin=theirs,
        stdout=theirs,
        stderr=theirs,
        env={**os.environ, **operator.environment},
        start_new_session=True,
    )
    os.close(theirs)
    said = b""
    for question in (b"Password: ", b"confirmation: "):
        while not said.endswith(question):
            said += os.read(ours, 4096)
        os.write(ours, PASSWORD.encode() + b"\n")
    try:
        while chunk := os.read(ours, 4096):
            said += chunk
    except OSError:
        pass  # the other end is closed: what a pseudo-terminal says of it
    assert process.wait(20) == 0, said
    assert b"bob has an account" in said
    assert PASSWORD.encode() not in said
    os.close(ours)
    login(operator.worker, "bob")


def test_a_token_for_a_pipe_or_a_device_goes_into_it_and_not_in_its_place(tmp_path: Path) -> None:
    """As root `--out /dev/null` would have made a file of that, and nobody else could write there any more."""
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    write_token("rct_secret", str(pipe))
    assert os.read(reader, 100) == b"rct_secret\n"
    os.close(reader)
    assert stat.S_ISFIFO(pipe.stat().st_mode)


def test_a_token_for_stdout_goes_where_that_leads_and_its_name_stays(tmp_path: Path) -> None:
    """As root `--out /dev/stdout > bot.token` would have put a file where the system's link was."""
    target, name = tmp_path / "bot.token", tmp_path / "stdout"
    target.write_text("before\n")
    with target.open("a") as stdout:
        name.symlink_to(f"/proc/self/fd/{stdout.fileno()}")
        for path in (str(name), f"/dev/fd/{stdout.fileno()}"):
            check_out(path)
            write_token("rct_secret", path)
    assert target.read_text() == "before\nrct_secret\nrct_secret\n"
    assert name.is_symlink()
    assert not list(tmp_path.glob("*.tmp"))
    with pytest.raises(click.UsageError, match="nothing can be written to"):
        check_out(str(name))  # It leads nowhere now.


def test_a_token_for_a_link_goes_into_the_file_that_it_leads_to(tmp_path: Path) -> None:
    (tmp_path / "secrets").mkdir()
    target, link = tmp_path / "secrets" / "bot.token", tmp_path / "bot.token"
    link.symlink_to("secrets/bot.token")
    for token_ in ("rct_one", "rct_two"):
        check_out(str(link))
        write_token(token_, str(link))
        assert (link.is_symlink(), target.read_text()) == (True, f"{token_}\n")
    assert stat.S_IMODE(target.stat().st_mode) == 0o600


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_password_and_token_files_may_be_saved_by_windows(operator: Operator, encoding: str) -> None:
    """What such a file gives is what its owner types elsewhere."""
    operator.password_file.write_bytes(f"{PASSWORD}\r\n".encode(encoding))
    operator.with_password("user", "add", "dora")
    login(operator.worker, "dora", PASSWORD)
    operator.login("dora")
    token_file = Path(operator.environment["RAFTCHAT_TOKEN_FILE"])
    token_file.write_bytes(f"{token_file.read_text().strip()} \r\n\r\n".encode(encoding))
    assert "(this one)" in operator.done("token", "list")


def test_a_password_of_standard_input_may_be_saved_by_windows(operator: Operator) -> None:
    files = ["--password-file", "-", "--new-password-file", "-"]
    operator.with_password("user", "add", "dora")
    operator.login("dora")
    both = f"{PASSWORD}\r\n".encode("utf-16") + "another horse\r\n".encode("utf-16")
    result = CliRunner(env=operator.environment).invoke(main, ["user", "password", *files], input=both)
    assert result.exit_code == 0, result.output
    login(operator.worker, "dora", "another horse")


def test_spaces_around_a_password_are_a_part_of_it_and_it_is_said(operator: Operator) -> None:
    operator.password_file.write_text(f" {PASSWORD}  \n")
    result = operator.run("user", "add", "dora", "--password-file", str(operator.password_file))
    assert "begins or ends with a space" in result.stderr
    login(operator.worker, "dora", f" {PASSWORD}  ")


def test_owner_of_a_password_that_was_stored_with_a_byte_order_mark_is_told_the_remedy(operator: Operator) -> None:
    assert register(operator.worker, "dora", Password=f"\ufeff{PASSWORD}").status_code == 201
    operator.password_file.write_bytes(PASSWORD.encode("utf-8-sig"))
    result = operator.run("token", "login", "dora", "--password-file", str(operator.password_file))
    assert (result.exit_code, "`raft-chat user reset-link NAME`" in result.stderr) == (1, True)
    code = operator.done("user", "reset-link", "dora").strip().rpartition("/")[2]
    assert operator.worker.client.post("/login/reset", json={"Code": code, "Password": PASSWORD}).is_success
    operator.login("dora")


def test_a_token_of_a_pipe_is_read_once_for_all_pages(operator: Operator, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftchat.cli.user.PAGE", 2)
    for name in "abcd":
        member(operator.worker, name)
    operator.with_password("user", "add", "root", "--admin")
    operator.login("root")
    ours, theirs = os.pipe()
    os.write(theirs, Path(operator.environment["RAFTCHAT_TOKEN_FILE"]).read_bytes())
    os.close(theirs)
    operator.environment["RAFTCHAT_TOKEN_FILE"] = f"/dev/fd/{ours}"
    assert len(json.loads(operator.done("user", "list", "--json"))) == 5
    os.close(ours)


def test_an_empty_token_is_named(operator: Operator) -> None:
    operator.environment["RAFTCHAT_TOKEN"] = "\r\n"
    result = operator.run("token", "list")
    assert (result.exit_code, "RAFTCHAT_TOKEN is empty" in result.stderr) == (1, True)


@pytest.mark.slow
@pytest.mark.parametrize("is_closed", [False, True])
def test_new_administrator_is_told_if_strangers_get_in(operator: Operator, is_closed: bool) -> None:
    worker = operator.worker
    if is_closed:
        operator.with_password("user", "add", "ada", "--admin")
        operator.login("ada")
        worker.call(lambda: worker.raft.append(worker.server._services.pack(*raise_level(3))))
        worker.client.put(
            "/team/profile", json={"Closed": True}, headers=bearer(login(worker, "ada"))
        ).raise_for_status()
    result = operator.run("user", "add", "root", "--admin", "--password-file", str(operator.password_file))
    assert (result.exit_code, result.stdout) == (0, "root has an account and may administer.\n")
    assert ("The team is closed" if is_closed else "The team is open") in result.stderr
