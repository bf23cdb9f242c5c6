"""Tea time, by Slack's API: a bot uses the Web API and Socket Mode, another is called by HTTP, and hooks post."""

import json
from datetime import datetime
from urllib.parse import urlsplit

from websockets.sync.client import connect

from tests.nodes.releases.day.frames import Socket
from tests.nodes.releases.day.player import TIMEOUT_S
from tests.nodes.releases.day.rest import LATER, unread
from tests.support.stand_ins.hook_senders import alertmanager, github, gitlab
from tests.support.stand_ins.http_bot import HttpBot
from tests.support.waiting import later, wait_for

LATER_S = int(datetime.fromisoformat(LATER).timestamp())


def plain(text):
    return {"type": "plain_text", "text": text}


BLOCKS = [
    {"type": "header", "text": plain("Deploy")},
    {"type": "section", "text": {"type": "mrkdwn", "text": "*bold* _it_ ~no~ <https://example.org|a link> :tada:"}},
    {"type": "actions", "block_id": "b", "elements": [{"type": "button", "action_id": "go", "text": plain("Go")}]},
]
ATTACHMENTS = [{"color": "danger", "title": "Disk", "text": "is full", "fields": [{"title": "Host", "value": "a"}]}]
FIELD = {
    "type": "input",
    "block_id": "b",
    "label": plain("Why"),
    "element": {"type": "plain_text_input", "action_id": "a"},
}
FORM = {"type": "modal", "callback_id": "form", "title": plain("Order"), "submit": plain("Send"), "blocks": [FIELD]}


def play(day):
    options = {"Home": True, "Assistant": True, "ReadsEmails": True, "Shortcuts": [{"Label": "Order", "Name": "order"}]}
    made = day.ask("ada", "POST /team/bots", Name="robot", Commands=["/deploy"], **options)
    day.tokens |= {"robot": made["Token"], "robot's app": made["AppToken"]}
    people, rooms = look_around(day)
    write(day, people, rooms["hall"])
    keep_rooms(day, people, rooms)
    listen(day, people, rooms["lobby"])
    be_called(day)
    post_by_hooks(day)
    make_mistakes(day, rooms["hall"])


def call(day, method, who="robot", *, refused=False, varies="", **arguments):
    answer = day.record(f"{who}: Slack's {method}", day.request(who, f"POST /slack/api/{method}", arguments), varies)
    day.outcome(f"Slack's {method}", worked=answer["ok"], refused=refused)
    return answer


def post_to(day, what, url, body, headers=None):
    return day.record(f"a program posts to {what}", day.request("guest", f"POST {urlsplit(url).path}", body, headers))


def look_around(day):
    me = call(day, "auth.test")
    for method in ("team.info", "emoji.list", "users.conversations"):
        call(day, method)
    people = {user["name"]: user["id"] for user in call(day, "users.list")["members"]}
    call(day, "users.list", cursor=call(day, "users.list", limit=2)["response_metadata"]["next_cursor"], limit=1)
    for method in ("users.info", "users.profile.get", "dnd.info"):
        call(day, method, user=people["cyd"])
    call(day, "users.lookupByEmail", email="cyd@example.org")
    call(day, "bots.info", bot=me["bot_id"])
    call(day, "usergroups.users.list", usergroup=call(day, "usergroups.list")["usergroups"][0]["id"])
    rooms = {room["name"]: room["id"] for room in call(day, "conversations.list")["channels"]}
    call(day, "conversations.list", "bob", types="private_channel,im")
    for method in ("conversations.info", "conversations.members", "conversations.history", "pins.list"):
        call(day, method, channel=rooms["hall"])
    day.read("robot", f"/slack/api/conversations.history?channel={rooms['lobby']}&limit=2")
    day.ask("robot", "POST /api/auth.test")
    return people, rooms


def write(day, people, hall):
    ts = call(day, "chat.postMessage", channel="#hall", text=f"<@{people['bob']}> *ready* &amp; `set`")["ts"]
    here = {"channel": hall, "ts": ts}
    call(day, "chat.postMessage", channel=hall, thread_ts=ts, text="Deploy", blocks=BLOCKS)
    call(day, "chat.postMessage", channel=hall, thread_ts=ts, reply_broadcast=True, attachments=ATTACHMENTS)
    call(day, "chat.update", **here, text=f"<@{people['bob']}> go")
    for method in ("reactions.add", "reactions.get", "reactions.remove", "pins.add", "pins.remove"):
        call(day, method, channel=hall, timestamp=ts, name="thumbsup")
    call(day, "chat.getPermalink", channel=hall, message_ts=ts)
    call(
        day, "chat.delete", channel=hall, ts=call(day, "chat.postMessage", channel=hall, markdown_text="**oops**")["ts"]
    )
    stream = call(day, "chat.startStream", channel=hall, thread_ts=ts, markdown_text="One")["ts"]
    call(day, "chat.appendStream", channel=hall, ts=stream, markdown_text=", two")
    call(day, "chat.stopStream", channel=hall, ts=stream, markdown_text=", three")
    upload = call(day, "files.getUploadURLExternal", filename="log.txt", length=5)
    post_to(day, "an upload's URL", upload["upload_url"], b"hello")
    files = [{"id": upload["file_id"], "title": "Log"}]
    shared = call(day, "files.completeUploadExternal", files=files, channel_id=hall, initial_comment="the log")
    call(day, "files.info", file=shared["files"][0]["id"])
    id = call(day, "chat.scheduleMessage", channel=hall, text="later", post_at=LATER_S)["scheduled_message_id"]
    call(day, "chat.scheduledMessages.list")
    call(day, "chat.deleteScheduledMessage", channel=hall, scheduled_message_id=id)
    call(day, "conversations.replies", **here)
    day.read("bob", "/rooms/hall?limit=6")
    unread(day, "robot")


def keep_rooms(day, people, rooms):
    new = call(day, "conversations.create", name="incident", is_private=True)["channel"]["id"]
    call(day, "conversations.invite", channel=new, users=people["ada"])
    call(day, "conversations.setTopic", channel=new, topic="Disk is full")
    call(day, "conversations.leave", channel=rooms["hall"])
    call(day, "conversations.join", channel=rooms["lobby"])
    direct = call(day, "conversations.open", users=people["cyd"], return_im=True)["channel"]["id"]
    call(day, "chat.postMessage", channel=direct, text="psst")
    day.read("ada", "/rooms/incident/members", "/rooms/incident/topic", "/rooms/hall/people")


def listen(day, people, lobby):
    def gets(count=1):
        for _ in range(count):
            envelope = json.loads(socket.recv(TIMEOUT_S))
            day.note("Socket Mode sends", envelope, varies="envelope_id")
            socket.send(json.dumps({"envelope_id": envelope["envelope_id"]}))
        return envelope["payload"]

    def asks(line, **fields):
        """Send a request that the node answers only once the bot has acknowledged it. Return the bot's payload."""
        response = later(lambda: day.request("cyd", line, fields))
        payload = gets()
        day.record(f"cyd: {line}", response.result(TIMEOUT_S))
        return payload

    url = call(day, "apps.connections.open", "robot's app")["url"]
    socket = day.stack.enter_context(connect(url, proxy=None, max_queue=None))
    day.note("Socket Mode greets", json.loads(socket.recv(TIMEOUT_S)))
    day.succeeded.add("GET /slack/socket")
    id = day.ask("cyd", "POST /rooms/lobby", Message="@robot **hello**")["ID"]
    ts = gets(2)["event"]["ts"]
    for line, fields in (("PATCH", {"Message": "bye"}), ("PUT /reactions/🎉", {}), ("DELETE /reactions/🎉", {})):
        method, _, tail = line.partition(" ")
        day.ask("cyd", f"{method} /rooms/lobby/messages/{id}{tail}", **fields)
        gets()
    page = Socket(day, "cyd's page with forms", "cyd", "ephemeral interactions", "room=lobby")
    page.got()
    command = asks("POST /rooms/lobby/commands", Command="/deploy", Text="now", Trigger="tab")
    post_to(day, "a response_url", command["response_url"], {"text": "on it", "blocks": BLOCKS})
    shown = page.gets("Ephemeral")["Ephemeral"]
    click = asks("POST /me/offers", Offer=shown["Offer"], Block="b", Control="go", Trigger="tab")
    post_to(day, "a response_url", click["response_url"], {"delete_original": True})
    page.gets("Withdrawn")
    call(day, "chat.postEphemeral", channel=lobby, user=people["cyd"], text="only you", thread_ts=ts)
    page.gets("Ephemeral")
    shortcut = asks("POST /me/bots/robot/shortcuts", Name="order", Trigger="tab")
    view = call(day, "views.open", trigger_id=shortcut["trigger_id"], view=FORM)["view"]
    page.gets("View")
    call(day, "views.update", view_id=view["id"], view=FORM | {"title": plain("Again")})
    form = page.gets("View")["View"]
    sent = asks(
        "POST /me/offers", Offer=form["Offer"], Operation="submit", State={"b": {"a": ["why not"]}}, Trigger="t"
    )
    call(day, "views.push", trigger_id=sent["trigger_id"], view=FORM)
    page.gets("View")
    asks("POST /me/bots/robot/home")
    call(day, "views.publish", user_id=people["cyd"], view={"type": "home", "blocks": BLOCKS})
    page.gets("View")
    started = asks("POST /me/bots/robot/threads", Context="lobby")["event"]["assistant_thread"]
    thread = {"channel_id": started["channel_id"], "thread_ts": started["thread_ts"]}
    socket.close()
    hints = Socket(day, "cyd's page with an assistant", "cyd", "answers")
    hints.got()
    for method, kind, arguments in (
        ("assistant.threads.setStatus", "Hint", {"status": "is thinking"}),
        ("assistant.threads.setSuggestedPrompts", "Hint", {"prompts": [{"title": "More", "message": "Tell me more"}]}),
        ("assistant.threads.setTitle", "Edited", {"title": "Trains"}),
        ("agents.sessions.setStatus", "Hint", {"status": "processing"}),
        ("agents.sessions.rename", "Edited", {"title": "Night trains"}),
    ):
        call(day, method, **thread, **arguments)
        hints.gets(kind)


def be_called(day):
    program = day.stand_in(HttpBot(), "bot's program")
    day.ask("ada", "PUT /hooks/outgoing", Enabled=True, Allowed=[program.url])
    manifest = {
        "display_information": {"name": "Pager"},
        "features": {"slash_commands": [{"command": "/page", "url": f"{program.url}/page", "description": "Page"}]},
        "settings": {"event_subscriptions": {"request_url": f"{program.url}/events", "bot_events": ["app_mention"]}},
    }
    program.secret = day.ask("ada", "POST /team/bots", Name="pager", Manifest=manifest)["SigningSecret"]
    day.ask("bob", "POST /rooms/lobby/commands", Command="/page", Text="ada")
    request = wait_for("the bot's request", lambda: [each for each in program.got if each.path == "/page"], TIMEOUT_S)[
        0
    ]
    day.note("the bot's program gets", request._asdict(), "X-Slack-Signature Content-Length")
    day.ask("ada", "PATCH /team/bots/pager", Manifest=manifest | {"settings": {"socket_mode_enabled": True}})
    day.read("ada", "/team/bots")
    day.ask("ada", "DELETE /team/bots/pager")
    day.program = program


def post_by_hooks(day):
    url = day.ask("ada", "POST /rooms/alerts/hooks", Label="monitor")["URL"]
    for body in (
        {"text": "<!channel> *down* <https://example.org|see>", "username": "nagios", "icon_emoji": ":fire:"},
        {"blocks": BLOCKS},
        {"attachments": ATTACHMENTS},
        {"title": "Grafana", "message": "is alerting"},
        {},
        b"not JSON",
    ):
        post_to(day, "a hook", url, body)
    post_to(day, "a hook", url, b'payload={"text":"a form"}', {"Content-Type": "application/x-www-form-urlencoded"})
    for format, sent in (
        ("github", github("push")),
        ("gitlab", gitlab("push")),
        ("alertmanager", alertmanager("firing")),
    ):
        post_to(day, f"a hook for {format}", f"{url}/{format}", sent.payload, sent.headers)
    post_to(day, "a hook for discord", f"{url}/discord", {"content": "down", "embeds": [{"title": "Disk"}]})
    post_to(day, "a wrong hook", url[:-4] + "AAAA", {"text": "guessed"})
    day.read("ada", "/rooms/alerts")


def make_mistakes(day, hall):
    call(day, "auth.test", "guest", refused=True)
    call(day, "auth.test", "former clerk", refused=True)
    call(day, "admin.users.list", refused=True)
    call(day, "apps.connections.open", refused=True)
    call(day, "chat.postMessage", channel=hall, refused=True)
    call(day, "chat.postMessage", channel="#vault", text="m", refused=True)
    call(day, "chat.postMessage", channel=hall, blocks="[", refused=True)
    call(day, "chat.postMessage", "reader", channel=hall, text="m", refused=True)
    call(day, "chat.update", channel=hall, ts="1.000001", text="m", refused=True)
    call(day, "conversations.create", name="hall", refused=True)
    call(day, "conversations.history", channel=hall, cursor="wrong", refused=True)
    call(day, "users.info", user="U0000000000", refused=True)
    call(day, "views.open", trigger_id="old", view=FORM, refused=True)
