"""The sentences around the details and remedies of a health notice, and their translation.

The log holds a notice in English, since no state may depend on a node's catalogs, and an older leader may have written
it. So each line is recognised by its English frame when the notice is delivered.
"""

from __future__ import annotations

import re
from collections.abc import Callable

from raftchat.languages.catalog import ENGLISH
from raftchat.server.core.services.translation import Markdown

STORED = Markdown(ENGLISH)
"""The catalog in which notices are written before they are delivered."""


def critical(words: Markdown, detail: str) -> str:
    # Translators: {detail} is an English sentence about a problem of the servers.
    return words.t("<b>Critical:</b> {detail}", detail=detail)


def warning(words: Markdown, detail: str) -> str:
    return words.t("<b>Warning:</b> {detail}", detail=detail)


def unresolved(words: Markdown, time: str, detail: str) -> str:
    return words.t("<b>Unresolved since {time}:</b> {detail}", time=time, detail=detail)


def resolved(words: Markdown, detail: str) -> str:
    return words.t("<b>Resolved.</b> This no longer holds: “{detail}”", detail=detail)


def outage_over(words: Markdown, time: str, detail: str) -> str:
    return words.t("<b>Resolved.</b> The outage that began at {time} is over: “{detail}”", time=time, detail=detail)


def healthy(words: Markdown) -> str:
    return words.t("The cluster is healthy again.")


def no_spare_node(words: Markdown) -> str:
    return words.t("If one more node fails, the chat stops.")


def shortened(words: Markdown) -> str:
    return words.t("Team settings › Cluster and {command} show the rest.", command="`raft-chat status`")


# The next functions translate the lines of the notice in `chat/cluster/takeovers.py`.


def _recovered(words: Markdown, number: str, time: str) -> str:
    return words.t(
        "<b>Recovered:</b> The chat goes on with node {number} alone, because {command} was run there. It has"
        " everything up to {time}.",
        number=number,
        command="`raft-chat recover`",
        time=time,
    )


def _lost_changes(words: Markdown) -> str:
    return words.t(
        "What the other nodes accepted after that may be lost. If you have since deleted a message, changed a"
        " password, or ended somebody's access, do that again."
    )


def _add_servers(words: Markdown) -> str:
    return words.t(
        "Add two servers with {command}, and take the lost ones out of your DNS records or your proxy.",
        command="`raft-chat member invite`",
    )


def _links_ended(words: Markdown) -> str:
    return words.t(
        "Open invites and reset links have ended, because they may have been used or revoked. Make new ones."
    )


# The next two functions translate the lines of the notice in `chat/cluster/health.py`.


def _time_corrected(words: Markdown, time: str) -> str:
    return words.t(
        "<b>Time corrected:</b> A wrong clock had dated the chat ahead, up to {time}. New messages have the right date"
        " again, and earlier ones keep theirs.",
        time=time,
    )


def _stay_ended(words: Markdown) -> str:
    return words.t(
        "Logins, API tokens, invites and external people's access that had expired by that date stay ended. Create"
        " them again where they are needed."
    )


_FRAMES: dict[int, list[Callable[..., str]]] = {
    0: [healthy, no_spare_node, shortened, _lost_changes, _add_servers, _links_ended, _stay_ended],
    1: [critical, warning, resolved, _time_corrected],
    2: [unresolved, outage_over, _recovered],
}
"""All frames, by the number of their values."""


def translate(words: Markdown, notice: str) -> str:
    """Translate the frames of an English notice. Other lines stay as they are."""
    return "\n".join(_translate_line(words, line) for line in notice.split("\n"))


def _translate_line(words: Markdown, line: str) -> str:
    for count, frames in _FRAMES.items():
        for frame in frames:
            pattern = re.escape(frame(STORED, *["\0"] * count)).replace("\0", "(.*?)")
            if found := re.fullmatch(pattern, line):
                return frame(words, *found.groups())
    return words.isolated(line)
