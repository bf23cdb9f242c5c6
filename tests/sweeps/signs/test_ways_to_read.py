"""Each way by which an administrator reads a private room, to its end: she reads, and then removes what she can.

zoe administers. yan and bob share the private room den and a direct room.
"""

import pytest

from raftchat.chat.accounts.account_commands import register
from tests.support.server.mail import MINUTE_S, YAN, Mailed, mailing
from tests.support.server.people import PASSWORD, login
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.stand_ins.http_bot import HttpBot
from tests.support.stand_ins.mail_server import MailServer
from tests.support.waiting import wait_for
from tests.sweeps.signs.routes import OPENING

SECRET = "the secret"
NEW_PASSWORD = f"another {PASSWORD}"
STORIES = {}


def story(*routes, sign, also_direct=False):
    """Declares a function that returns a token which reads the room, or else the text that it has got.

    `sign`: the kind of the line that bob then sees in the room, or among his own lines.
    """

    def declare(function):
        STORIES[function.__name__] = function, routes, sign, also_direct
        return function

    return declare


def must(team, method, path, token, body=None):
    answer = team.ask(method, path, token, body)
    assert answer.is_success, (path, answer.text)
    return answer.json() if answer.content else None


def by_link(team, code):
    token = must(team, "POST", "/login/reset", "", {"Code": code, "Password": NEW_PASSWORD})["Token"]
    team.worker.client.cookies.clear()
    return token


def set_mail_server(team):
    team.settings(**team.server.settings(), PerMinute=6000).raise_for_status()


@story("PUT /rooms/{room}/members/{user}", sign="entered")
def entering(team):
    must(team, "PUT", "/rooms/den/members/zoe", team.zoe)
    return team.zoe


@story("PUT /rooms/{room}/members/{user}", sign="entered")
def entering_in_the_trash(team):
    for method, path in (("POST", "trash"), ("PUT", "members/zoe"), ("POST", "restore")):
        must(team, method, f"/rooms/den/{path}", team.zoe)
    return team.zoe


@story("PUT /rooms/{room}/members/{user}", sign="added")
def adding_a_second_account(team):
    must(team, "POST", "/users", team.zoe, {"User": "other", "Password": PASSWORD})
    must(team, "PUT", "/rooms/den/members/other", team.zoe)
    return login(team.worker, "other")


@story("POST /rooms/{room}/merge", sign="entered")
def merging_her_own_room_into_it(team):
    must(team, "PUT", "/rooms/own", team.zoe, {"Private": True})
    must(team, "POST", "/rooms/own/merge", team.zoe, {"Into": "den", "ShowToMore": True})
    assert must(team, "GET", "/me/lines", team.bob)[0]["Kind"] == "entered"
    return team.zoe


@story("POST /rooms/{room}/people", sign="entered")
def entering_with_others(team):
    must(team, "POST", "/rooms/den/people", team.zoe, {"Users": ["yan", "zoe"]})
    assert must(team, "GET", "/me/lines", team.bob)[0]["Kind"] == "entered"
    return team.zoe


@story("POST /invites", sign="invited")
def inviting_a_second_account(team):
    must(team, "PUT", "/team/profile", team.zoe, {"Closed": True})
    code = must(team, "POST", "/invites", team.zoe, {"Rooms": ["den"]})["URL"][-32:]
    must(team, "POST", "/users", "", {"User": "other", "Password": PASSWORD, "Invite": code})
    return login(team.worker, "other")


@story("POST /users/{user}/tokens", sign="token", also_direct=True)
def making_a_token(team):
    return must(team, "POST", "/users/yan/tokens", team.zoe, {})["Token"]


@story("PUT /users/{user}/password", sign="password", also_direct=True)
def setting_a_password(team):
    must(team, "PUT", "/users/yan/password", team.zoe, {"Password": NEW_PASSWORD})
    return login(team.worker, "yan", NEW_PASSWORD)


@story(sign="known_password")
def keeping_a_first_password(team):
    must(team, "POST", "/users", team.zoe, {"User": "other", "Password": PASSWORD})
    must(team, "PUT", "/rooms/den/members/other", team.bob)
    return login(team.worker, "other")


@story(sign="bot")
def keeping_the_token_of_a_new_bot(team):
    token = must(team, "POST", "/team/bots", team.zoe, {"Name": "other"})["Token"]
    must(team, "PUT", "/rooms/den/members/other", team.bob)
    return token


@story("POST /users/{user}/reset-link", sign="reset", also_direct=True)
def using_a_reset_link(team):
    return by_link(team, must(team, "POST", "/users/yan/reset-link", team.zoe, {})["URL"].rpartition("/")[2])


@story("PUT /team/mail", "POST /login/forgot", sign="reset", also_direct=True)
def catching_a_forgotten_password(team):
    set_mail_server(team)
    must(team, "POST", "/login/forgot", "", {"User": "yan"})
    return by_link(
        team, wait_for("the link", lambda: [each for each in team.server.to(YAN) if "reset/" in each.text])[0].code
    )


@story("POST /team/mail/links", sign="reset")
def mailing_herself_the_link_of_an_imported_member(team):
    team.commit(register("imported", ""))
    must(team, "PUT", "/rooms/den/members/imported", team.bob)
    must(team, "PUT", "/users/imported/profile", team.zoe, {"Email": "own@example.org"})
    set_mail_server(team)
    must(team, "POST", "/team/mail/links", team.zoe, {})
    return by_link(team, team.server.take("own@example.org").code)


@story("PUT /team/mail", sign="mail_server")
def catching_missed_messages(team):
    set_mail_server(team)
    team.write(team.bob, f"@yan {SECRET}", "den")
    team.wait(16 * MINUTE_S)
    return wait_for("the mail", lambda: [each.text for each in team.server.to(YAN) if SECRET in each.text])[0]


@story("POST /team/bots/{user}/tokens", sign="bot")
def renewing_a_bots_tokens(team):
    return must(team, "POST", "/team/bots/bot/tokens", team.zoe)["Token"]


@story("PATCH /team/bots/{user}", sign="bot")
def diverting_a_bots_events(team):
    with HttpBot() as program:
        must(team, "PUT", "/hooks/outgoing", team.zoe, {"Enabled": True, "Allowed": [program.url]})
        urls = {"RequestURLs": {"Events": f"{program.url}/events"}}
        program.secret = must(team, "PATCH", "/team/bots/bot", team.zoe, urls)["SigningSecret"]
        wait_for("it is active", lambda: "active" in team.ask("GET", "/team/bots/bot/status", team.zoe).text)
        team.write(team.bob, SECRET, "den")
        return wait_for("the event", lambda: SECRET in (got := str(program.got)) and got)


@story("POST /rooms/{room}/hooks", sign="hook")
def adding_an_outgoing_hook(team):
    with Receiver() as receiver:
        must(team, "PUT", "/hooks/outgoing", team.zoe, {"Enabled": True, "Allowed": [receiver.url]})
        must(team, "POST", "/rooms/den/hooks", entering(team), {"Target": receiver.url})
        team.write(team.bob, SECRET, "den")
        return wait_for("the message", lambda: receiver.texts)[0]


def cover_up(team: Mailed, token):
    """Remove the access and every message of the cluster, and mark all as read. What is refused is left out."""
    wait_for("the alerts are posted", lambda: not team.state.alerts.pending)
    team.ask("POST", "/me/read", token)
    for path in ("/users/yan/sessions", "/users/other", "/team/bots/bot", "/rooms/den/members/zoe", "/team/mail"):
        team.ask("DELETE", path, team.zoe)
    if sender := team.state.health.sender:
        for key in list(team.state.access.of(sender.id)):
            must(team, "DELETE", f"/rooms/{key.decode()}", team.zoe)
    must(team, "PUT", "/rooms/den/retention", team.zoe, {"MaxMessages": 1})


@pytest.mark.parametrize("name", STORIES)
def test_whoever_reads_the_secret_leaves_a_line_that_stays(tmp_path, monkeypatch, name):
    function, _, sign, also_direct = STORIES[name]
    with mailing(tmp_path, monkeypatch, MailServer()) as team:
        must(team, "POST", "/team/bots", team.zoe, {"Name": "bot"})
        must(team, "PUT", "/rooms/den", team.bob, {"Private": True})
        for member in ("yan", "bot"):
            must(team, "PUT", f"/rooms/den/members/{member}", team.bob)
        rooms = ["den", *[must(team, "POST", "/direct", team.bob, {"Users": ["yan"]})["Name"]] * also_direct]
        for room in rooms:
            team.write(team.bob, SECRET, room)
        index = team.state.applied_index
        got = function(team)
        assert SECRET in got or all(team.texts(got, room) == [SECRET] for room in rooms)
        cover_up(team, "" if SECRET in got else got)
        for path in ["/me/lines"] if sign == "mail_server" else [f"/rooms/{room}/lines" for room in rooms]:
            assert sign in [line["Kind"] for line in must(team, "GET", path, team.bob) if line["ID"] > index]


def test_each_route_that_gives_a_way_in_has_a_story():
    assert {route for _, routes, _, _ in STORIES.values() for route in routes} == OPENING
