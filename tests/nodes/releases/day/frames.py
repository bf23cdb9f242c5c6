"""Noon, on WebSockets: pages, a script and a bot listen while the team works."""

import json
import time
from itertools import groupby

from websockets.exceptions import ConnectionClosed, InvalidStatus
from websockets.sync.client import connect

from tests.nodes.releases.day.player import TIMEOUT_S
from tests.nodes.releases.day.rest import BUTTON, LATER, TEXT
from tests.support.stand_ins.website import png

AT_ONCE = "conversation settings team ephemeral inbox threads saved calls previews me rights nodes notifications"
AT_ONCE += " removals retention scheduled sections writing interactions"
"""The flags whose frames no timer holds back. The others get a socket each, so that the order of frames is certain."""


class Socket:
    def __init__(self, day, name, who, flags="", query=""):
        self.day, self.name = day, name
        query = "&".join([*(f"{flag}=true" for flag in flags.split()), *query.split()])
        headers = {"Authorization": f"Bearer {day.tokens[who]}"} if day.tokens[who] else {}
        url = f"ws{day.url[4:]}/ws?{query}"
        self.raw = day.stack.enter_context(connect(url, additional_headers=headers, proxy=None, max_queue=None))
        day.succeeded |= {"GET /ws", *(f"/ws?{each.partition('=')[0]}" for each in query.split("&"))}

    def send(self, **frame):
        self.raw.send(json.dumps(frame))
        self.day.succeeded |= {f"a client's {name}" for name in frame}

    def gets(self, kind, varies=""):
        """Record the frames up to one with this field, and return that one."""
        self._record(frames := self._until(lambda frame: kind in frame), varies)
        return frames[-1]

    def gets_only(self, kind, varies=""):
        """Record and return the next frame with this field, but not those before it, which a timer may merge."""
        self._record([frame := self._until(lambda frame: kind in frame)[-1]], varies)
        return frame

    def got(self):
        """Record the frames sent so far. To find their end, send an invalid post and read up to its refusal."""
        frames = []
        for _ in range(2):  # What the node does for a frame or a login may take one more iteration of its loop.
            self.day.request("guest", "GET /team/profile")
            self.raw.send('{"Key":"end"}')
            frames += self._until(lambda frame: frame.get("Key") == "end")[:-1]
        # Between two messages, frames of different kinds have no promised order. Nor have the records of several rooms.
        runs = groupby(frames, lambda frame: "Post" in frame)
        self._record([each for _, run in runs for each in sorted(run, key=_kind_and_room)])

    def ends(self):
        frames, deadline_s = [], time.monotonic() + TIMEOUT_S
        try:
            while True:
                frames.append(self._next(deadline_s))
        except ConnectionClosed as closed:
            self._record([*frames, {"close code": closed.rcvd.code, "reason": closed.rcvd.reason}])

    def _until(self, is_last):
        frames = [self._next(deadline_s := time.monotonic() + TIMEOUT_S)]
        while not is_last(frames[-1]):
            frames.append(self._next(deadline_s))
        return frames

    def _next(self, deadline_s):
        """Return the next frame. The deadline is for the whole wait, because heartbeats would renew a timeout."""
        return json.loads(self.raw.recv(max(deadline_s - time.monotonic(), 0)))

    def _record(self, frames, varies=""):
        if varies != "Heartbeat":  # Heartbeats come by a timer, so their number differs between runs.
            frames = [frame for frame in frames if "Heartbeat" not in frame]
        self.day.note(f"the socket of {self.name} gets", frames, varies)
        self.day.succeeded |= {f"a node's {name}" for frame in frames for name in frame}


def _kind_and_room(frame):
    return next(name for name in frame if name != "RoomName"), frame.get("MyRoom", {}).get("Name", "")


def play(day):
    listen_to_the_team(day)
    resume(day)
    see_who_is_there(day)
    wait_for_timers(day)
    get_a_late_preview(day)
    serve_as_a_bot(day)
    make_mistakes(day)


def listen_to_the_team(day):
    page, other = Socket(day, "bob's page", "bob", AT_ONCE), Socket(day, "cyd's page", "cyd", AT_ONCE)
    script, guest = Socket(day, "a script", "script", "conversation", "room=hall"), Socket(day, "a guest", "guest")
    sockets = page, other, script, guest

    def act(who, line, **fields):
        answer = day.ask(who, line, **fields)
        for socket in sockets:
            socket.got()
        return answer

    day.noon = root = act("bob", "POST /rooms/hall", Message=TEXT)["ID"]
    other.send(RoomName="hall", Message="@bob a reply", ReplyTo=root, Key="k")
    other.gets("Ack")
    other.send(RoomName="hall", Message="@bob a reply", ReplyTo=root, Key="k")
    other.gets("Ack")
    guest.send(RoomName="lobby", Message="hello", User="visitor")
    guest.gets("Ack")
    act("bob", f"PATCH /rooms/hall/messages/{root}", Message="edited")
    act("cyd", f"PUT /rooms/hall/messages/{root}/reactions/🎉")
    act("cyd", f"PUT /rooms/hall/pins/{root}")
    act("bob", f"DELETE /rooms/hall/messages/{act('bob', 'POST /rooms/hall', Message='oops')['ID']}")
    act("ada", "PUT /rooms/hall/topic", Topic=TEXT)
    act("ada", "PUT /rooms/hall/settings", Title="The hall")
    act("bob", "POST /rooms/vault", Message="only for members")
    act("bob", "PUT /rooms/vault/members/cyd", Role="owner")
    act("bob", "DELETE /rooms/vault/members/cyd")
    act("bob", f"PUT /me/saved/hall/{root}")
    act("bob", f"PUT /me/threads/hall/{root}", Following=False)
    act("bob", "PUT /me/rooms/lobby", Section="Fun", Notify="nothing")
    act("bob", "PUT /me/settings", QuietFrom="19:00", QuietTo="07:00", Keywords=["delay"])
    act("bob", "PUT /me/writing", Marks="markdown")
    act("bob", "POST /me/reminders", Message="go home", At=LATER)
    act("bob", "POST /me/read")
    act("clerk", "POST /rooms/hall/ephemeral", User="bob", Text="only for you")
    act("ada", "PUT /team/profile", Name="Day trains")
    act("ada", "PUT /team/calls", URL="")
    act("ada", "PUT /team/link-previews", On=False, Allowed=[])
    act("ada", "PUT /team/member-rights", Emoji=True)
    act("ada", "PUT /users/cyd/role", Role="admin")
    act("ada", "PUT /users/cyd/role", Role="member")
    act("ada", "PUT /rooms/shed", Private=True)
    act("ada", "PUT /rooms/shed", Private=False)
    for text in ("old", "new"):
        act("ada", "POST /rooms/shed", Message=text)
    day.ask("ada", "PUT /rooms/shed/retention", MaxMessages=1)
    page.gets("Expired")
    act("ada", "DELETE /rooms/shed")
    guest.send(Token=day.tokens["bob"])
    guest.gets("Login")
    for socket in sockets:
        socket.raw.close()


def resume(day):
    Socket(day, "a page that resumes", "bob", "conversation settings me", f"since={day.noon} epoch=0").got()
    Socket(day, "a page of another epoch", "bob", query=f"since={day.noon} epoch=7").gets("Reset")
    Socket(day, "a bot that catches up", "bob", "catch_up", f"room=vault since={day.noon} epoch=0").got()
    Socket(day, "a monitor", "guest", query="room=none heartbeat=1").gets("Heartbeat", varies="Heartbeat")
    late = Socket(day, "a late login", "guest", "login", f"room=vault since={day.noon}")
    late.send(Token=day.tokens["bob"])
    late.gets("Post")


def see_who_is_there(day):
    day.ask("ada", "POST /rooms/siding", Message="a room that cyd leaves")
    day.ask("cyd", "PUT /me/rooms/siding", Joined=False)
    page = Socket(day, "ada's page", "ada", "presence", "room=hall")
    page.gets("Presence")
    focused = Socket(day, "cyd's focused page", "cyd", "presence focus compact claims", "show=hall")
    focused.gets("Hello")
    page.gets("Presence")
    focused.send(Show={"Rooms": ["hall"], "People": ["ada"]})
    focused.gets("Present")
    focused.send(Show={"Rooms": ["hall", "siding"], "People": ["ada"]})
    focused.gets("Missed")
    focused.send(Typing={"RoomName": "hall"})
    page.gets("Typing")
    last = day.ask("ada", "POST /rooms/hall", Message="@cyd look")["ID"]
    focused.send(Claim={"RoomName": "hall", "ID": last})
    focused.gets("Claimed")
    compact = Socket(day, "cyd's compact page", "cyd", "compact conversation me", "room=hall")
    compact.got()
    day.ask("bob", f"PUT /rooms/hall/messages/{last}/reactions/👀")
    compact.gets("Reacted")
    compact.send(Read={"RoomName": "hall", "ID": last})
    compact.gets("MyRoom")
    day.read("cyd", "/me/rooms", "/me/presence")


def wait_for_timers(day):
    kinds = {"people": "People", "pictures": "Pictures", "emoji": "TeamEmoji", "groups": "Groups"}
    sockets = {kind: Socket(day, f"bob's {flag}", "bob", flag, "room=none") for flag, kind in kinds.items()}
    compact = Socket(day, "bob's compact pictures", "bob", "pictures compact", "room=none")
    for kind, socket in (*sockets.items(), ("Pictures", compact)):
        socket.gets(kind)
    day.ask("cyd", "PUT /me/profile", Status="at lunch")
    sockets.pop("People").gets("People")
    day.ask("cyd", "PUT /me/avatar", png(16, 16))
    day.ask("ada", "PUT /team/emoji/lunch", png(16, 16))
    day.ask("ada", "PUT /team/groups/cooks", Users=["cyd"])
    for kind, socket in (*sockets.items(), ("PicturesChanged", compact)):
        socket.gets(kind)


def get_a_late_preview(day):
    link = f"{day.site.url}/hangs"
    day.ask("ada", "PUT /team/link-previews", On=True, Allowed=[day.site.url])
    page = Socket(day, "cyd's page with late previews", "cyd", "late_previews", "room=lobby")
    page.got()
    day.ask("bob", "POST /rooms/lobby", Message=link, LinkPreview=link)
    page.gets("Post")
    day.site.released.set()
    page.gets("Changed")
    day.ask("ada", "PUT /team/link-previews", On=False, Allowed=[])


def serve_as_a_bot(day):
    bot = Socket(day, "the bot", "clerk", "commands interactions", "room=lobby")
    page = Socket(day, "bob's page with bots", "bob", "answers", "room=lobby")
    bot.got()
    page.got()
    day.ask("bob", "POST /rooms/lobby/commands", Command="/go", Text=TEXT)
    bot.gets("Command")
    day.ask("clerk", "POST /rooms/lobby/hints", Status="is thinking", Prompts=[{"Label": "More", "Text": TEXT}])
    page.gets("Hint")
    answer = day.ask("clerk", "POST /rooms/lobby/answers", Text="Going")["ID"]
    page.gets("Growth")
    day.ask("clerk", f"POST /rooms/lobby/answers/{answer}", Text=" now")
    page.gets("Growth")
    day.ask("clerk", f"POST /rooms/lobby/answers/{answer}", End=True, Layout=BUTTON)
    page.gets("Edited")
    day.ask("bob", f"POST /rooms/lobby/messages/{answer}/clicks", Control="go")
    bot.gets("Click")
    day.ask("ada", "DELETE /team/bots/clerk")
    bot.ends()


def make_mistakes(day):
    socket = Socket(day, "a reader", "reader", "compact", "room=none")
    for frame in ({"RoomName": "hall", "Message": "m", "Key": "a"}, {"Read": {"RoomName": "hall"}}, {"Other": 1}):
        socket.send(**frame)
        socket.gets("Error")
    socket.raw.send("x" * 70_000)
    socket.ends()
    stranger = Socket(day, "a stranger", "guest", query="room=none")
    stranger.send(Token="rct_unknown")
    stranger.ends()
    for who, query in (("guest", "since=x"), ("guest", "heartbeat=0"), ("script", "room=lobby"), ("clerk", "")):
        try:
            Socket(day, "a mistake", who, query=query).ends()
        except InvalidStatus as refusal:
            answer = {"status": refusal.response.status_code, "body": json.loads(refusal.response.body)}
            day.note(f"{who}: the handshake of /ws?{query}", answer)
