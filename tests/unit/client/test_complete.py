"""`Client` has a call for every operation of the API, and its twins have the same calls."""

from __future__ import annotations

import contextlib
import inspect
import json
import re
import subprocess
import typing

import httpx2
import pytest

from raftchat import client
from raftchat.client import Client, Refused, Stream, SyncClient, SyncStream
from raftchat.config import Config
from raftchat.server.drivers.openapi import document
from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT
from tests.unit.client.calls import CALLS, ways_to_call
from tests.unit.client.support import problem

WITHOUT_A_CALL = {
    "GET /": "the web client's page",
    "GET /team/manifest": "for browsers that install the web client",
    **dict.fromkeys(("GET /{room}", "GET /mcp"), "a redirect for people who type a URL"),
    "POST /me/renew": "only a browser's cookie is renewed",
    "POST /me/page-token": "only a browser's cookie gets one",
    **dict.fromkeys(("POST /login/share", "POST /login/shared"), "only a browser's cookie is copied"),
    **dict.fromkeys(
        ("POST /me/passkeys/options", "POST /me/passkeys", "POST /login/passkey/options", "POST /login/passkey"),
        "only browsers reach a passkey",
    ),
    "GET /team/nodes": "the client asks by itself",
    "POST /hooks/{id}/{secret}": "for programs that speak Slack's format; a client posts",
    "POST /hooks/{id}/{secret}/{format}": "for programs that speak another's format; a client posts",
    **dict.fromkeys(
        ("GET /login/oidc", "POST /login/oidc", "GET /login/oidc/callback", "GET /me/sign-on"), "only browsers sign on"
    ),
    **dict.fromkeys(("POST /me/assistants", "POST /me/assistants/check"), "only people consent, in a browser"),
    "POST /mcp": "for assistants, which have clients of their own",
    "GET /openapi.json": "for generators of other clients",
    **dict.fromkeys(("GET /livez", "GET /readyz", "GET /metrics"), "about one node, but a client changes nodes"),
    **dict.fromkeys(
        ("POST /raft/turn", "POST /raft/turn/release", "POST /raft/turn/retry"),
        "for `raft-chat restart` on one node's machine, but a client changes nodes",
    ),
    "GET /team/check": "for monitors of one node; a client finds out by posting",
    "GET /ws": "`stream`, which does not use the HTTP transport",
}
NOT_IN_JAVASCRIPT = {
    **dict.fromkeys(("stream", "close"), "`start`, `on` and `stop`"),
    **dict.fromkeys(("history", "all_rooms"), "its calls return one page each"),
    "node": "that is the current node's URL; `status` has all members",
    "logo": "a page shows it by its URL",
}


@pytest.mark.slow
def test_every_operation_of_the_api_has_a_call() -> None:
    requests = set()

    def refuse(request: httpx2.Request) -> httpx2.Response:
        requests.add(f"{request.method} {request.url.path}")
        if request.url.path == "/me/downloads":  # Its call goes on to a second request.
            return httpx2.Response(201, json={"ID": 7})
        return problem(400, "refused", retryable=False)

    with SyncClient("http://a:1", transport=httpx2.MockTransport(refuse)) as chat:
        for method in (getattr(chat, name) for name in CALLS - {"close", "stream"}):
            for arguments in ways_to_call(method):
                with contextlib.suppress(Refused):
                    list(method(**arguments))
    paths = document(Config())["paths"]
    operations = [f"{verb.upper()} {path}" for path in paths for verb in paths[path] if verb != "parameters"]
    # `/raft/transfer` is no request for `/raft/{id}`.
    operations.sort(key=lambda operation: operation.count("{"))
    patterns = {operation: re.sub(r"\{\w+\}", "[^/]+", operation) for operation in operations}
    reached = {next((one for one in operations if re.fullmatch(patterns[one], sent)), None) for sent in requests}
    assert set(operations) - reached == WITHOUT_A_CALL.keys()


def test_the_synchronous_client_has_the_same_calls_and_arguments() -> None:
    assert {name for name in dir(SyncClient) if not name.startswith("_")} == CALLS
    for name in {*CALLS, "__init__"}:
        twin, original = getattr(SyncClient, name), getattr(Client, name)
        assert inspect.signature(twin).parameters == inspect.signature(original).parameters, name
        assert name in ("close", "__init__") or twin.__doc__ == original.__doc__, name
        assert not inspect.iscoroutinefunction(twin), name


def test_the_package_lists_its_names_although_it_imports_them_late() -> None:
    assert {"Account", "Arrival", "Client", "File", "SyncStream"} <= {*client.__all__} <= {*dir(client)}
    assert not hasattr(client, "Nothing")
    assert typing.get_type_hints(SyncClient.me)["return"] is client.Account


@pytest.mark.parametrize("owner", [Client, SyncClient, Stream, SyncStream])
def test_the_type_hints_of_every_method_can_be_resolved(owner: type) -> None:
    for _, method in inspect.getmembers(owner, inspect.isfunction):
        typing.get_type_hints(method)


def test_the_synchronous_stream_has_all_that_a_stream_has() -> None:
    with SyncClient("http://a:1") as chat:
        twin, original = chat.stream(), Client("http://a:1").stream()
    assert (type(twin), type(original)) == (SyncStream, Stream)
    assert {name for name in dir(original) if not name.startswith("_")} <= set(dir(twin))


@pytest.mark.slow
def test_the_javascript_client_has_the_same_calls() -> None:
    names = {name: re.sub("_(.)", lambda found: found[1].upper(), name) for name in CALLS}
    code = f"""import {{ RaftChat }} from "./web/raftchat.js";
        const chat = new RaftChat({{ nodes: "http://a:1" }});
        const missing = Object.entries({json.dumps(names)}).filter(([, name]) => typeof chat[name] !== "function");
        console.log(missing.map(([name]) => name).join(" "));"""
    missing = subprocess.check_output([NODEJS, "--input-type=module", "-e", code], cwd=ROOT, text=True)
    assert set(missing.split()) == NOT_IN_JAVASCRIPT.keys()
