"""One day of REST, frames, MCP, Slack's API and commands gets the same answers from main as from the last release.

After a release, change `released.LATEST` and empty `DIFFERENCES`. The test then names what that release has added and
the day does not play yet. The day may use only what the release has.
"""

import re
import sys
import traceback
from contextlib import ExitStack

from raftchat import __version__
from tests.nodes.releases.day import commands, frames, mcp, rest, slack
from tests.nodes.releases.day.comparison import differences, unexplained
from tests.nodes.releases.day.offered import offered_by
from tests.nodes.releases.day.player import Day
from tests.support.released import LATEST
from tests.support.waiting import later

_MCP_REPLY = "Corrected: a reply by MCP marks its thread as read again, as in 0.4.0."
_LEVEL = "The data format is new."
_SIZE = "A post's entry names the right by which it was written, so that it is refused once that has ended."
_MARKS = "A post stores `Bot` or `ByAssistant`."
_ALERTS = "Corrected: a deleted account's security alerts, which nobody could read, are erased with it."
DIFFERENCES = {
    "assistant: GET /me/threads/hall?ids=… → body[0] ReadID: was *, is 2*": _MCP_REPLY,
    "assistant: GET /me/threads/hall?ids=… → body[0] Unread: was 1, is 0": _MCP_REPLY,
    "* KeepUnread: was true, is (nothing)": _MCP_REPLY,
    "*clerk: * → *: was *or was revoked*, is *bot new-tokens*": "Corrected: a bot cannot log in.",
    '* permissions-policy: was "camera=(), *", is "camera=(self), *"': "The page may ask for the camera, for calls.",
    '* access-control-expose-headers: was "Link, *-Index", is "Link, *-Index, X-*"': "Scripts may read the warnings.",
    "* FeatureLevel: was 5, is 6": _LEVEL,
    'ada: raft-chat * → stdout line[0]: was "node 1 leads*level 5", is "node 1 leads*level 6"': _LEVEL,
    "ada: GET /audit?format=csv → *create bot,pager,*Subscriptions*": "A manifest sets its bot's subscriptions.",
    "* Bytes: grew by 8 for some posts": _SIZE,
    "* Bytes: grew by the marks too": _MARKS,
    'ada: raft-chat room list → *: was "* 28     5.4 KiB  *Z  hall  *", is "* 28     5.5 KiB  *Z  hall  *"': _MARKS,
    '* /login/oauth/authorize → headers location: was "/#//connect/*, is "/?connect#//connect/*': "A page for popups.",
    "*: MCP tools/list → * RoomName description: *@name*": "The tools take `@name`.",
    "*: MCP tools/list → body result tools post description: *": "It begins direct messages, and marks its posts.",
    'ada: raft-chat room list → *: was "* 5       736 B  *Z  alerts", is "* 5       752 B  *Z  alerts"': _SIZE,
    'ada: raft-chat room list → *: was "* 1       120 B  *Z  dm-*", is "* 1       128 B  *Z  dm-*"': _SIZE,
    'guest: raft-chat *port * line[0]*: was "* 10 rooms, 58 messages, *", is "* 9 rooms, 52 messages, *"': _ALERTS,
    'guest: raft-chat restore * line[0] of 11, now of 14: was "* 58 messages in 8 *", is "* 52 *': _ALERTS,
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
        for story in (rest.play, frames.play, mcp.play, slack.play, commands.play, rest.look_back):
            story(day)
    except Exception:
        return [f"The day broke off:\n{traceback.format_exc()}\n{day.node.tail(3)}"]
    return []


def normalise_intended_growth(line):
    """Replace a difference in `Bytes` by a fixed text if the size grew by 8, 16, 24, 32 or 40. Keep any other line.

    Some posts are 8 bytes longer than in the release. A `*` in `DIFFERENCES` would allow any change of size. Two
    rooms also have posts of bots and assistants, and grow by exactly the sizes below.
    """
    sizes = re.fullmatch(r"(.* Bytes): was (\d+), is (\d+)", line)
    if sizes and int(sizes[3]) - int(sizes[2]) in (64, 72, 160, 168):
        return f"{sizes[1]}: grew by the marks too"
    is_intended = sizes and int(sizes[3]) - int(sizes[2]) in range(8, 41, 8)
    return f"{sizes[1]}: grew by 8 for some posts" if is_intended else line


def test_main_answers_a_whole_day_as_the_last_release_does():
    with ExitStack() as old_stack, ExitStack() as new_stack:
        old = Day(old_stack, ["env", f"PYTHONPATH={LATEST.build()}", sys.executable], LATEST.version, first_id=1100)
        new = Day(new_stack, [sys.executable], __version__, first_id=2100)
        playing = later(lambda: play(old))
        broken, wrong_story = play(new), playing.result() + old.surprises
    assert not wrong_story, "\n".join([f"The day's steps do not work as written on {LATEST.version}:", *wrong_story])

    found = list(map(normalise_intended_growth, differences(old.recording, new.recording)))
    failures = unexplained(found, DIFFERENCES) + broken
    assert not failures, "\n".join([f"main's answers differ from those of {LATEST.version}:", *failures])

    patterns = {name: re.compile(pattern) for name, pattern in offered_by(LATEST, old).items()}
    unplayed = {name for name, pattern in patterns.items() if not any(map(pattern.fullmatch, old.succeeded))}
    assert unplayed == {name for names in LEFT_OUT.values() for name in names}, (
        "LEFT_OUT must list exactly what the release offers and no step uses with success"
    )
