"""`raft-chat mail`, and `raft-chat invite create --mail`."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftchat.chat.mail import quotas
from raftchat.cli import secrets
from tests.support.server.mail import BOB, YAN, Mailed, mailing
from tests.support.server.operator import Operator
from tests.support.stand_ins.mail_server import PASSWORD, USER, MailServer


@pytest.fixture
def team(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Mailed]:
    with mailing(tmp_path, monkeypatch, MailServer()) as team:
        yield team


@pytest.fixture
def zoe(team: Mailed, tmp_path: Path) -> Operator:
    operator = Operator(team.worker, tmp_path)
    operator.login("zoe")
    return operator


@pytest.mark.slow
def test_an_operator_sets_tests_and_removes_the_server(
    team: Mailed, zoe: Operator, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert "not set up" in zoe.done("mail", "status")
    assert "give URL and --from" in zoe.run("mail", "set", "--on").stderr
    set_up = ("mail", "set", f"smtp://{USER}@127.0.0.1:{team.server.port}", "--from", USER)
    assert "use --password-file" in zoe.run(*set_up).stderr

    prompts = []
    monkeypatch.setattr(secrets, "read_password", lambda path, prompt: prompts.append(path) or PASSWORD)
    assert "Add --address" in zoe.run(*set_up).stderr, "a relay on loopback would send out links to 127.0.0.1"
    assert "works only on this computer" in zoe.run(*set_up, "--address", "http://localhost:1").stderr
    shown = zoe.done("mail", "set", "--address", "https://chat.example.org", "--no-texts", "--per-minute", "600")
    assert "Links to    https://chat.example.org\nTexts       mails name only" in shown
    assert prompts == [None, None], "only a new server needs the password"

    assert "give ADDRESS" in zoe.run("mail", "test").stderr
    assert BOB in zoe.done("mail", "test", BOB)
    assert team.server.take(BOB)
    team.server.answers[BOB] = "550 5.1.1 No such user"
    refused = zoe.run("mail", "test", BOB)
    assert refused.exit_code == 1
    assert "550 5.1.1 No such user" in refused.stderr

    zoe.done("mail", "set", "--off")
    assert "mail set --on" in zoe.run("mail", "links").stderr
    state = team.state.mail_settings
    state.current = state.current._replace(secret="")  # As a restore leaves it.
    assert "lacks the server's password" in zoe.done("mail", "status")
    assert "Mail        on" in zoe.done("mail", "set", "--on")
    assert len(prompts) == 3
    zoe.done("mail", "test", YAN)

    zoe.done("mail", "remove")
    assert json.loads(zoe.done("mail", "status", "--json"))["URL"] == ""


@pytest.mark.slow
def test_set_asks_for_the_client_secret_and_names_microsofts_rate(zoe: Operator, monkeypatch) -> None:
    prompts = []
    monkeypatch.setattr(secrets, "read_password", lambda path, prompt: prompts.append(prompt) or PASSWORD)
    url, rest = "smtp://chat@127.0.0.1:1?tenant=t&client_id=c", ("--from", USER, "--address", "https://example.org")
    done = zoe.run("mail", "set", url, *rest, "--off", "--per-minute", "100")
    assert (prompts, url in done.stdout, "at most 30 mails a minute" in done.stderr) == (["Client secret"], True, True)


@pytest.mark.slow
def test_links_and_invites_are_mailed_and_an_unsent_invite_fails(team: Mailed, zoe: Operator) -> None:
    team.settings(**team.server.settings(), PerMinute=6000).raise_for_status()
    for name in ("bob", "yan"):
        team.state.accounts.by_id[team.account(name)].password_hash = ""  # As an import leaves it.
    assert "mail links" in zoe.run("user", "profile", "bob", "--email", BOB).stderr
    trial = zoe.run("mail", "links", "--dry-run")
    assert trial.stdout == "bob\n"
    assert "have no mail address: yan" in trial.stderr
    assert not team.state.mail_queue.mails
    assert zoe.done("mail", "links") == "bob\n"
    assert team.server.take(BOB).links
    assert zoe.done("mail", "links") == ""

    for _ in range(quotas.TO_ADDRESS_MAX):
        zoe.done("invite", "create", "--mail", "ann@example.org")
    partly = zoe.run("invite", "create", "--mail", "ann@example.org", "--mail", "eve@example.org")
    assert partly.exit_code == 1
    assert "not invited: ann@example.org" in partly.stderr
    assert "for eve@example.org is queued" in partly.stdout
    team.settle()
    assert "(mailed to eve@example.org)" in zoe.done("invite", "list")
