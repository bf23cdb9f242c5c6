"""Words the paragraphs of a notice (`chat/cluster/health.py`) in an administrator's language."""

from __future__ import annotations

from raftchat.chat.cluster.health import NoticeText, Paragraph
from raftchat.chat.conversation.escaping import as_sentence
from raftchat.server.core.services.translation import Markdown


def written(text: NoticeText, words: Markdown) -> str:
    """Return a notice as Markdown in the reader's language. A phone's notification shows its beginning."""
    return "\n\n".join("\n".join(_lines(each, words)) for each in Paragraph.all_of(text))


def _lines(paragraph: Paragraph, words: Markdown) -> list[str]:
    values = paragraph.values
    detail = as_sentence(values.get("detail", ""))  # It may quote names and errors.
    remedy = [*map(words.isolated, values.get("remedy", "").splitlines())]
    match paragraph.code:
        case "critical":
            # Translators: {detail} is an English sentence about a problem of the servers.
            return [words.t("<b>Critical:</b> {detail}", detail=detail), *remedy]
        case "warning":
            return [words.t("<b>Warning:</b> {detail}", detail=detail), *remedy]
        case "unresolved":
            return [words.t("<b>Unresolved since {time}:</b> {detail}", time=values["time"], detail=detail), *remedy]
        case "resolved":
            return [words.t("<b>Resolved.</b> This no longer holds: “{detail}”", detail=detail)]
        case "healthy":
            return [words.t("The cluster is healthy again.")]
        case "no_spare_node":
            return [words.t("If one more node fails, the chat stops.")]
        case "shortened":
            return [words.t("Team settings › Cluster and {command} show the rest.", command="`raft-chat status`")]
        case "recovered":
            return _recovered(words, **values)
        case "links_ended":
            return [
                words.t(
                    "Open invites and reset links have ended, because they may have been used or revoked. Make new"
                    " ones."
                )
            ]
        case "time_corrected":
            return _time_corrected(words, **values)
        case "english":
            return [*map(words.isolated, values["text"].split("\n"))]


def _recovered(words: Markdown, node: str, time: str) -> list[str]:
    return [
        words.t(
            "<b>Recovered:</b> The chat goes on with node {number} alone, because {command} was run there. It has"
            " everything up to {time}.",
            number=node,
            command="`raft-chat recover`",
            time=time,
        ),
        words.t(
            "What the other nodes accepted after that may be lost. If you have since deleted a message, changed a"
            " password, or ended somebody's access, do that again."
        ),
        words.t(
            "Add two servers with {command}, and take the lost ones out of your DNS records or your proxy.",
            command="`raft-chat member invite`",
        ),
    ]


def _time_corrected(words: Markdown, time: str) -> list[str]:
    return [
        words.t(
            "<b>Time corrected:</b> A wrong clock had dated the chat ahead, up to {time}. New messages have the right"
            " date again, and earlier ones keep theirs.",
            time=time,
        ),
        words.t(
            "Logins, API tokens, invites and external people's access that had expired by that date stay ended. Create"
            " them again where they are needed."
        ),
    ]
