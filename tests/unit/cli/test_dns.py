"""What the command line says about DNS. tests/nodes/network/test_dns_command.py has real nodes and name servers."""

from __future__ import annotations

import socket

import pytest

from raftchat.net import dialling
from raftchat.net.dns_steps import for_joining, for_leaving
from tests.support.command_line import invoke
from tests.support.stand_ins.recording_node import PUBLIC_ACCESS, Recording, node

__all__ = ["node"]

NO_DOMAIN = {"Domain": None, "Verdict": "ok", "Records": [], "Problems": [], "Notes": [], "PublicAccess": PUBLIC_ACCESS}


@pytest.fixture
def zone(monkeypatch: pytest.MonkeyPatch) -> dict[str, str]:
    """The addresses of each name, one letter each. The lookup of any other name fails."""
    records = {"chat": "abc", "n1.chat": "a", "n2.chat": "b", "n3.chat": "c", "n4.chat": ""}

    def lookup(name: str) -> list[str]:
        if name not in records:
            raise socket.gaierror(socket.EAI_AGAIN, "no answer")
        return list(records[name])

    monkeypatch.setattr(dialling, "lookup", lookup)
    return records


def members(*nodes: int) -> dict[int, str]:
    return {node: f"http://10.0.0.{4 - node}:12379" for node in nodes}


def test_member_without_a_record_is_named_by_its_peer_url(zone: dict[str, str]) -> None:
    zone["n1.chat"] = ""
    assert for_joining("chat", 2, members(1))[0].endswith("of node 1, whose peer URL is http://10.0.0.3:12379.")


def test_replacement_server_gets_dns_steps_only_if_its_address_differs(zone: dict[str, str]) -> None:
    own, shared = for_joining("chat", 3, members(1, 2))
    assert own.startswith("Change n3.chat from c to")
    assert shared.startswith("In chat, replace c with")
    assert for_joining("chat", 3, members(1, 2), "c") == []


def test_floating_address_is_left_alone(zone: dict[str, str]) -> None:
    zone["chat"] = "f"
    assert for_joining("chat", 4, members(1, 2, 3)) == ["Add n4.chat, with the public address of the new server."]
    assert "Delete f" not in str(for_leaving("chat", [3], [1, 2]))


def test_address_of_a_remaining_server_is_never_to_be_deleted(zone: dict[str, str]) -> None:
    zone["n3.chat"] = "a"
    assert for_leaving("chat", [3], [1, 2])[0] == "Delete the address of server 3 from chat, if it is there."
    assert "replace a" not in str(for_joining("chat", 3, members(1, 2)))


def test_shared_name_is_not_left_without_an_address(zone: dict[str, str]) -> None:
    zone["chat"] = "c"
    assert for_leaving("chat", [3], [1]) == [
        "Add the public address of each remaining server to chat.",
        "Delete c from chat.",
        "Delete n3.chat.",
    ]


def test_failed_lookups_still_give_the_names_to_change(zone: dict[str, str]) -> None:
    zone.clear()
    assert for_joining("chat", 2, members(1))[0] == "Point n2.chat at the public address of the new server."
    assert for_leaving("chat", [2], [1])[1] == "Delete n2.chat."


def test_node_without_a_domain_is_no_failure(node: type[Recording]) -> None:
    node.answer = NO_DOMAIN
    result = invoke("dns")
    assert (result.exit_code, "has no --domain" in result.stdout) == (0, True)


def test_incomplete_check_fails_and_its_text_cannot_control_the_terminal(node: type[Recording]) -> None:
    record = dict.fromkeys(("Name", "Type", "Action", "Address", "NewAddress", "Node", "Note"), "\x1b]0;\u202e")
    node.answer = NO_DOMAIN | {"Domain": "chat", "Verdict": "unknown", "Records": [record], "Notes": ["\u202e"]}
    result = invoke("dns")
    assert (result.exit_code, set(result.output) & {"\x1b", "\u202e"}) == (1, set())
    assert "Not all records could be checked" in result.stdout
