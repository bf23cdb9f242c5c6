"""`/mcp` speaks both eras of the protocol, and refuses bad requests as the specification says."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import jsonschema_rs
import pytest

from tests.support.server.mcp import META, MODERN, VERSION, request
from tests.support.server.people import FAST
from tests.support.server.worker import running
from tests.unit.server.drivers.assistants import Office, office_in

HEADER = "MCP-Protocol-Version"
LISTING = {HEADER: MODERN, "Mcp-Method": "tools/list"}
CALLING = {HEADER: MODERN, "Mcp-Method": "tools/call"}
LIST, CALL = request("tools/list", _meta=META), request("tools/call", name="inbox", _meta=META)
PAGE = "https://inspector.example"


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Office]:
    with office_in(tmp_path_factory.mktemp("office"), replace(FAST, allow_origins=(PAGE,))) as office:
        yield office


def test_discovery_names_the_revisions_and_the_account_and_is_cached_privately(office: Office) -> None:
    result = office.rpc(office.yan, "server/discover").json()["result"]
    assert result["supportedVersions"] == [MODERN, "2025-11-25", "2025-06-18", "2025-03-26"]
    assert (result["resultType"], result["cacheScope"], result["capabilities"]) == (
        "complete",
        "private",
        {"tools": {}},
    )
    assert "'yan'" in result["instructions"]


@pytest.mark.parametrize(
    ("wanted", "agreed"), [("2025-03-26", "2025-03-26"), ("2025-06-18", "2025-06-18"), (MODERN, "2025-11-25")]
)
def test_initialize_agrees_on_a_revision_and_begins_no_session(office: Office, wanted: str, agreed: str) -> None:
    response = office.send(office.yan, request("initialize", protocolVersion=wanted, capabilities={}))
    assert (response.json()["result"]["protocolVersion"], "mcp-session-id" in response.headers) == (agreed, False)
    told = office.send(office.yan, {"jsonrpc": "2.0", "method": "notifications/initialized"}, {HEADER: agreed})
    assert (told.status_code, told.content) == (202, b"")
    assert office.send(office.yan, request("ping"), {HEADER: agreed}).json()["result"] == {}


def test_a_batch_of_the_oldest_revision_gets_an_answer_for_each_request(office: Office) -> None:
    told = {"jsonrpc": "2.0", "method": "notifications/initialized"}
    answers = office.send(office.yan, [request("ping"), told, 1]).json()
    assert [(each["id"], "result" in each) for each in answers] == [(7, True), (None, False)]
    assert office.send(office.yan, [told]).status_code == 202


REFUSED = {
    "no JSON": (b"{", {}, 400, -32700, None),
    "too large": (b" " * 200_000, {}, 413, -32600, None),
    "no object": (1, {}, 400, -32600, None),
    "no jsonrpc": ({"id": 7, "method": "ping"}, {}, 400, -32600, 7),
    "a response": ({"jsonrpc": "2.0", "id": 7, "result": {}}, {}, 400, -32600, 7),
    "id null": (request("ping") | {"id": None}, {}, 400, -32600, None),
    "id true": (request("ping") | {"id": True}, {}, 400, -32600, None),
    "empty batch": ([], {}, 400, -32600, None),
    "long batch": ([request("ping")] * 11, {}, 400, -32600, None),
    "batch in a later revision": ([request("ping")], {HEADER: "2025-06-18"}, 400, -32600, None),
    "params a list": (request("ping") | {"params": []}, {}, 400, -32602, 7),
    "no _meta": (request("tools/list"), LISTING, 400, -32602, 7),
    "no capabilities": (request("tools/list", _meta={VERSION: MODERN}), LISTING, 400, -32602, 7),
    "no version header": (LIST, {"Mcp-Method": "tools/list"}, 400, -32020, 7),
    "other version header": (LIST, LISTING | {HEADER: "2025-11-25"}, 400, -32020, 7),
    "no method header": (LIST, {HEADER: MODERN}, 400, -32020, 7),
    "other method header": (LIST, CALLING, 400, -32020, 7),
    "two method headers": (LIST, LISTING | {"mcp-method": "tools/call"}, 400, -32020, 7),
    "no name header": (CALL, CALLING, 400, -32020, 7),
    "other name header": (CALL, CALLING | {"Mcp-Name": "post"}, 400, -32020, 7),
    "bad base64": (CALL, CALLING | {"Mcp-Name": "=?base64?!?="}, 400, -32020, 7),
    "future revision": (LIST | {"params": {"_meta": META | {VERSION: "2099"}}}, {HEADER: "2099"}, 400, -32022, 7),
    "unknown older revision": (request("ping"), {HEADER: "1900-01-01"}, 400, -32022, 7),
    "removed method": (request("ping", _meta=META), {HEADER: MODERN, "Mcp-Method": "ping"}, 404, -32601, 7),
    "unknown method, older revision": (request("resources/list"), {}, 200, -32601, 7),
    "unknown tool": (request("tools/call", name="x", _meta=META), CALLING | {"Mcp-Name": "x"}, 400, -32602, 7),
    "no tool": (request("tools/call", name=[]), {}, 200, -32602, 7),
    "arguments a list": (request("tools/call", name="inbox", arguments=[]), {}, 200, -32602, 7),
    "a cursor": (request("tools/list", cursor="2"), {}, 200, -32602, 7),
    "initialize without a revision": (request("initialize"), {}, 200, -32602, 7),
}


@pytest.mark.parametrize("case", REFUSED)
def test_a_bad_request_gets_the_protocols_error(office: Office, case: str) -> None:
    body, headers, *expected = REFUSED[case]
    response = office.send(office.yan, body, headers)
    answer: dict[str, Any] = response.json()
    assert [response.status_code, answer["error"]["code"], answer["id"]] == expected
    assert response.headers["content-type"] == "application/json"
    if answer["error"]["code"] == -32022:
        assert MODERN in answer["error"]["data"]["supported"]


def test_an_encoded_name_header_is_decoded(office: Office) -> None:
    assert "result" in office.send(office.yan, CALL, CALLING | {"Mcp-Name": "=?base64?aW5ib3g=?="}).json()


@pytest.mark.parametrize("token", ["", "rct_unknown"])
def test_without_a_valid_token_the_answer_is_401_even_where_guests_may_read(office: Office, token: str) -> None:
    response = office.send(token, LIST, LISTING)
    assert (response.status_code, response.headers["www-authenticate"]) == (401, "Bearer")


def test_only_allowed_pages_may_call(office: Office) -> None:
    assert office.send(office.yan, LIST, LISTING | {"Origin": "https://other.example"}).status_code == 403
    allowed = office.send(office.yan, LIST, LISTING | {"Origin": PAGE})
    assert (allowed.status_code, allowed.headers["access-control-allow-origin"]) == (200, PAGE)
    preflight = office.ask("OPTIONS", "/mcp", Origin=PAGE)
    assert preflight.headers["access-control-allow-headers"].endswith("MCP-Protocol-Version, Mcp-Method, Mcp-Name")


def test_a_foreign_page_is_refused_also_with_auth_open(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, auth="open")) as worker:
        assert worker.client.post("/mcp", headers={"Origin": PAGE}).status_code == 403


def test_there_is_no_stream_and_a_room_called_mcp_keeps_its_short_url(office: Office) -> None:
    office.say("mcp", "hello")
    assert office.ask("GET", "/mcp", office.yan, Accept="text/event-stream").status_code == 405
    assert office.ask("DELETE", "/mcp", office.yan).status_code == 405
    assert office.ask("GET", "/mcp?limit=1").headers["location"] == "rooms/mcp?limit=1"


def test_tools_have_valid_schemas_and_say_whether_they_write(office: Office) -> None:
    tools = office.rpc(office.yan, "tools/list").json()["result"]["tools"]
    reads = {tool["name"]: tool["annotations"]["readOnlyHint"] for tool in tools}
    readers = dict.fromkeys(
        (
            "list_rooms",
            "read_room",
            "read_thread",
            "search",
            "inbox",
            "unread_rooms",
            "tasks",
            "list_missing",
            "read_file",
        ),
        True,
    )
    writers = dict.fromkeys(("post", "react", "set_task", "move", "edit_note"), False)
    assert reads == readers | writers | {"read_note": True}
    for tool in tools:
        jsonschema_rs.meta.validate(tool["inputSchema"])
        jsonschema_rs.meta.validate(tool["outputSchema"])
        # Several providers of models refuse unions and references.
        assert all(
            each["description"] and type(each["type"]) is str for each in tool["inputSchema"]["properties"].values()
        )
