"""Mail addresses with names in the commands."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from raftchat.cli.address_lists import read_addresses
from tests.support.server.mail import BOB, YAN, Mailed, mailed
from tests.support.server.operator import Operator

__all__ = ["mailed"]

LISTS = json.loads((Path(__file__).parents[2] / "support/address_lists.json").read_bytes())


@pytest.mark.parametrize(("text", "addresses", "unreadable"), LISTS)
def test_commands_read_a_list_as_the_page_does(text: str, addresses: list[str], unreadable: list[str]) -> None:
    assert read_addresses(text) == (addresses, unreadable)


@pytest.mark.slow
def test_commands_take_a_name_beside_an_address_and_send_nothing_in_doubt(mailed: Mailed, tmp_path: Path) -> None:
    mailed.confirm("zoe", "zoe@example.org")
    zoe = Operator(mailed.worker, tmp_path)
    zoe.login("Zoe@example.org")
    doubt = zoe.run("invite", "create", "--mail", "Uwe Berg; Ilse Roth <ilse@example.org>", "tom weber@example.org")
    assert doubt.exit_code == 2
    assert "'Uwe Berg', 'tom weber@example.org'" in " ".join(doubt.stderr.split())
    assert not mailed.state.team.invites

    partly = zoe.run("invite", "create", "--mail", f"Roth, Ilse <ilse@example.org>; Yan <{YAN}>")
    assert "for ilse@example.org is queued" in partly.stdout
    assert "the account yan" in partly.stderr
    assert "on its way" in zoe.run("user", "profile", "bob", "--email", f"Bob Ross <{BOB}>").stderr
    assert mailed.server.take(BOB).code
    assert zoe.run("user", "profile", "bob", "--email", f"Bob <{BOB}>, Yan <{YAN}>").exit_code == 2
    assert f"to {BOB}." in zoe.done("mail", "test", f"Bob Ross <{BOB}>")
    sender = mailed.status()["From"]
    assert sender in zoe.done("mail", "set", "--from", f"Chat <{sender}>")
