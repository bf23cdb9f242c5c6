"""`make reference` gives both clients the calls and types of the routes: `scripts/clients/`."""

import json
import shutil
import subprocess
import sys
from typing import Annotated, Literal
from urllib.parse import unquote

import pytest
from msgspec import UNSET, UnsetType

from raftchat.client import Bot, Hook, Message, RoomSettings
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.drivers.routing import declared_routes
from scripts import clients
from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT
from tests.support.server.people import FAST
from tests.support.server.worker import running

IN_PYTHON = """
import asyncio, sys
from datetime import UTC, datetime
import raftchat.client
from raftchat.client import Client, Haiku, SyncClient

assert raftchat.client.__file__.startswith(sys.path[1]), raftchat.client.__file__
noon = datetime(2030, 1, 1, 12, tzinfo=UTC)
with SyncClient(sys.argv[1]) as chat:
    haiku = chat.set_haiku("a b", "Onward", authors="ada", shown_until=noon, loud=True)
    assert haiku == Haiku("a b", "ONWARD", ("ada",), noon, "given"), haiku
    assert chat.set_haiku("r", "Hush").end == "left out"
    assert asyncio.run(Client(sys.argv[1]).set_haiku("r", text="Hush", shown_until="")).end == "null"
    assert "Set a room's haiku" in chat.set_haiku.__doc__
"""
IN_JAVASCRIPT = """
import assert from "node:assert/strict";
import { RaftChat } from "./web/raftchat.js";

const chat = new RaftChat({ nodes: process.argv[1] });
const noon = new Date("2030-01-01T12:00:00Z");
const haiku = await chat.setHaiku("a b", "Onward", { authors: ["ada"], shownUntil: noon, loud: true });
const expected = { RoomName: "a b", Text: "ONWARD", Authors: ["ada"], ShownUntil: noon.toISOString(), End: "given" };
assert.deepEqual(haiku, expected);
assert.equal((await chat.setHaiku({ room: "r", text: "Hush" })).End, "left out");
assert.equal((await chat.setHaiku({ room: "r", text: "Hush", shownUntil: null })).End, "null");
"""


class NewHaiku(Shape):
    text: str
    authors: list[str] = []  # noqa: RUF012
    shown_until: Annotated[api.Time | UnsetType | None, Rule("null: for ever.")] = UNSET


class Haiku(Shape):
    room_name: str
    text: str
    authors: list[str]
    shown_until: api.Time | None
    end: str


class ChosenHaiku(Shape):
    id: api.Id
    verdict: Literal["untrue"]


async def put_haiku(services, request):
    haiku = await read_shape(request, services.config, NewHaiku)
    text = haiku.text.upper() if request.query_params.get("loud") == "true" else haiku.text
    end = {UNSET: "left out", None: "null"}.get(haiku.shown_until, "given")
    return json_response(
        services, Haiku(unquote(request.path_params["room"]), text, haiku.authors, haiku.shown_until or None, end)
    )


@pytest.fixture
def declare(monkeypatch):
    """Declares the route of haikus until the test ends."""
    declared_routes()
    monkeypatch.setattr(api, "ROUTES", dict(api.ROUTES))
    monkeypatch.setattr(api, "SHAPES", dict(api.SHAPES))

    def declare(request="PUT /rooms/{room}/haiku", operation_id="putHaiku", **options):
        parts = {"body": api.json_body(NewHaiku), "answers": api.answer(Haiku)}
        parts["parameters"] = [api.flag("loud", "In capitals.")]
        api.Route(request, operation_id, "Set a room's haiku", **parts | options)(put_haiku)

    return declare


@pytest.mark.slow
def test_generated_files_are_up_to_date():
    stale = [name for name, text in clients.files().items() if (ROOT / name).read_text("utf-8") != text]
    assert not stale, "run `make reference`"


@pytest.mark.slow
def test_new_route_gets_a_working_call_in_both_clients(declare, tmp_path):
    declare()
    copy = tmp_path / "copy"
    for folder in ("client", "net"):
        shutil.copytree(ROOT / "src/raftchat" / folder, copy / "src/raftchat" / folder)
    (copy / "web").mkdir()
    for path in (ROOT / "src/raftchat/__init__.py", ROOT / "package.json", *ROOT.glob("web/raftchat*.js")):
        shutil.copy(path, copy / path.relative_to(ROOT))
    for name, text in clients.files().items():
        (copy / name).write_text(text, "utf-8")

    (tmp_path / "node").mkdir()
    with running(tmp_path / "node", config=FAST) as worker:
        url = f"http://127.0.0.1:{worker.port}"
        subprocess.run([sys.executable, "-c", IN_PYTHON, url], env={"PYTHONPATH": copy / "src"}, check=True)
        subprocess.run([NODEJS, "--input-type=module", "-e", IN_JAVASCRIPT, url], cwd=copy, check=True)
    assert "setHaiku(room: string, text: string, options?: {" in (copy / "web/raftchat-plain-calls.d.ts").read_text()


@pytest.mark.slow
@pytest.mark.parametrize(("call", "is_repeated"), [(api.Call(), False), (api.Call(is_repeatable=True), True)])
def test_generated_call_repeats_a_post_request_only_if_its_route_allows_it(declare, call, is_repeated):
    declare("POST /rooms/{room}/haiku", "addHaiku", call=call)
    calls = clients.files()["src/raftchat/client/generated/calls.py"]
    method = calls.partition("async def add_haiku(")[2].partition("async def ")[0]
    assert ("/haiku" in method, "idempotent=False" not in method) == (True, is_repeated)


@pytest.mark.slow
def test_two_ids_of_a_route_are_two_arguments_in_javascript(declare):
    call, ids = api.Call("set_haiku(message_id: id, haiku_id: ID)"), [api.path("id", api.INDEX, "The message's ID.")]
    declare("PUT /haikus/{id}", call=call, parameters=ids, body=api.json_body(ChosenHaiku))
    row = '"haikus/{messageId}", {positional: ["messageId", "haikuId"], body: {haikuId: "ID"'
    assert row in clients.files()["web/raftchat-plain-calls.js"]


@pytest.mark.slow
def test_python_signature_has_the_choices_of_a_field_as_they_are_declared(declare):
    declare(body=api.json_body(ChosenHaiku))
    assert 'verdict: Literal["untrue"]' in clients.files()["src/raftchat/client/generated/calls.py"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "error"),
    [
        ({"operation_id": "getHealth2", "call": api.Call("health()")}, "both have the call health"),
        ({"call": api.Call("set_haiku(room, txet)")}, "txet must mean exactly one of these: .*text: Text"),
        ({"call": api.Call("set_haiku(room, loud: Text)")}, "two arguments named loud"),
        ({"call": api.Call("set_haiku(room, text) -> Colour")}, "does not always answer with the field Colour"),
    ],
)
def test_generator_names_the_mistake_in_a_declaration(declare, options, error):
    declare(**options)
    with pytest.raises(ValueError, match=error):
        clients.files()


def test_answer_may_have_unknown_fields_and_lack_known_ones():
    settings = RoomSettings.from_json({"RoomName": "r", "Title": "Plans", "OfALaterRelease": True})
    assert (settings.room, settings.title, settings.archived) == ("r", "Plans", False)
    bot = Bot.from_json({"ID": 7, "Name": "robot", "Status": "a new one"})
    assert (bot.commands, bot.subscriptions, bot.request_urls) == ((), None, None)


def test_secrets_of_an_answer_stay_out_of_its_repr():
    assert "s3cret" not in repr(Hook.from_json({"URL": "https://chat/hooks/7/s3cret", "Secret": "s3cret"}))
    assert "s3cret" not in repr(Bot.from_json(dict.fromkeys(("Token", "AppToken", "SigningSecret"), "s3cret")))


def test_message_to_json_returns_the_json_that_it_was_made_from():
    file = {"Hash": "0" * 64, "Name": "a", "Type": "text/plain", "Size": 0}
    value = {"ID": 7, "PostedAt": "2030-01-01T12:00:00.250Z", "User": "ada", "Message": "", "Files": [file]}
    value |= {"Mentions": ["bob"], "Reactions": [{"Emoji": "👍", "Count": 1, "Users": ["bob"]}], "Hook": {"ID": 3}}
    assert json.loads(json.dumps(Message.from_json(value).to_json())) == value
