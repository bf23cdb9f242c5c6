"""A change keeps each value that it leaves out, and clears one only when asked.

A new PUT or PATCH with several fields needs a row in `ROUTES`, and a new command with options one in `COMMANDS`.
"""

from typing import NamedTuple

import click
import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.bots.bots import ChangeBot
from raftchat.chat.bots.options import Options
from raftchat.chat.bots.request_urls import Http, RequestUrls
from raftchat.chat.commands import set_retention
from raftchat.chat.hooks.commands import AllowTargets
from raftchat.chat.links.state import SetLinkPreviews
from raftchat.chat.retention.policy import Policy
from raftchat.chat.settings.declared import PersonSettings, RoomSettings, TeamSettings
from raftchat.cli import main
from tests.support.chat.settings import other_values
from tests.support.command_line import every_command
from tests.support.server.closed_team import LATER, LATEST
from tests.support.server.declared_writes import WRITES, body_of, fields_of
from tests.support.server.waits import Wait, during

DAY = 86_400
ORIGIN, OTHER_ORIGIN = "https://a.example.org", "https://b.example.org"
SWITCH = (True, False)
TEXT = ("one", "two", "")
ALLOWED = ([ORIGIN], [OTHER_ORIGIN], [])
LIMIT = (1000, 2000, None)
LIMITS = {"MaxAge": (3650 * DAY, 4000 * DAY, None), "MaxMessages": LIMIT, "MaxBytes": (10**6, 10**7, None)}
LIMITS["MaxFileBytes"] = LIMIT
PROFILE = {"DisplayName": TEXT, "Title": TEXT, "Status": TEXT}


class Row(NamedTuple):
    values: dict
    """By field: its first value, and then others. The last clears it, if it can be empty."""
    read: str = ""
    """Where the values are shown, if not at the same path. Of a list, the last item."""
    others: str = ""
    """The fields that are no stored values of their own."""
    create: tuple = ()
    """The request that makes the thing, and where its `ID` is listed."""


def declared(scope):
    def values(field):
        # Answers may leave out a default, which then looks empty.
        return other_values(field) if field.default else [*other_values(field), field.default]

    return {name: SWITCH if type(field.default) is bool else values(field) for name, field in scope.fields().items()}


ROUTES = {
    "PUT /team/settings": Row(declared(TeamSettings)),
    "PUT /retention": Row(LIMITS | {"MaxRooms": LIMIT, "EmptyRoomAge": (None, DAY)}),
    "PUT /rooms/{room}/retention": Row(LIMITS, others="Effective"),
    "PUT /rooms/{room}/settings": Row(declared(RoomSettings) | {"Archived": (False, True, False)}),
    "PUT /hooks/outgoing": Row({"Enabled": (False, True), "Allowed": ALLOWED}, others="Allow Deny"),
    "PUT /team/link-previews": Row({"On": SWITCH, "Allowed": ALLOWED}, others="Allow Deny"),
    "PUT /team/push": Row({"On": (False, True), "Contact": (ORIGIN, OTHER_ORIGIN, ""), "Allowed": ALLOWED}),
    "PUT /team/member-rights": Row({"Invites": (False, True), "Emoji": SWITCH}),
    "PUT /team/groups/{name}": Row({"Users": (["zoe"], []), "Owners": (["zoe"], [])}, "/team/groups"),
    "PUT /team/profile": Row({"Name": TEXT, "Closed": SWITCH}),
    "PUT /team/calls": Row(
        {
            "URL": (f"{ORIGIN}/{{id}}", f"{OTHER_ORIGIN}/{{id}}", ""),
            "BuiltIn": SWITCH,
            "Servers": (["turn:a.example.org"], ["turn:b.example.org"]),
            "Secret": ("a" * 16, "b" * 16),
            "RelayOnly": SWITCH,
        },
        others="Username Password",  # together they replace `Secret`
    ),
    "PUT /team/mail": Row(
        {
            "URL": ("smtp://127.0.0.1:1", "smtp://127.0.0.1:2"),
            "From": ("a@example.org", "b@example.org"),
            "Address": (ORIGIN, OTHER_ORIGIN),
            "On": (False, True),
            "Texts": (False, True),
            "PerMinute": (7, 8),
        },
        others="Password",
    ),
    "PATCH /team/bots/{user}": Row(
        {
            **dict.fromkeys(("InvitedOnly", "ReadsEmails", "Home", "Assistant", "Disabled"), SWITCH),
            "Commands": (["/a"], ["/b"], []),
            "Shortcuts": ([{"Label": "A", "Name": "a", "OnMessage": True}], []),
            "Subscriptions": (["app_mention"], None),
            "Address": (ORIGIN, OTHER_ORIGIN),
            "RequestURLs": ({"Events": "", "Interactivity": ORIGIN, "Commands": {}}, {}),
        },
        "/team/bots",
        "Manifest",
    ),
    "PUT /me/profile": Row(PROFILE | {"Status": ("one", "one"), "StatusUntil": (LATER, LATEST, None)}),
    "PUT /users/{user}/profile": Row(PROFILE | {"Email": ("a@example.org", "b@example.org", "")}, "/me/profile"),
    "PUT /users/{user}/role": Row({"Role": ("external", "external"), "Until": (LATER,)}, "/users/zoe"),
    "PUT /me/settings": Row(
        {
            "TimeZone": ("Europe/Berlin", "Asia/Tokyo", ""),
            "QuietFrom": ("19:00", "20:00", ""),
            "QuietTo": ("07:00", "08:00", ""),
            "PausedUntil": (LATER, LATEST, None),
            "QuietDays": (["sunday"], ["saturday"], []),
            **declared(PersonSettings),
        }
    ),
    "PUT /me/rooms/{room}": Row(
        {"Starred": SWITCH, "Notify": ("all", "nothing"), "Section": ("one", "two"), "Joined": (True, True)},
        "/me/rooms?prefix=hall",
        "ReadID",
    ),
    "PATCH /me/sections/{id}": Row(
        {"Name": ("one", "two"), "Collapsed": SWITCH}, "/me/sections", create=("PUT /me/rooms/hall", {"Section": "new"})
    ),
    "PATCH /me/scheduled/{id}": Row(
        {"Message": ("one", "two"), "At": (LATER, LATEST), "RoomName": ("hall", "hall")},
        "/me/scheduled",
        "Repeat",
        ("POST /me/scheduled", {"Message": "new", "RoomName": "hall", "At": LATER}),
    ),
}
NO_SETTINGS = {
    "PUT /rooms/{room}": "`Create` is an act, which leaves a private room private.",
    "PUT /me/threads/{room}/{id}": "`ReadID` is an act.",
    "PUT /rooms/{room}/messages/{id}/task": "Its values are shown in a message: `routes/test_tasks.py` checks them.",
    "PUT /rooms/{room}/note": "`Base` and `Overwrite` say how `Text` is applied.",
    "PUT /me/password": "Both fields are required.",
    "PUT /me/totp": "A code and a choice for this one act.",
    "PATCH /rooms/{room}/messages/{id}": "Text and layout are one content: a bot's edit takes its used buttons away.",
}


def test_each_change_of_several_values_has_a_row():
    several = {request for request in WRITES if request.startswith(("PUT", "PATCH")) and len(fields_of(request)) > 1}
    assert several | {"PUT /team/settings"} == ROUTES.keys() | NO_SETTINGS.keys()
    for request, row in ROUTES.items():
        assert fields_of(request).keys() == {*row.values, *row.others.split()}, request


def shown(team, path):
    found = team.must(f"GET {path}")
    return found[-1] if isinstance(found, list) else found


def first_values(team, request):
    """Give each field of a route its first value. Returns the request, and the path that shows the values."""
    row = ROUTES[request]
    team.must("PUT /hooks/outgoing", {"Allowed": [ORIGIN, OTHER_ORIGIN]})
    if row.create:
        team.must(*row.create)
    names = {"id": shown(team, row.read)["ID"]} if row.create else {"user": "ada"} if "/me/" in row.read else {}
    filled = team.path_of(request, **names)
    team.must(filled, {name: values[0] for name, values in row.values.items()})
    return filled, row.read or filled.partition(" ")[2]


def values_of(team, request, path):
    """The answers leave out much that is empty."""
    found = shown(team, path)
    return {name: found.get(name) or None for name in ROUTES[request].values}


@pytest.mark.parametrize("request_", ROUTES)
def test_route_changes_only_the_field_that_is_sent(new_team, request_):
    team, row = new_team, ROUTES[request_]
    filled, path = first_values(team, request_)
    first = values_of(team, request_, path)
    unseen = {name for name in first if row.values[name][0] and not first[name]}
    assert unseen <= {"Secret"}
    needed = {name: row.values[name][0] for name in body_of(request_).get("required", ())}
    for name, (start, *others) in row.values.items():
        for value in [*others, start]:
            team.must(filled, needed | {name: value})
            now = values_of(team, request_, path)
            assert now | {name: None} == first | {name: None}, f"{name} has changed another field"
            assert name in unseen or ((now[name] == first[name]) == (value == start) and bool(now[name]) == bool(value))


@pytest.mark.parametrize("request_", [request for request, row in ROUTES.items() if not row.read])
def test_route_takes_back_the_answer_of_its_get(new_team, request_):
    filled, path = first_values(new_team, request_)
    before = shown(new_team, path)
    new_team.must(filled, before)
    assert values_of(new_team, request_, path) == {name: before.get(name) or None for name in ROUTES[request_].values}


def test_answer_that_is_sent_back_cannot_change_a_setting_of_another_route(team):
    changed = shown(team, "/team/profile") | {"KeepOnDevices": False}
    with team.unchanged():
        assert "cannot change KeepOnDevices" in team.ask("PUT /team/profile", changed).json()["detail"]
        assert "cannot change Closed" in team.ask("PUT /team/devices", {"KeepOnDevices": True, "Closed": True}).text


COMMANDS = {
    "room set": ("PUT /rooms/{room}/settings", "hall", {"Title": "--title two", "Announcements": "--no-announcements"}),
    "hook outgoing": ("PUT /hooks/outgoing", "", {"Enabled": "--on", "Allowed": f"--allow {OTHER_ORIGIN}"}),
    "previews": ("PUT /team/link-previews", "", {"On": "--off", "Allowed": f"--deny {ORIGIN}"}),
    "rights": ("PUT /team/member-rights", "", {"Invites": "--invites", "Emoji": "--no-emoji"}),
    "calls set": (
        "PUT /team/calls",
        "",
        {
            "URL": f"--meeting-url {OTHER_ORIGIN}/{{id}}",
            "Servers": "--server turn:b.example.org",
            "BuiltIn": "--no-built-in",
        },
    ),
    "mail set": (
        "PUT /team/mail",
        "",
        {
            "URL": "smtp://127.0.0.1:2",
            "From": "--from b@example.org",
            "Texts": "--texts",
            "PerMinute": "--per-minute 8",
        },
    ),
    "bot options": ("PATCH /team/bots/{user}", "robot", {"InvitedOnly": "--all-rooms", "ReadsEmails": "--no-emails"}),
    "bot commands": ("PATCH /team/bots/{user}", "robot", {"Commands": "--none"}),
    "bot events": ("PATCH /team/bots/{user}", "robot", {"Subscriptions": "--all"}),
    "bot urls": ("PATCH /team/bots/{user}", "robot", {"Address": f"--address {OTHER_ORIGIN}", "RequestURLs": "--none"}),
    "user profile": ("PUT /users/{user}/profile", "ada", {"DisplayName": "--name two", "Title": "--title two"}),
    "user role": ("PUT /users/{user}/role", "zoe", {"": "external"}),
}
"""The route that a command uses, its arguments, and by field the options that change only that one."""
SETS_AT_MOST_ONE_VALUE = """
    audit-limit, assistants, note, room defaults, room add-member, room private, room merge, hook urgent,
    bot create, bot new-tokens, hook create, invite create, emoji add, post, token create, token login, token revoke,
    user add, user disable, user delete, user reset, user reset-link, user password, factor add-app, mail links,
    bucket claim, bucket move-out, certificate order, member invite, member add, member remove, member demote,
    backup, export, import, restore, recover, restart, set-time-back,
    bucket status, room list, search, status, tail, token list, verify
"""
OF_A_NODE = ("serve", "service install")
"""Their options are a node's own. `tests/unit/cli/test_service.py` checks that a second install keeps them."""


def has_options(name):
    command = main
    for word in name.split():
        command = command.get_command(click.Context(command), word)
    options = {each.name for each in command.params if isinstance(each, click.Option)}
    return bool(options - {"url", "token_file", "as_json", "help"})


def test_each_command_with_options_has_a_row():
    listed = {*COMMANDS, *OF_A_NODE, *(name.strip() for name in SETS_AT_MOST_ONE_VALUE.split(","))}
    assert set(filter(has_options, every_command())) == listed


@pytest.mark.parametrize("command", COMMANDS)
def test_command_changes_only_the_value_that_is_named(new_team, command):
    request, arguments, options = COMMANDS[command]
    _, path = first_values(new_team, request)
    for name, option in options.items():
        before = values_of(new_team, request, path)
        new_team.operator.done(*f"{command} {arguments} {option}".split())
        after = values_of(new_team, request, path)
        assert {each for each in after if after[each] != before[each]} == {name} - {""}


def test_owner_who_limits_files_keeps_the_age_that_an_administrator_set(new_team):
    team, path = new_team, "/rooms/board/retention"
    team.must("PUT /retention", {"MaxAge": "30d"})
    team.must(f"PUT {path}", {"MaxAge": "3650d"})
    for body in ({"MaxFileBytes": 1000}, team.must(f"GET {path}") | {"MaxMessages": 5}):
        assert team.must(f"PUT {path}", body, team.zoe)["Effective"]["MaxAge"] == 3650 * DAY
    assert team.ask(f"PUT {path}", {"MaxAge": "3651d"}, team.zoe).status_code == 403


def test_administrator_who_limits_files_does_not_approve_an_owners_age(new_team):
    team, path = new_team, "/rooms/board/retention"
    team.must(f"PUT {path}", {"MaxAge": "3650d"}, team.zoe)
    team.must("PUT /retention", {"MaxAge": "30d"})
    assert team.must(f"PUT {path}", {"MaxFileBytes": 1000})["Effective"]["MaxAge"] == 30 * DAY


@pytest.mark.parametrize(("setter", "limit"), [("zoe", None), ("ada", 1)])
def test_room_that_is_made_public_loses_only_an_owners_limits(new_team, setter, limit):
    new_team.must("PUT /rooms/board/retention", {"MaxMessages": 1}, getattr(new_team, setter))
    new_team.must("PUT /rooms/board", {"Private": False}, new_team.zoe)
    assert shown(new_team, "/rooms/board/retention")["MaxMessages"] == limit


def test_pause_of_retention_ends_only_when_each_limit_in_force_was_set(new_team):
    new_team.must("PUT /retention", {"MaxAge": "30d"})
    policies = new_team.worker.server._replica.state.policies
    new_team.worker.call(policies._pause)
    for body, is_paused in (({"EmptyRoomAge": None}, True), ({"MaxAge": "300d"}, False)):
        new_team.must("PUT /retention", body)
        assert policies.are_paused is is_paused


def test_concurrent_changes_of_retention_both_stay(new_team):
    with during(new_team.worker, Wait.COMMIT, set_retention(b"hall", Policy(max_age_ms=DAY * 1000))):
        policy = new_team.must("PUT /rooms/hall/retention", {"MaxMessages": 5})
    assert (policy["MaxAge"], policy["MaxMessages"]) == (DAY, 5)


@pytest.mark.parametrize(
    ("command", "path", "emptying"),
    [
        ("hook outgoing", "/hooks/outgoing", AllowTargets(LOCAL_ADMIN, [])),
        ("previews", "/team/link-previews", SetLinkPreviews(LOCAL_ADMIN, "a" * 64, allowed=[])),
    ],
)
def test_simultaneous_allow_and_deny_both_change_an_allow_list(new_team, command, path, emptying):
    new_team.must(f"PUT {path}", {"Allowed": [ORIGIN]})
    with during(new_team.worker, Wait.COMMIT, emptying.command()):
        new_team.operator.done(*command.split(), "--allow", OTHER_ORIGIN)
    assert shown(new_team, path)["Allowed"] == [OTHER_ORIGIN]


def test_concurrent_changes_of_a_bots_options_both_stay(new_team):
    by, bot = (shown(new_team, path)["ID"] for path in ("/me", "/team/bots"))
    with during(new_team.worker, Wait.COMMIT, ChangeBot(bot, options=Options(True), by=by, address="").command()):
        changed = new_team.must("PATCH /team/bots/robot", {"Home": True})
    assert (changed["InvitedOnly"], changed["Home"]) == (True, True)


def test_concurrent_changes_of_a_bots_request_urls_both_stay(new_team):
    first_values(new_team, "PATCH /team/bots/{user}")
    by, bot = (shown(new_team, path)["ID"] for path in ("/me", "/team/bots"))
    other = ChangeBot(bot, http=Http(RequestUrls(interactivity=OTHER_ORIGIN)), by=by, address="")
    with during(new_team.worker, Wait.COMMIT, other.command()):
        changed = new_team.must("PATCH /team/bots/robot", {"RequestURLs": {"Commands": {"/a": ORIGIN}}})
    assert changed["RequestURLs"] == {"Events": "", "Interactivity": OTHER_ORIGIN, "Commands": {"/a": ORIGIN}}


def test_bot_keeps_the_request_urls_that_are_left_out(new_team):
    first_values(new_team, "PATCH /team/bots/{user}")
    changed = new_team.must("PATCH /team/bots/robot", {"RequestURLs": {"Commands": {"/a": OTHER_ORIGIN}}})
    assert changed["RequestURLs"] == {"Events": "", "Interactivity": ORIGIN, "Commands": {"/a": OTHER_ORIGIN}}
    # That is what `bot urls --none` of 0.6.0 sends.
    assert "RequestURLs" not in new_team.must("PATCH /team/bots/robot", {"RequestURLs": {"Commands": {}}})


def test_owner_who_is_added_again_stays_one_unless_demoted(new_team):
    add = "room", "add-member", "board", "ada"
    for options, role in ((["--owner"], "owner"), ([], "owner"), (["--no-owner"], "member")):
        new_team.operator.done(*add, *options)
        assert shown(new_team, "/rooms/board/members/ada")["Role"] == role


def test_scheduled_reply_stays_in_its_thread_if_its_room_is_sent_again(new_team):
    reply = {"Message": "m", "RoomName": "hall", "At": LATER, "ReplyTo": new_team.message, "ThreadOnly": True}
    id = new_team.must("POST /me/scheduled", reply)["ID"]
    new_team.must(f"PATCH /me/scheduled/{id}", {"RoomName": "hall"})
    assert shown(new_team, "/me/scheduled").items() >= reply.items()
