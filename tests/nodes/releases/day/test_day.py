"""One day of REST, frames, MCP, Slack's API and commands gets the same answers from main as from the last release.

After a release, change `released.LATEST` and empty `DIFFERENCES`. The test then names what that release has added and
the day does not play yet. The day may use only what the release has.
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
DIFFERENCES = {
    "* FeatureLevel: was 6, is 7": _LEVEL,
    'ada: raft-chat * → stdout line[0]: was "node 1 leads*level 6", is "node 1 leads*level 7"': _LEVEL,
    "ada: DELETE /rooms/hall?dryrun=true → body detail: *Did you mean dry_run?*": "It names the nearest parameter.",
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
