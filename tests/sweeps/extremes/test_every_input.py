"""No value that a route, a frame, a method of Slack's API or a tool accepts harms the node or its copies.

The inputs come from the server's own declarations, so a new one is covered without a change. A real node runs, because
its maintenance reads some of the values too. CI sends the usual request to each input, and extreme values to a sample.
"""

import contextlib
import inspect
import itertools
import json
import random
import re
import threading
from functools import partial
from urllib.parse import quote, urlencode

import httpx2
import pytest
from websockets.exceptions import ConnectionClosed, InvalidStatus
from websockets.sync.client import connect

from raftchat.server.core.feeds.feed import declared_feeds
from raftchat.server.drivers.slack.dispatch import METHODS
from raftchat.server.drivers.websocket.frames import FROM_CLIENT
from tests.support.command_line import invoke
from tests.support.fresh import FRESH
from tests.support.nodes.cluster import with_limits
from tests.support.nodes.people import register, token_of
from tests.support.raw_mails import AS_MAIL, mail
from tests.support.raw_mails import answer as raw_answer
from tests.support.rest import bearer
from tests.support.sample import sample
from tests.support.server.mcp import META, MODERN, request
from tests.support.server.socket_mode import Socket
from tests.support.server.sockets import heard
from tests.support.waiting import wait_for
from tests.sweeps.extremes.values import KINDS, TIMES, Extremes

FLAGS = {feed.flag: "true" for feed in declared_feeds()}
TOMORROW = next(iter(KINDS))
SAMPLES = {"Message": "hello", "RoomName": "hall", "At": TOMORROW, "Users": ["bob"], "Command": "/go", "URL": ""}
SAMPLES |= {"Emoji": "👍", "Password": "not the password", "q": "hello", "time": TOMORROW, "ids": "1"}
SAMPLES |= {name: {"ID": "participant"} for name in ("InCall", "LeaveCall", "CallFailed")}
BODIES = {
    "put /team/calls": {"BuiltIn": True},
    "post /users/{user}/rename": {"Name": "noor"},
    "post /users/{user}/handover": {"To": "ada"},
    "put /users/{user}/role": {"Role": "external"},
    "post /invites": {"Role": "external", "Rooms": ["hall"], "Until": TOMORROW},
    "put /me/writing": {"Marks": "slack"},
    "put /me/profile": {"Status": "away"},
    "post /me/reminders": {"At": TOMORROW},
    "post /rooms/{room}/reminders": {"Repeat": {"Every": "month", "Day": 1, "Time": "09:00", "TimeZone": "UTC"}},
    "patch /me/scheduled/{id}": {"Message": "changed"},
    "put /me/rooms/{room}": {"Starred": True},
    "put /me/rooms/{room}/done": {"DoneID": 1},
    "put /me/threads/{room}/{id}": {"Following": True},
    "post /rooms/{room}/polls": {"Options": ["yes", "no"]},
    "put /rooms/{room}": {"Private": True, "Keep": ["bob"]},
    "post /rooms/{room}/messages/{id}/move": {"Room": "hall"},
    "post /rooms/{room}/merge": {"Into": "hall"},
    "put /team/groups/{name}": {"Users": ["bob"]},
    "put /rooms/{room}/note": {"Overwrite": True},
    "put /rooms/{room}/settings": {"Title": "Hall"},
    "post /rooms/{room}/people": {"Users": ["bob"]},
    "put /team/default-rooms": {"Rooms": ["hall"]},
    "put /team/audit-limit": {"MaxDays": 365},
    "put /team/profile": {"Name": "Team"},
    "put /users/{user}/profile": {"Title": "chief"},
    "put /rooms/{room}/hooks/{id}/urgent": {"UrgentFor": ""},
    "post /hooks/{id}/{secret}": {"text": "hello"},
    "post /hooks/{id}/{secret}/{format}": {"text": "hello"},
    "post /rooms/{room}/ephemeral": {"User": "bob", "Text": "hello"},
    "post /rooms/{room}/answers": {"Text": "hello"},
    "post /rooms/{room}/messages/{id}/clicks": {"Control": "when", "Values": [TOMORROW]},
    "post /me/bots/{user}/shortcuts": {"Name": "go"},
    "put /retention": {"MaxAge": "300d"},
    "put /rooms/{room}/retention": {"MaxAge": "300d"},
}
"""What a route needs besides its required fields."""
NOT_REACHED = {
    *("post /me/link-previews", "post /me/assistants", "post /me/assistants/check"),
    *("get /login/oidc", "get /login/oidc/callback", "post /login/oidc", "post /login/share", "post /login/shared"),
    *("post /login", "post /login/reset", "post /login/reset/check", "post /me/passkeys", "put /me/totp"),
    *("post /team/check", "post /team/setup", "post /me/devices", "post /me/offers", "post /raft/transfer"),
    *("put /team/mail", "post /team/mail/test", "post /team/mail/links", "post /login/forgot"),
    *("post /me/mail/address", "put /me/mail/address"),
}
"""The routes that refuse the usual request. They need a secret, a provider, a device, a site or another server.
They get the extreme values too, but may not look at them."""


class Team:
    """ada administers. She, bob and a bot listen to everything."""

    def __init__(self, node, stack):
        self.node, self.stack = node, stack
        self.client = stack.enter_context(httpx2.Client(base_url=node.url, timeout=60))
        self.bot_heard = []
        self.document = self.client.get("/openapi.json").json()
        self.schemas = self.document["components"]["schemas"]
        self.failures = []
        self.side_rooms = itertools.count()

    def found(self):
        register(self.node, "ada", Role="admin")
        self.ada = token_of(self.node, "ada")
        for name in ("bob", "eve"):
            register(self.node, name, token=self.ada)
        bot = self.must("POST", "/team/bots", {"Name": "robot", "Commands": ["/go"], "Home": True, "Assistant": True})
        self.must("PATCH", "/team/bots/robot", {"Shortcuts": [{"Label": "Go", "Name": "go"}]})
        self.must("PUT", "/team/profile", {"Closed": True})
        self.must("PUT", "/rooms/hall", {"Create": True})
        self.must("PUT", "/me/settings", {"TimeZone": "Pacific/Kiritimati"})
        self.bot = bot["Token"]
        file = self.client.post("/files?name=a.txt", content=b"text", headers=bearer(self.ada)).json()["File"]
        self.message = self.must("POST", "/rooms/hall", {"Message": "hello @bob", "Files": [file]})["ID"]
        self.must("PUT", "/rooms/hall/people/robot")
        self.hook = self.must("POST", "/rooms/hall/hooks", {"Label": "hook"})
        answer = self.must("POST", "/rooms/hall/answers", {"Text": "so"}, self.bot)["ID"]
        later = self.must("POST", "/me/scheduled", {"Message": "later", "RoomName": "hall", "At": TOMORROW})["ID"]
        layout = [{"Type": "controls", "Controls": [{"Type": "datetime", "Name": "when"}]}]
        control = self.must("POST", "/rooms/hall", {"Message": "when?", "Layout": layout}, self.bot)["ID"]
        self.ids = [self.message, answer, later, control, self.hook["ID"]]
        for each in (mail(), raw_answer("Again\n> Help!", "2", "1")):
            assert self.client.post(self.hook["URL"], content=bytes(each), headers=AS_MAIL).text == "ok"
        self.must("PUT", "/me/rooms/hall", {"Section": "Work"})
        self.ids.append(self.must("GET", "/me/sections")[0]["ID"])
        bob = token_of(self.node, "bob")
        self.sockets = [
            self.socket(token, compact=compact) for token in (self.ada, bob) for compact in ("true", "false")
        ]
        self.events = self.stack.enter_context(Socket(self.slack("apps.connections.open", {}, bot["AppToken"])["url"]))
        threading.Thread(target=self.run_bot, daemon=True).start()

    def run_bot(self):
        """Acknowledge everything, or each slash command would wait."""
        with contextlib.suppress(ConnectionClosed):
            while envelope := self.events.next(timeout_s=900):
                self.events.ack(envelope)
                self.bot_heard.append(envelope["payload"].get("event", {}).get("text"))

    def move_to(self, node):
        """Send further requests to the node of an imported copy, and log in there."""
        self.node, self.client.base_url = node, node.url
        self.ada = self.bot = token_of(node, "ada")

    def socket(self, token, **query):
        url = f"{self.node.url.replace('http', 'ws')}/ws?{urlencode(FLAGS | query)}"
        return self.stack.enter_context(connect(url, additional_headers=bearer(token), max_queue=None, max_size=None))

    def ask(self, method, path, body=None, token="", **headers):
        """Send a request, and note a server error. JSON is written with escapes, so it can hold lone surrogates."""
        headers |= bearer(token or self.ada) | ({} if body is None else {"Content-Type": "application/json"})
        answer = self.client.request(method, path, content=None if body is None else json.dumps(body), headers=headers)
        self.client.cookies.clear()
        if answer.status_code == 500 or re.search('"(unreadable|fatal_error|internal_error)"', answer.text[:300]):
            self.failures.append(f"{method} {path} {body}"[:300])
        return answer

    def must(self, method, path, body=None, token=""):
        answer = self.ask(method, path, body, token)
        assert answer.is_success, (method, path, answer.text)
        return answer.json() if "json" in answer.headers.get("content-type", "") else None

    def slack(self, method, arguments, token=""):
        return self.ask("POST", f"/slack/api/{method}", arguments, token or self.bot).json()

    def operations(self):
        """Each route's method and path, and the schema of its path, query and body together."""
        for path, item in self.document["paths"].items():
            for method in item.keys() & {"get", "post", "put", "patch", "delete"}:
                parts = {place: {"properties": {}, "required": []} for place in ("path", "query")}
                for each in item[method].get("parameters", ()):
                    each = (
                        self.document["components"]["parameters"][each["$ref"].rpartition("/")[2]]
                        if "$ref" in each
                        else each
                    )
                    # `min_index` only makes a request wait for that entry.
                    if (each["in"] == "query" and each["name"] != "min_index") or each["name"] == "id":
                        parts[each["in"]]["properties"][each["name"]] = each["schema"]
                        parts[each["in"]]["required"] += [each["name"]] * each.get("required", False)
                if body := item[method].get("requestBody", {}).get("content", {}).get("application/json"):
                    parts["body"] = body["schema"]
                yield method, path, {"properties": parts, "required": list(parts)}

    def call_route(self, method, path, token, given):
        user = "robot" if "/bots/" in path else "eve"
        names = {"room": "hall", "user": user, "emoji": "👍", "secret": self.hook["URL"].rpartition("/")[2]}
        names["format"] = "slack"
        if (method, path) == ("put", "/rooms/{room}") or path.endswith(("/merge", "/move")):
            # `Keep` counts only while a room is public. `hall` has to stay so, and to keep its messages.
            names["room"] = f"side-{next(self.side_rooms)}"
            self.must("PUT", f"/rooms/{names['room']}", {"Create": True})
        if path.endswith("/move") and given["path"].get("id") in self.ids:
            given = given | {"path": {"id": self.must("POST", f"/rooms/{names['room']}", {"Message": "astray"})["ID"]}}
        filled = re.sub(r"{(\w+)}", lambda found: encoded((names | given["path"]).get(found[1], "x")), path)
        query = urlencode(given["query"], doseq=True, errors="surrogatepass")
        return self.ask(method, f"{filled}?{query}", given.get("body"), token).is_success

    def read_everything(self, extremes):
        for method, path, schema in self.operations():
            for token, id in itertools.product((self.ada, self.bot), self.ids) if method == "get" else ():
                if id == self.message or "{id}" in path:
                    self.call_route(method, path, token, extremes.usual(schema) | {"path": {"id": id}})
        for path in ("/rooms?details=true", "/invites?list=true", "/audit?format=csv", "/users/ada/sessions"):
            self.must("GET", path)

    def assert_all_listen(self):
        self.must("POST", "/rooms/hall", {"Message": "the end"})
        for socket in self.sockets:
            heard(socket, "the end")
        wait_for("the bot has all events", lambda: "the end" in self.bot_heard)

    def assert_unharmed(self, *problems):
        assert not self.failures, "\n".join([*self.failures, *re.findall(".*ERROR.*", self.node.said())])
        assert re.findall(".*Traceback.*", self.node.said()) == []
        assert self.node.metrics()["raftchat_internal_errors_total"] == 0
        assert {each["Code"] for each in self.must("GET", "/team/health")["Problems"]} <= set(problems)


def encoded(value):
    return quote(str(value), safe="", errors="surrogatepass")


def is_sampled(name):
    """Return whether this run sends extreme values to that input. In CI, one in six gets them."""
    return 0 in sample(range(6), 1, f"extremes {name}")


def try_routes(team, extremes, is_chosen):
    """Send extreme values to the chosen routes. Returns the routes that refuse even the usual request."""
    not_reached = set()
    for method, path, schema in sorted(team.operations(), key=lambda each: (each[0] == "delete", each[1], each[0])):
        if path == "/ws" or not is_chosen(path) or not any(extremes.places(schema)):
            continue
        usual = extremes.usual(schema)
        if "body" in usual:
            usual["body"] |= BODIES.get(f"{method} {path}", {})
        # The usual deletion would leave nothing to read.
        ids = [2**40] if method == "delete" else team.ids if "{id}" in path else [0]
        for token, id in itertools.product((team.ada, team.bot), ids):
            usual["path"] = {"id": id} if id else {}
            if team.call_route(method, path, token, usual):
                break
        else:
            token = team.ada
            not_reached |= {f"{method} {path}"} if method != "delete" else set()
        if is_sampled(f"{method} {path}"):
            extremes.try_all(schema, usual, partial(team.call_route, method, path, token))
    return not_reached


def try_frames(team, extremes):
    assert team.ask("PUT", "/team/calls", {"BuiltIn": True, "Servers": ["stun:example.org"]}).is_success
    socket = team.socket(team.ada, compact="true")

    def accepts(frame):
        for each in (frame, {"Key": "end"}):
            socket.send(json.dumps(each))
        answers = list(itertools.takewhile(lambda text: not text.endswith('"Key":"end"}'), socket))
        return not any(answer.startswith('{"Error"') for answer in answers)

    shapes = (*FROM_CLIENT, *(frame for feed in declared_feeds() for frame in feed.takes))
    # A wrong token closes the socket.
    schemas = {shape.__name__: team.schemas[shape.__name__] for shape in shapes if shape.name() != "Token"}
    # First, because the refusal of an extreme value may come late.
    assert [name for name, schema in schemas.items() if not accepts(extremes.usual(schema))] == []
    for name in filter(is_sampled, schemas):
        extremes.try_all(schemas[name], extremes.usual(schemas[name]), accepts)
    team.sockets.append(socket)

    def opens(given):
        with contextlib.suppress(InvalidStatus):
            query = urlencode(FLAGS | given["query"], doseq=True, errors="surrogatepass")
            with connect(
                f"{team.node.url.replace('http', 'ws')}/ws?{query}", additional_headers=bearer(team.ada), max_queue=None
            ) as new:
                return bool(new.recv(60))
        return False

    (schema,) = (schema for _, path, schema in team.operations() if path == "/ws")
    assert opens(extremes.usual(schema))
    if is_sampled("/ws"):
        extremes.try_all(schema, extremes.usual(schema), opens)


def try_slack(team, extremes):
    """Send extreme values to Slack's methods. They have no schemas, so their source tells their numeric arguments."""
    channel = team.slack("conversations.list", {})["channels"][0]["id"]
    ts = team.slack("chat.postMessage", {"channel": channel, "text": "hello"})["ts"]
    usual = {"channel": channel, "ts": ts, "timestamp": ts, "message_ts": ts, "text": "hi", "name": "+1"}
    usual |= {"filename": "a", "length": 1}
    stream = team.slack("chat.startStream", {"channel": channel, "thread_ts": ts})["ts"]
    (bob,) = (each["id"] for each in team.slack("users.list", {})["members"] if each["name"] == "bob")
    needs = {"chat.appendStream": {"ts": stream, "markdown_text": "more"}, "chat.postEphemeral": {"user": bob}}
    needs["chat.scheduleMessage"] = {"post_at": list(KINDS)[-1]}
    # These read their numbers in a shared function, which the search in the handler's source does not see.
    indirect = {
        "limit": ("conversations.list", "users.conversations", "conversations.history", "conversations.replies"),
        "ts": ("chat.update",),
        "timestamp": ("reactions.add", "reactions.remove", "reactions.get", "pins.add", "pins.remove"),
    }
    numeric, refusing = r"\b(?:(?:\w+_)?ts|timestamp|post_at|oldest|latest|length|limit)\b", set()
    for name, method in METHODS.items():
        named = re.findall(f'"({numeric})"|(limit)_of|(thread_|reply_of)', inspect.getsource(method.handler))
        arguments = {"thread_ts" if each[2] else each[0] or each[1] for each in named}
        arguments |= {argument for argument, names in indirect.items() if name in names}
        if not arguments or name == "chat.delete":  # A deletion would leave the later methods no message.
            continue
        own = usual | needs.get(name, {})
        if not team.slack(name, own)["ok"]:
            refusing.add(name)
        schema = {"properties": {each: {"type": ["string", "integer"]} for each in sorted(arguments)}}
        if is_sampled(name):
            extremes.try_all(schema, own, lambda given, name=name: team.slack(name, given)["ok"])
    assert refusing == {"files.completeUploadExternal"}, "only this one needs more: an uploaded file"

    def posts(given):
        date, picker = f"<!date^{given['n']}^{{date}}>", {"type": "datetimepicker", "initial_date_time": given["n"]}
        blocks = [{"type": "actions", "elements": [picker]}]
        attachments = [{"text": date, "ts": given["n"], "footer": "f"}]
        return team.slack("chat.postMessage", {"channel": channel, "blocks": blocks, "attachments": attachments})["ok"]

    assert posts({"n": 1})
    extremes.try_all({"properties": {"n": {"type": "integer"}}}, {}, posts)


def try_tools(team, extremes):
    def call(method, **params):
        headers = {"MCP-Protocol-Version": MODERN, "Mcp-Method": method, "Mcp-Name": params.get("name", "")}
        return team.ask("POST", "/mcp", request(method, _meta=META, **params), **headers).json()

    for tool in call("tools/list")["result"]["tools"]:

        def accepts(given, name=tool["name"]):
            return not call("tools/call", name=name, arguments=given).get("result", {"isError": True}).get("isError")

        usual = extremes.usual(tool["inputSchema"])
        if tool["name"] == "list_missing":
            usual["ID"] = team.must("POST", "/rooms/hall", {"Message": "sign", "Confirm": True})["ID"]
        if tool["name"] == "move":
            reply = team.must("POST", "/rooms/hall", {"Message": "astray", "ReplyTo": team.message})
            usual |= {"ID": reply["ID"], "ToRoom": "hall"}
        if tool["name"] == "edit_note":
            usual["Base"] = ""
        assert accepts(usual), tool["name"]
        if is_sampled(tool["name"]):
            extremes.try_all(tool["inputSchema"], usual, accepts)


def command(*arguments):
    result = invoke(*map(str, arguments))
    assert result.exit_code == 0, result.output


def with_times(export, time):
    """Replace each time in the export that may lie in the future with `time`."""
    text, count = re.subn(r'(?<!PostedAt":)(?<!EditedAt":)"\d{4}-\d\d-\d\dT[^"]+"', f'"{time}"', export.read_text())
    assert count
    export.write_text(text)
    return export


@pytest.mark.sampled
@pytest.mark.timeout(900)
def test_extreme_values_harm_no_socket_read_export_or_import(new_cluster, tmp_path):
    seed = random.randrange(2**32) if FRESH else 1
    print(f"seed {seed}")

    def read_and_export(name):
        team.read_everything(extremes)
        command("export", tmp_path / name, "--data-dir", team.node.data_dir)

    def imported(export):
        copy = new_cluster(1, "--workers", "1")
        command("import", "jsonl", export, "--data-dir", copy[1].data_dir, "--cluster", copy.peers[0])
        return copy

    with contextlib.ExitStack() as stack:
        cluster = new_cluster(1, "--workers", "1")
        with_limits(cluster[1], retention_interval_ms=200)
        team = Team(cluster.start()[1], stack)
        team.found()
        extremes = Extremes(team.schemas, SAMPLES | {"ID": team.message}, seed)
        for try_inputs in (try_frames, try_slack, try_tools):
            try_inputs(team, extremes)
        # The lowest limits of retention remove the messages, so they come last.
        not_reached = try_routes(team, extremes, lambda path: "retention" not in path)
        read_and_export("highest")
        extremes.set_lowest()
        read_and_export("lowest")
        not_reached |= try_routes(team, extremes, lambda path: "retention" in path)
        read_and_export("retention")
        team.assert_all_listen()
        team.assert_unharmed()

        imported(tmp_path / "lowest")
        imported(with_times(tmp_path / "highest", TIMES[2]))
        copy = imported(with_times(tmp_path / "retention", TIMES[-2]))
        team.move_to(copy.start()[1])
        read_and_export("again")
        team.assert_unharmed("paused_since_recover")
    assert not_reached == NOT_REACHED
