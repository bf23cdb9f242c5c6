"""Each member of `chat.message.MEMBERS` is in the API's schema and in the Python client. A failure names the file."""

from __future__ import annotations

import pytest

from raftchat.chat.messages.message import MEMBERS
from raftchat.client import Message
from raftchat.server.drivers.routes.message_schemas import served_schemas

PLAIN = {"ID": 9, "PostedAt": "2026-01-01T00:00:00.000Z", "User": "zoe", "Message": "hello"}
JSON_TYPES = {bool: "boolean", int: "integer", float: "number", str: "string", list: "array", dict: "object"}
EXAMPLES = {bool: True, int: 7, float: 0.5, str: "text", list: ["text"], dict: {"ID": 7}}
"""By type, or by name where the client parses the value."""
EXAMPLES["EditedAt"] = "2026-01-02T00:00:00.000Z"
EXAMPLES["Files"] = [{"Hash": "0" * 64, "Name": "a.txt", "Type": "text/plain", "Size": 1}]


@pytest.mark.parametrize("name", MEMBERS)
def test_every_member_has_a_served_schema(name: str) -> None:
    wanted = JSON_TYPES[MEMBERS[name]]
    assert served_schemas().get(name, {}).get("type") == wanted, (
        f"give {name} a schema of type {wanted} in `served_schemas` of server/drivers/routes/message_schemas.py"
    )


def test_every_served_schema_is_of_a_member() -> None:
    unknown = served_schemas().keys() - MEMBERS.keys()
    assert not unknown, f"add {sorted(unknown)} to `MEMBERS` in src/raftchat/chat/messages/message.py"


@pytest.mark.parametrize("name", MEMBERS)
def test_the_python_client_keeps_every_member(name: str) -> None:
    served = PLAIN | {name: EXAMPLES.get(name, EXAMPLES[MEMBERS[name]])}
    assert Message.from_json(served).to_json() == served, "run `make reference`"
