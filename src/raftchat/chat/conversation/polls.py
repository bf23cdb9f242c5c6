"""Polls: the member `Poll` of a message, its limits, and the text that stands for it.

Each option has an emoji, and a vote is a reaction with that emoji. So polls have no state of their own.
To close or reopen a poll is the only edit that it can get.

In a single-choice poll, a vote's entry also names the options that it takes back, so the log's order decides between
two devices. A vote names an index at which the poll was open, and the state refuses it after a later edit.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

import msgspec

from raftchat.chat.conversation.escaping import as_sentence
from raftchat.chat.errors import Refused
from raftchat.chat.messages.message import Members
from raftchat.chat.values import Value

OPTION_EMOJI = (*(f"{digit}\ufe0f\u20e3" for digit in range(1, 10)), "🔟")
OPTIONS_MIN, OPTIONS_MAX = 2, len(OPTION_EMOJI)
QUESTION_MAX_CHARACTERS = 300
OPTION_MAX_CHARACTERS = 100

_BLANKS = re.compile(r"[\s\x00-\x1f\x7f-\x9f\u200b\u202a-\u202e\u2066-\u2069\ufeff]+")
"""White space, and the characters that are invisible or would reverse the text after them."""


class Option(Value):
    emoji: str
    text: str


class Poll(Value):
    """A message's member `Poll`, as it is stored, served and exported.

    A new field needs a feature level, and a default, because the polls in logs and exports lack it.
    """

    question: str
    options: list[Option]
    multiple: bool
    closed: bool = False

    def to_member(self) -> dict[str, Any]:
        member: dict[str, Any] = msgspec.to_builtins(self)
        return member


def poll_in(members: Members) -> Poll | None:
    """Return the poll of a stored or served message, if it has one."""
    return msgspec.convert(members["Poll"], Poll) if "Poll" in members else None


def checked_poll(exported: Any) -> Poll:
    """Return the poll of an export, which may be edited by hand. Raises ValueError if nobody could have posted it."""
    poll = msgspec.convert(exported, Poll, strict=False)  # Takes 0 and 1 for `Multiple`.
    posted = new_poll(poll.question, [option.text for option in poll.options], multiple=poll.multiple)
    if _texts(poll) != _texts(posted):
        raise ValueError("a poll's texts must be single lines, and its options must be numbered in order")
    return poll


def new_poll(question: str, options: Sequence[str], *, multiple: bool) -> Poll:
    """Return a poll with each text on one line. Raises Refused `question_invalid`, `options_invalid`."""
    if len(question) > QUESTION_MAX_CHARACTERS or not (question := _one_line(question)):
        raise Refused(
            "question_invalid",
            "A poll needs a question of 1 to {max_characters} characters.",
            max_characters=QUESTION_MAX_CHARACTERS,
        )
    if not OPTIONS_MIN <= len(options) <= OPTIONS_MAX:
        raise Refused(
            "options_invalid",
            "A poll needs {min} to {max} options.",
            cause="option_count",
            min=OPTIONS_MIN,
            max=OPTIONS_MAX,
        )
    texts: list[str] = []
    for number, option in enumerate(options, 1):
        if len(option) > OPTION_MAX_CHARACTERS or not (text := _one_line(option)):
            raise Refused(
                "options_invalid",
                "Option {number} must have 1 to {max_characters} characters.",
                cause="option_length",
                number=number,
                max_characters=OPTION_MAX_CHARACTERS,
            )
        if text in texts:
            raise Refused(
                "options_invalid", "The option “{option}” is there twice.", cause="option_repeated", option=text
            )
        texts.append(text)
    return Poll(question, [Option(emoji, text) for emoji, text in zip(OPTION_EMOJI, texts, strict=False)], multiple)


def poll_text(poll: Poll) -> str:
    """Return the Markdown of a poll's message, for search, pushes and every program that does not know polls."""
    options = (f"{option.emoji} {as_sentence(option.text)}" for option in poll.options)
    return "\n".join((f"Poll: {as_sentence(poll.question)}", *options))


def option_emoji(poll: Poll | None) -> list[str]:
    """Return the emoji that count as votes. A message without a poll has none."""
    return [option.emoji for option in poll.options] if poll else []


def replaced_by(poll: Poll | None, emoji: str) -> tuple[str, ...]:
    """Return the reactions that one with `emoji` takes back: the other options, if a poll allows only one vote."""
    if poll is None or poll.multiple or emoji not in (options := option_emoji(poll)):
        return ()
    return tuple(other for other in options if other != emoji)


def _texts(poll: Poll) -> tuple[str, list[tuple[str, str]]]:
    return poll.question, [(option.emoji, option.text) for option in poll.options]


def _one_line(text: str) -> str:
    return _BLANKS.sub(" ", text).strip()
