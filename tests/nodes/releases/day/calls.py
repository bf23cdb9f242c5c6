"""A built-in call: bob and cyd talk in the hall, and ada declines bob's call."""

from tests.nodes.releases.day.frames import Socket

SIGNAL_MAX_BYTES = 32 * 1024
SECRET = "the-secret-of-coturn"


def play(day):
    day.ask("ada", "PUT /team/calls", BuiltIn=True, Servers=["turn:turn.example.org:3478"], Secret=SECRET)
    day.ask("ada", "POST /team/calls/credentials", varies="Credential")
    talk(day)
    decline(day)
    day.ask("ada", "PUT /team/calls", BuiltIn=False, Servers=[])


def page_of(day, who, room):
    page = Socket(day, f"{who}'s page with calls", who, "built_in_calls", f"room={room}")
    page.gets("Hello")
    return page


def join(page, room):
    page.send(JoinCall={"RoomName": room})
    return page.gets_only("CallJoined", varies="Credential")["CallJoined"]["ID"]


def wait_for_line(day, room, state):
    """Wait until the leader has written the call's line, so that no later step overtakes it."""
    day.wait("bob", f"/rooms/{room}?limit=1", lambda page: page[0].get("BuiltInCall", {}).get("State") == state)


def talk(day):
    bob, cyd = page_of(day, "bob", "hall"), page_of(day, "cyd", "hall")
    bobs = join(bob, "hall")
    cyd.gets("Call")
    wait_for_line(day, "hall", "open")
    cyds = join(cyd, "hall")
    day.read("ada", "/rooms/hall/call")
    bob.send(CallSignal={"To": cyds, "Data": "an offer"})
    cyd.gets_only("CallSignalled")
    bob.send(CallSignal={"To": cyds, "Data": "x" * (SIGNAL_MAX_BYTES + 1)})
    bob.gets_only("CallRefused")
    cyd.send(CallFailed={"ID": cyds})
    cyd.send(LeaveCall={"ID": cyds})
    cyd.send(JoinCall={"RoomName": "vault"})
    cyd.gets_only("CallLeft")
    bob.send(InCall={"ID": bobs, "Peers": [cyds]})
    bob.gets_only("CallDropped")
    bob.send(LeaveCall={"ID": bobs})
    wait_for_line(day, "hall", "ended")


def decline(day):
    room = day.ask("bob", "POST /direct", Users=["ada"])["Name"]
    bob, ada = page_of(day, "bob", room), page_of(day, "ada", room)
    bobs = join(bob, room)
    ada.gets("Call")
    wait_for_line(day, room, "open")
    ada.send(DeclineCall={"RoomName": room})
    day.wait("bob", f"/rooms/{room}/call", lambda call: call["Declined"] or not call["Participants"])
    bob.send(LeaveCall={"ID": bobs})
    wait_for_line(day, room, "declined")
    day.read("ada", f"/rooms/{room}?limit=1")
