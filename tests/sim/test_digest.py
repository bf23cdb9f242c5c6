"""Tests that the state digest detects anything that a snapshot leaves out of a chat state."""

from __future__ import annotations

from typing import Any

import orjson
import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.account_commands import LOOPBACK, By, Role, SessionKind
from raftchat.chat.accounts.assistants import SetOAuth
from raftchat.chat.accounts.factor_commands import AddPasskey, Challenge, Credential
from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.accounts.markup import SetMarkup
from raftchat.chat.accounts.profiles import SetProfile, set_profile
from raftchat.chat.accounts.purges import begin_purge
from raftchat.chat.accounts.renewals import Token, Use
from raftchat.chat.accounts.reset_links import NewLogin, create_link
from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.accounts.sign_on import Arrival, Continue, Import
from raftchat.chat.apply import apply_command, apply_members, apply_runs
from raftchat.chat.attention.done_marks import MarkDone
from raftchat.chat.attention.push import SetKey
from raftchat.chat.attention.quiet import SetQuiet
from raftchat.chat.attention.read_before import ReadAll
from raftchat.chat.attention.threads import BeginThread
from raftchat.chat.audit.limit import SetAuditLimit
from raftchat.chat.bots.bot_passes import IssuePass
from raftchat.chat.bots.bot_places import Connect
from raftchat.chat.bots.bots import KIND_BOT, ChangeBot, Tokens, create_bot
from raftchat.chat.bots.request_urls import Http, RequestUrls
from raftchat.chat.cluster.dismissals import Dismiss
from raftchat.chat.cluster.domain import SetAccount
from raftchat.chat.cluster.domain_names import SetPresent
from raftchat.chat.cluster.due_notices import Topic
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.cluster.health import GoodBackup, NoteBackup
from raftchat.chat.cluster.join_tokens import CreateToken
from raftchat.chat.cluster.offsite import NoteOffsite
from raftchat.chat.cluster.restart_turns import Claim, TakeTurn
from raftchat.chat.cluster.takeovers import TakeOver
from raftchat.chat.commands import KIND_POST, Command, delete_message, edit_message, remove_room, set_retention
from raftchat.chat.conversation.commands import react
from raftchat.chat.conversation.nudges import Nudge
from raftchat.chat.files import bucket
from raftchat.chat.files.commands import set_picture
from raftchat.chat.files.tickets import NoteTicket
from raftchat.chat.handover import handovers
from raftchat.chat.hooks.commands import create_hook
from raftchat.chat.keyspaces import Space
from raftchat.chat.links.requests import PreviewRequest
from raftchat.chat.links.state import SetLinkPreviews
from raftchat.chat.mail.commands import QueueConfirmation
from raftchat.chat.mail.settings import SetMail
from raftchat.chat.messages.saved import save
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms import access_commands as access
from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.chat.rooms.direct import open_direct
from raftchat.chat.rooms.my_rooms import Mark, create_room, set_marks
from raftchat.chat.rooms.notes import Note
from raftchat.chat.rooms.sections import AddSection
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.rooms.topics import set_topic
from raftchat.chat.rooms.trash import Trashed, TrashRoom
from raftchat.chat.schedule.commands import Add, Content
from raftchat.chat.state import ChatState
from raftchat.chat.team import commands as team
from raftchat.chat.team.built_in_calls import SetBuiltInCalls
from raftchat.chat.team.calls import set_calls
from raftchat.chat.team.default_rooms import SetDefaultRooms
from raftchat.chat.team.emoji import SetEmoji
from raftchat.chat.team.groups import set_group
from raftchat.chat.team.member_rights import SetSwitches
from raftchat.chat.team.settings import ChangeTeamSettings
from raftchat.chat.urgent.limits import Sent
from raftchat.config import Config
from raftchat.table.keyspace import Keyspace
from tests.support.reference_log.log import Entry

from .checkers.chat_state import run_of
from .checkers.digest import REST, differences, digest, plain

COMMANDS = (
    Command(KIND_POST, b"kept", b'"User":"u","Message":"1 "'),
    Command(KIND_POST, b"kept", b'"User":"u","Message":"2 "'),
    Command(KIND_POST, b"gone", b'"User":"u","Message":"3 "'),
    edit_message(b"kept", 1, 9, "u", "1.1", Config()),
    edit_message(b"kept", 1, 9, "u", "1.2", Config()),
    delete_message(b"kept", 2, 10),
    remove_room(b"gone"),
    set_retention(b"kept", Policy(max_messages=7, by_owner=True)),
    accounts.register("ann", "hash", Role.ADMIN, By(LOOPBACK, "::1")),
    accounts.register("bob", "hash"),
    accounts.begin_session(10, b"d" * 32, SessionKind.API, lifetime_ms=10_000, label="bot", rooms=["kept"]),
    access.make_private(b"board", By(10, "::1")),
    access.set_member(b"board", 9, RoomRole.MEMBER, By(10, "::1")),
    raise_level(2, "setup"),
    set_marks([Mark(10, 11, "kept", joined=False, starred=True, notify="all", read_id=1)]),
    create_room(b"empty"),
    open_direct(b"dm", [9, 10]),
    set_topic(b"kept", "news"),
    create_hook(b"kept", accounts.LOCAL_ADMIN, "alerts", "digest"),
    react(b"kept", 1, 10, "👍"),
    set_picture(9, "a" * 64, 100),
    team.set_name("Acme", By(9, "::1")),
    team.invite("code", 10_000, 2, ["board"], By(9, "::1")),
    save(b"kept", 1, 10),
    ChangeSettings("Kept").command(b"kept"),
    set_profile(9, display_name="Ann Lee"),
    Import(10, "https://login.example.org", "b0b").command(),
    create_link(10, "code", 10_000, By(9, "::1")),
    BeginThread(1, [9]).command(b"kept"),
    ReadAll(9, 2).command(),
    SetQuiet(9, "19:00", "08:00").command(),
    SetKey("key").command(),
    create_bot("robot", ["/deploy"], Tokens("b" * 64, "c" * 64), By(9, "::1")),
    NoteTicket("FZ1", "a" * 64, "a.txt", session=(10, 11)).command(),
)
BOT = 1 + next(at for at, command in enumerate(COMMANDS) if command.kind == KIND_BOT)
COMMANDS += (
    IssuePass("e" * 64, BOT).command(),
    IssuePass("f" * 64, BOT, 9).command(b"kept"),
    Connect(BOT, "e" * 64).command(),
    Command(KIND_POST, b"kept", b'"Streaming":"open","User":"robot","Message":"so "'),
    react(b"kept", 1, 9, "👍"),
)
COMMANDS += (accounts.register("eve", "hash"), begin_purge(len(COMMANDS) + 1, By(9, "::1")))
COMMANDS += (raise_level(3),)
BOB = Arrival("https://login.example.org", "b0b", "", "", "nonce", NewLogin("d" * 64, "", 10_000), "::1")
COMMANDS += (
    raise_level(4),
    Continue(BOB, may_link=False, extend=True, session=(10, 11)).command(),
    Use(20_000, Token("sealed", 5000), session=(10, 11)).command(),
    NoteBackup(1, GoodBackup(1000, 2)).command(),
    CreateToken("a" * 64, 10).command(),
    SetAccount("key").command(),
    access.make_private(b"old", By(10, "::1")),
    TrashRoom(10).command(b"old"),
    Add(9, 50_000, Content("later")).command(b"kept"),
    SetProfile(9, status="away", status_until_ms=50_000).command(),
    ChangePersonSettings(9, ["outage"], "all", True, "chime").command(),
    MarkDone(9, 1).command(b"kept"),
    set_group("ops", [9, 10]).command(),
    SetEmoji("party", ("a" * 64, 100)).command(),
    SetLinkPreviews(9, "a" * 64, on=True).command(),
    set_calls("https://meet.example.org/{id}").command(),
    team.set_closed(By(9, "::1"), closed=True),
    accounts.register("ext", "hash", Role.EXTERNAL, By(9, "::1")),
    AddPasskey(9, "::1", Credential("id", "key", "localhost", ""), Challenge("nonce", 50_000), []).command(),
)
COMMANDS += (AddSection(9, "Projects").command(),)
COMMANDS += (Dismiss(9, "backups_on_same_disk").command(),)
COMMANDS += (SetSwitches(9, rooms=True).command(), SetMarkup(9, "slack").command(), SetOAuth(9, True).command())
COMMANDS += (SetPresent("chat.example").command(),)
COMMANDS += (TakeOver(1, 1, 2, 100, 1000).command(), CreateToken("b" * 64, 10).command())
COMMANDS += (TakeTurn(Claim(1, "start", "ticket"), 0).command(), NoteOffsite([1], []).command())
COMMANDS += (ChangeBot(BOT, http=Http(RequestUrls("https://bot.example")), by=9, address="::1").command(),)
COMMANDS += (ChangeTeamSettings(9, keep_on_devices=False).command(),)
COMMANDS += (SetDefaultRooms(9, []).command(), SetAuditLimit(9, 7).command())
COMMANDS += (
    SetMail("salt", "smtp://localhost:25", "secret", "a@b", "https://b", is_on=True, by=9, address="").command(),
)
COMMANDS += (QueueConfirmation(10, "c@b", "key", "c" * 64).command(),)
COMMANDS += (
    SetBuiltInCalls("a" * 64, True, ("turn:example.org",), "b" * 64).command(),
    Command(KIND_POST, b"kept", b'"BuiltInCall":{"State":"open"},"User":"ann","Message":"Call"'),
)
COMMANDS += (bucket.Claim("https://s3.example.org/chat", "team", 0, "claim", "", 0, 1000).command(),)
ONLY_ROWS = ["saved", "threads", "mail_threads"]
STATELESS = [
    "additions",
    "clock",
    "restores",
    "time_corrections",
    "downloads",
    "file_texts",
    "signs",
    "merging",
    "migrations",
]
NO_BOTS = dict.fromkeys(("Bots", "BotPasses", "BotPlaces", "BotEndpoints"))


def document_of(state: ChatState) -> Any:
    return orjson.loads(state.encode().partition(b"\n")[0])


def decoded(document: Any, state: ChatState) -> ChatState:
    """With the rows of `state`."""
    return ChatState.decode(b"".join((orjson.dumps(document), b"\n", *state.table.packed(whole=True))))


def full_state() -> ChatState:
    """One that has something of everything."""
    state = ChatState()
    for index, command in enumerate(COMMANDS, 1):
        entry = Entry(index, 1, 1000 + index, command.kind, command.key, b"", command.value)
        if command.kind == KIND_POST:
            apply_runs(state, index, [run_of(entry)])
            apply_members(state, [entry])
        else:
            apply_command(state, entry)
    state.preview_requests.waiting[1] = PreviewRequest(b"kept", 10, True)  # No post here has a principal.
    # These parts are filled only from feature level 7 on, which the commands do not reach.
    state.expired_rooms.keys[b"expired"] = None
    state.suspensions.owners[GrantKind.PASSKEY, 1] = 9
    state.lapses.lapsed.add(9)
    state.known_passwords.load([(9, [(10, 9, 0)])], state)
    state.usage.last_days[9] = 1
    state.owners.add(b"kept", 9, 1000)
    state.handovers.news[9, 10] = handovers.News(1, ("kept",))
    state.openness.uninvited.add(10)
    state.nudges.latest[2] = Nudge(b"kept", 3, 10, 1000)
    state.lines._changed[b"kept"] = 3
    state.notes._of[b"kept"] = Note(3, 0, 0, 1000)
    state.moves.targets.add(b"kept")
    state.renames.last_id = 3
    state.room_settings.touch(b"kept", 3)
    state.aliases._add(b"kept", "Former")
    state.urgent.sent.append(Sent(1000, 10, "kept", (9,)))
    state.rung_alerts.load([(1, 1000)], state)
    state.due_notices.add(Topic.UPGRADE)
    return state


def test_every_attribute_is_in_the_digest() -> None:
    state = ChatState()
    # How many commands a process applied, and what it keeps for its requests and sockets, is its own affair.
    own = {"commands", "rare_commands", "journal", "_refusals", "refused_writes", "valid_principals"}
    own.add("reply_people")
    assert state.dead is state.vacuum._dead
    assert (
        vars(state).keys()
        == {"applied_index", "applied_time_ms", "gaps", "rooms", "orphans", "table", "dead", *REST} | own
    )
    assert vars(state.rooms).keys() == {"_journal", "_keys", "empty", "message_count", "size_bytes"}
    assert vars(state.gaps).keys() == {"_journal", "removed_below", "rooms_removed_below"}
    assert vars(state.orphans).keys() == {"_journal"}


def test_an_encoded_state_is_equal() -> None:
    state = full_state()
    found = ChatState.decode(state.encode())
    assert digest(found) == digest(state)
    assert not differences(digest(found), digest(state))
    assert all(value for value in vars(state).values() if isinstance(value, int)), "it has something of everything"
    assert {name for name, held in zip(REST, digest(state).rest, strict=True) if not held} == {*ONLY_ROWS, *STATELESS}


@pytest.mark.parametrize("space", [Space.CHANGE_OF_MESSAGE, Space.CONVERSATION, Space.THREAD, Space.SAVED_BY_ACCOUNT])
def test_rows_that_are_left_out_are_seen(space: Space) -> None:
    state = full_state()
    found = state.copy()
    Keyspace(found.table, space).cut()
    assert differences(digest(found), digest(state)) == ["rows"]


def test_a_digest_stays_what_it_was_while_the_state_goes_on() -> None:
    state = full_state()
    before, again = digest(state), digest(full_state())
    by = By(10, "::1")
    for index, command in enumerate(
        (delete_message(b"kept", 1, 9), access.remove_member(b"board", 9, by), accounts.revoke(10, None)),
        len(COMMANDS) + 1,
    ):
        apply_command(state, Entry(index, 1, 2000, command.kind, command.key, b"", command.value))
    assert before == again
    assert differences(digest(state), before) == [
        "applied",
        "rows",
        "accounts",
        "changes",
        "access",
        "bot_places",
        "audit",
        "preview_requests",
    ]


@pytest.mark.parametrize(
    ("left_out", "differs"),
    [
        ({"Changes": None}, ["changes"]),
        ({"Private": None, "Direct": None, "Trash": None}, ["access", "directs", "trash", "audit"]),
        ({"Conversation": None}, ["conversation"]),
        (NO_BOTS, ["accounts", "bots", "bot_passes", "bot_places", "bot_endpoints"]),
        ({"BotEndpoints": None}, ["bot_endpoints"]),
        ({"BotPasses": None}, ["bot_passes"]),
        ({"BotPlaces": None}, ["bot_places"]),
        ({"Tickets": None}, ["tickets"]),
        ({"Makers": None}, ["grantors"]),
        ({"Topics": None}, ["topics"]),
        ({"LinkPreviews": None}, ["link_previews"]),
        ({"PreviewRequests": None}, ["preview_requests"]),
        ({"MemberRights": None, "Writing": None}, ["member_rights", "markup"]),
        ({"Assistants": None}, ["assistants"]),
        ({"Dismissals": None}, ["dismissals"]),
        ({"OffsiteCopies": None}, ["offsite_copies"]),
        ({"Takeovers": None}, ["takeovers"]),
        ({"RestartTurns": None}, ["restart_turns"]),
        ({"BuiltInCalls": None}, ["built_in_calls"]),
        ({"Bucket": None}, ["bucket"]),
        ({"Hooks": None}, ["hooks"]),
        ({"Schedule": None}, ["schedule"]),
        ({"Groups": None}, ["accounts", "groups"]),
        ({"StatusEnds": None, "TeamEmoji": None, "Calls": None}, ["status_ends", "emoji", "calls"]),
        (
            dict.fromkeys(("Private", "Accounts", "MyRooms", "Direct", "Profiles", "ResetLinks", "SignOn", "Renewals"))
            | dict.fromkeys(("Trash", "Groups", "Externals", "Factors", "Alerts", "Sections", "Mailboxes"))
            | dict.fromkeys(("Usage", "Lapses", "Openness", "Owners"))
            | NO_BOTS,
            [
                "accounts",
                "access",
                "my_rooms",
                "directs",
                "profiles",
                "reset_links",
                "sign_on",
                "bots",
                "bot_passes",
                "bot_places",
                "bot_endpoints",
                "renewals",
                "trash",
                "groups",
                "externals",
                "factors",
                "alerts",
                "audit",
                "sections",
                "mailboxes",
                "lapses",
                "openness",
                "owners",
                "usage",
            ],
        ),
        (dict.fromkeys(("Externals", "Factors", "Alerts")), ["externals", "factors", "alerts"]),
        ({"MyRooms": None}, ["my_rooms"]),
        ({"RemovedBelow": [0, 0]}, ["removed"]),
        ({"RoomPolicies": []}, ["policies"]),
        (
            {"Rooms": [], "Changes": None},
            ["totals", "rooms", "order", "changes"],
        ),
    ],
)
def test_what_is_left_out_is_seen(left_out: dict[str, Any], differs: list[str]) -> None:
    """None: the member is not there at all."""
    state = full_state()
    document = document_of(state) | left_out
    for name in [name for name, value in left_out.items() if value is None]:
        del document[name]
    found = decoded(document, state)
    assert differences(digest(found), digest(state)) == differs


@pytest.mark.parametrize(("part", "differs"), [("Sessions", "accounts"), ("Audit", "audit")])
def test_each_part_of_the_accounts_is_seen(part: str, differs: str) -> None:
    state = full_state()
    document = document_of(state)
    del document["Accounts"][part][0]
    found = decoded(document, state)
    assert differences(digest(found), digest(state)) == [differs]


def test_digest_differs_when_a_role_differs() -> None:
    state = full_state()
    document = document_of(state)
    document["Accounts"]["Accounts"][0][3] = "member"
    document["Private"]["Rooms"][0][3][0][1] = "owner"
    found = decoded(document, state)
    assert differences(digest(found), digest(state)) == ["accounts", "access"]


def test_a_digest_stays_as_it_was_when_a_room_in_the_trash_later_loses_a_member() -> None:
    members: dict[int, Any] = {1: ("owner", 5), 2: ("member", 6)}
    before = plain({b"board": Trashed(7, 1, members)})
    del members[2]
    assert before != plain({b"board": Trashed(7, 1, members)})
