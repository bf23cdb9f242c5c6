"""One day of REST, frames, MCP, Slack's API and commands gets the same answers from main as from the last release.

After a release, change `released.LATEST`, and empty `DIFFERENCES` and `rest.NEW_ACTS`. The test then names what that
release has added and the day does not play yet. The day may use only what the release has.
"""

import re
import sys
import traceback
from contextlib import ExitStack

from raftchat import __version__
from tests.nodes.releases.day import calls, commands, frames, mail, mcp, rest, slack
from tests.nodes.releases.day.comparison import differences, unexplained
from tests.nodes.releases.day.offered import offered_by
from tests.nodes.releases.day.player import Day
from tests.support.released import LATEST
from tests.support.waiting import later

_LEVEL = "The data format is new."
_ORIGINS = "A page of another origin needs --allow-origins, also while there is no account."
_ORPHANS = "A reply whose parent is gone is refused, so nothing warns of it and nothing has to ask for the refusal."
_UNREAD = "A program's reply leaves its thread unread."
_STORED = f"{_UNREAD} Five replies in the hall store `KeepUnread`."
_RESET = "A reset of a password suspends hooks, bots and the mail server. Their maker's leaving suspends the last two."
_CREATING = "Creating a room is a step of its own, which the refusal names."
_KEPT = "A change keeps what it leaves out, so the field has no default."
_ONLY_TO = "The schema says what the route always did: it takes no other field than To."
_BY_ADDRESS = "A login also takes a mail address, to which the rules for names do not apply."
_RANKED = "MCP's search begins with the most relevant conversations, and with similar words."
_PREFLIGHT = "guest: OPTIONS /rooms/lobby →"
_MCP_POST = "assistant: MCP tools/call post → body result content[0] text:"
_KEEP_UNREAD = "assistant: MCP tools/list → body result tools post inputSchema properties KeepUnread"
_GRANTS = "ada: raft-chat user grants --json → stdout[*] StoppedBy[0]"
_SCHEMAS = "guest: GET /openapi.json → body components schemas"
_EXPOSED = "Link, Location, Retry-After, X-Raft-Index, X-Layout, X-Link-Preview"
_NO_ROOM = 'There is no room of this name, or it is private and you are not in it.", is "*`raft-chat room create NAME`*'
_OWNERS = "Owners of public rooms replace the members' right `Rooms`."
_ALIASES = "A room's titles lead to it, as a channel's previous names do at Slack."
_OPENED = "A private room that is made public stays listed, with its people."
DIFFERENCES = {
    '* gets →[0] of 1, now of 2: was {"RoomName": "shed", "Private": false}, is {"MyRoom": {"Name": "shed"*': _OPENED,
    'the export →[7] Members[1] of 2, now of 3: was *, is {"User": "bob", "Joined": true*': _OPENED,
    "bob: GET /me/rooms → body[1] New: was true, is (nothing)": _OPENED,
    "bob: GET /me/rooms → body[1] Joined: was false, is true": _OPENED,
    "*: MCP tools/list → * RoomName description: *Name or Title*": _ALIASES,
    "ada: PUT /rooms/board → status: was 201, is 200": _OPENED,
    'ada: PUT /rooms/board → headers location: was "/rooms/board", is (nothing)': _OPENED,
    '*: Slack\'s *conversations* → body channel* previous_names[0] of 0, now of 1: was (nothing), is "the-*"': _ALIASES,
    'ada: raft-chat calls set * → stderr line[0]: was "* Team settings › Calls.", is "* Team settings › Features."': (
        "Calls are a section of the page Features."
    ),
    'the export →[0] ReservedNames[*] of 1, now of 2: *, is {"Room": "dm-*", "Kind": "direct", "DeletedMembers": 1}': (
        "An administrator's password, reset link and token for dan send him alerts, in a direct room with raft-chat."
    ),
    'the export →[7] Creator: was "ada", is (nothing)': _OWNERS,
    'the export →[9] Creator: was "ada", is (nothing)': _OWNERS,
    "*rights → body Rooms: was *, is (nothing)": _OWNERS,
    "the audit log as CSV →*,set group,*Owners*": "A group's creator is its first owner.",
    "* MemberRights Rooms: was *, is (nothing)": _OWNERS,
    "guest: GET /openapi.json → body components schemas *Rights* properties Rooms: was *, is (nothing)": _OWNERS,
    'ada: raft-chat rights* → stdout line*: was "Members may not retitle and archive *': _OWNERS,
    "guest: GET /openapi.json → body components schemas GroupUsers required: *": "A group's owners can change alone.",
    "* FeatureLevel: was 6, is 7": _LEVEL,
    'ada: raft-chat * → stdout line[0]: was "node 1 leads*level 6", is "node 1 leads*level 7"': _LEVEL,
    "ada: DELETE /rooms/hall?dryrun=true → body detail: *Did you mean dry_run?*": "It names the nearest parameter.",
    f"{_PREFLIGHT} status: was 204, is 405": _ORIGINS,
    f"{_PREFLIGHT} headers access-control-*: was *, is (nothing)": _ORIGINS,
    f'{_PREFLIGHT} body: was "", is *"code": "method_not_allowed"*': _ORIGINS,
    'guest: GET /rooms/hall → body detail: was "This chat is closed to guests*`raft-chat team open`."': (
        "A guest's refusal names the step that opens the team."
    ),
    'ada: raft-chat member add * → stderr line[0]: was "*options too, above all --auth.", is "*options too."': (
        "A team is closed in its log, so a node without --auth opens nothing."
    ),
    f'* → headers access-control-expose-headers: was "{_EXPOSED}, X-Reply", is "{_EXPOSED}"': _ORPHANS,
    f'{_MCP_POST} was "message_not_found: *", is "message_not_found: * To post in the room instead, *"': _ORPHANS,
    "guest: GET /openapi.json → body paths * post responses 20* headers X-Reply: was *, is (nothing)": _ORPHANS,
    f"{_SCHEMAS} AckFrame properties ReplyDropped: was *, is (nothing)": _ORPHANS,
    "guest: GET /openapi.json → body paths /rooms/{room} post *form-data * RequireThread: *, is (nothing)": _ORPHANS,
    f"{_KEEP_UNREAD} default: was false, is true": _UNREAD,
    f"{_KEEP_UNREAD} description: *": _UNREAD,
    "assistant: GET /me/threads/hall?ids=… → body[0] ReadID: *": _UNREAD,
    "assistant: GET /me/threads/hall?ids=… → body[0] Unread: was 0, is 1": _UNREAD,
    "agent: GET /me/threads/hall?ids=… → body[0] ReadID: *": _UNREAD,
    "agent: GET /me/threads/hall?ids=… → body[0] Unread: was 0, is 2": _UNREAD,
    "cyd: GET /me/rooms → body[0] Bytes: was 3480, is 3536": _STORED,
    "robot: GET /me/rooms → body[0] Bytes: was 5360, is 5448": _STORED,
    "* Bytes: was 5904, is 5992": _STORED,
    'ada: raft-chat room list → stdout line[5]: was "* 5.8 KiB * hall *", is "* 5.9 KiB * hall *"': _STORED,
    f'{_GRANTS} of 0, now of 3: was (nothing), is "reset"': _RESET,
    'ada: GET /me/grants → body[1] StoppedBy[0] of 0, now of 3: was (nothing), is "reset"': _RESET,
    f'{_GRANTS} of 2, now of 3: was "disable", is "reset"': _RESET,
    '*clerk: * was "*, or the bot is disabled. *", is "*, or the bot is disabled or suspended. *"': _RESET,
    f'{_MCP_POST} was "room_not_found: {_NO_ROOM}': _CREATING,
    f"robot: Slack's chat.postMessage → body response_metadata messages[0]: was \"[ERROR] {_NO_ROOM}": _CREATING,
    f"{_SCHEMAS} NewRetention properties EmptyRoomAge default: was *, is (nothing)": _KEPT,
    f"{_SCHEMAS} NewRoomMember properties Role default: was *, is (nothing)": _KEPT,
    f"{_SCHEMAS} BotUrls additionalProperties: was *, is (nothing)": "Only answers have it. A change is BotUrlsChange.",
    'guest: raft-chat backup copy * → stderr line[1] of 2, now of 3: was "", is *Verifying the backup*': (
        "Every backup is verified."
    ),
    'guest: raft-chat restore copy * → stdout line[1] of 16, now of 17: was "ended: *", is "the chat is as of *': (
        "A restore prints the copy's time and a verdict, and speaks of pings only if the copied node had them."
    ),
    "the export →[11] Members[2] ByDefault: was true, is false": (
        "Adding cyd to the lobby is recorded, because it decides who stays if a room is made private."
    ),
    "ada: POST /rooms/lobby/hooks → body detail: * first: `raft-chat hook outgoing --allow *": "It names the remedy.",
    '* → stderr line[0]: was "*`.", is "*`, with its data directory in RAFTCHAT_DATA_DIR."': (
        "The day runs two chats on one machine, and the advice says how to choose one."
    ),
    f"{_SCHEMAS} Credentials properties User maxLength: was *, is (nothing)": _BY_ADDRESS,
    f"{_SCHEMAS} Credentials properties User pattern: was *, is (nothing)": _BY_ADDRESS,
    'ada: raft-chat user profile dan * → stderr: was "", is "A link is on its way to the address*': (
        "An address that an administrator sets is mailed a link that confirms it."
    ),
    f"{_SCHEMAS} Transfer if: was *, is (nothing)": _ONLY_TO,
    f"{_SCHEMAS} Transfer then: was *, is (nothing)": _ONLY_TO,
    '*: was "The body is *", is "The body is not JSON in UTF-8 (*': "One sentence covers all bodies that are no JSON.",
    '* gets →* is {"RoomName": "shed", "Removed": true}': "Every socket is told when a room is removed.",
    "* inputSchema properties LinkTitles: was *, is (nothing)": "The titles of links are always searched.",
    "*: MCP tools/list → body result tools search description: *": _RANKED,
    "*: MCP tools/list → body result tools search inputSchema properties Match *": _RANKED,
    'robot: Slack\'s conversations.history → body messages[14] of 16, now of 17: *, is *"tombstone"*': (
        "As at Slack, a deleted message that has replies stays as a tombstone."
    ),
    '* was "[ERROR] docs/slack-bots.md *", is "[ERROR] docs/programs/slack-bots.md *"': "The manual has folders.",
    'dan: raft-chat factor add-app * is "* 401: * `raft-chat user reset-link NAME`."': "It names the remedy.",
    f"{_SCHEMAS} NotificationChoices properties Language description: *": "The setting is described once.",
    'the audit log\'s new acts →: was {}, is {"create hook": 5, "retry hook": 2, "remove hook": 2}': (
        "The audit log records hooks."
    ),
    'the audit log as CSV →*: was "*,take over hook,*", is "*,take over hook,*CreatedBy*': "It says which hook it is.",
    'the audit log →* Detail: was "Two-step login (second factor).", is (nothing)': "A mail address is no factor.",
    'the audit log as CSV →*: was "*,confirm mail address,*Two-step login*': "A mail address is no factor.",
}
"""Each intended difference, as a pattern for its line of the failure, with the reason. `*` stands for any text."""
LEFT_OUT = {
    "Needs --domain and its certificates. The refusal is played.": (
        "DELETE /team/former-domains/{domain}",
        "POST /team/certificates/order",
        "POST /team/certificates/replace",
        "raft-chat certificate order",
        "raft-chat domain drop",
    ),
    "Needs --files-bucket. The refusal is played.": (
        "POST /team/bucket/claim",
        "POST /team/bucket/move-out",
        "raft-chat bucket claim",
        "raft-chat bucket move-out",
    ),
    "Needs a provider of single sign-on. The refusal is played.": (
        "GET /login/oidc",
        "GET /login/oidc/callback",
        "POST /login/oidc",
    ),
    "Needs a second node. The refusal is played.": (
        "POST /login/share",
        "POST /login/shared",
        "POST /raft/transfer",
        "POST /raft/{id}/demote",
        "POST /raft/{id}/promote",
        "raft-chat member demote",
        "raft-chat member promote",
        "raft-chat member transfer",
    ),
    "Needs a team without an administrator, or a room named mcp. The refusal is played.": (
        "POST /team/setup",
        "GET /mcp",
    ),
    "Reads a code that follows from its own output. The refusal is played.": ("raft-chat factor add-app",),
    "Only the web client of the same version asks for these files.": ("GET /web/libraries/{path:path}",),
    "Stops the node.": ("raft-chat recover", "raft-chat restart"),
    "Changes the machine.": ("raft-chat service", "raft-chat service install", "raft-chat service uninstall"),
}
"""What the release offers and no step uses with success, by reason."""


def play(day):
    """Play all stories against the day's node. Return a list with the traceback if one raised, or an empty list."""
    try:
        day.begin()
        for story in (
            rest.play,
            frames.play,
            mcp.play,
            slack.play,
            calls.play,
            mail.play,
            commands.play,
            rest.look_back,
        ):
            story(day)
    except Exception:
        return [f"The day broke off:\n{traceback.format_exc()}\n{day.node.tail(3)}"]
    return []


def test_main_answers_a_whole_day_as_the_last_release_does():
    with ExitStack() as old_stack, ExitStack() as new_stack:
        old = Day(old_stack, ["env", f"PYTHONPATH={LATEST.build()}", sys.executable], LATEST.version, first_id=1100)
        new = Day(new_stack, [sys.executable], __version__, first_id=2100)
        playing = later(lambda: play(old))
        broken, wrong_story = play(new), playing.result() + old.surprises
    assert not wrong_story, "\n".join([f"The day's steps do not work as written on {LATEST.version}:", *wrong_story])

    found = differences(old.recording, new.recording)
    failures = unexplained(found, DIFFERENCES) + broken
    assert not failures, "\n".join([f"main's answers differ from those of {LATEST.version}:", *failures])

    patterns = {name: re.compile(pattern) for name, pattern in offered_by(LATEST, old).items()}
    unplayed = {name for name, pattern in patterns.items() if not any(map(pattern.fullmatch, old.succeeded))}
    assert unplayed == {name for names in LEFT_OUT.values() for name in names}, (
        "LEFT_OUT must list exactly what the release offers and no step uses with success"
    )
