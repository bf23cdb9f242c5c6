"""What a model is shown of a message, and how much in one answer: all of it takes up the model's context."""

from __future__ import annotations

from collections.abc import Iterable

import orjson

from raftchat.chat.conversation.polls import option_emoji, poll_in
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json

ROWS_MAX_BYTES = 32_000
"""Of the rows of one answer, as JSON: about 10,000 tokens. The first row is shown whatever its size."""
TEXT_MAX = 2_000
"""Characters of a text in a list."""
EXCERPT_MAX = 300
"""Characters of a text that only says what a conversation is about."""
REACTIONS_MAX = 20
REACTORS_MAX = 5

TEXT: Json = {"type": "string"}
NUMBER: Json = {"type": "integer"}
FLAG: Json = {"type": "boolean"}


def array(items: Json) -> Json:
    return {"type": "array", "items": items}


def described(schema: Json, description: str) -> Json:
    return schema | {"description": description}


TASK = api.shape(
    {"State": {"type": "string", "enum": ["open", "done"]}},
    Assignee=TEXT,
    By=described(TEXT, "Who made the message a task."),
)
_ALWAYS = {"ID": NUMBER, "PostedAt": TEXT, "User": TEXT, "Message": TEXT}
_UNCHANGED = {
    "EditedAt": TEXT,
    "Thread": described(NUMBER, "Of a reply: the ID of its thread's first message."),
    "Replies": described(NUMBER, "Of a thread's first message. read_thread has them."),
    "Pinned": FLAG,
    "Task": TASK,
    "Urgent": FLAG,
    "NotUrgent": described(TEXT, "Why a critical alert has woken nobody."),
    "Confirm": described(FLAG, "It asks people to confirm it with the reaction ✅. You cannot do that for them."),
    "NoAccount": described(FLAG, "The account that is now called User did not write it."),
    "Guest": described(FLAG, "It was posted without a login, so User proves nothing."),
    "Bot": described(FLAG, "A bot posted it."),
    "ByAssistant": described(FLAG, "An AI assistant posted it in the name of User."),
}
FILE = {"Name": TEXT, "Type": TEXT, "Size": NUMBER}
MESSAGE = api.shape(
    _ALWAYS,
    **_UNCHANGED,
    Hook=described(FLAG, "A program posted it through a webhook, so User proves nothing."),
    WrittenAt=described(TEXT, "Of a message that was moved here at PostedAt."),
    Poll=described(TEXT, "Of a poll: single or multiple choice. A vote is a reaction with an option's number emoji."),
    Shortened=described(FLAG, "read_room with Around=ID and Limit=1 has the whole text."),
    Files=array(api.shape(FILE)),
    Reactions=array(
        api.shape({"Emoji": TEXT, "Count": NUMBER, "Users": described(array(TEXT), f"The first {REACTORS_MAX}.")})
    ),
)


def brief(post: Json, *, whole_text: bool = False, text_max: int = TEXT_MAX) -> Json:
    """A `MESSAGE`, from a message as REST serves it."""
    shown = {name: post[name] for name in (*_ALWAYS, *_UNCHANGED) if name in post}
    if len(post["Message"]) > text_max and not whole_text:
        shown |= {"Message": post["Message"][:text_max] + "…", "Shortened": True}
    if "Hook" in post:
        shown["Hook"] = True
    if "Moved" in post:
        shown["WrittenAt"] = post["Moved"]["PostedAt"]
    if files := post.get("Files"):
        shown["Files"] = [{name: file[name] for name in FILE} for file in files]
    if poll := poll_in(post):
        shown["Poll"] = ("multiple choice" if poll.multiple else "single choice") + (", closed" if poll.closed else "")
    options = option_emoji(poll)
    # Votes go first, so that the limit cuts off only other reactions.
    if reactions := sorted(post.get("Reactions", ()), key=lambda each: each["Emoji"] not in options):
        shown["Reactions"] = [each | {"Users": each["Users"][:REACTORS_MAX]} for each in reactions[:REACTIONS_MAX]]
    return shown


def fitting(rows: Iterable[Json]) -> list[Json]:
    """The first rows, as many as fit into an answer."""
    taken: list[Json] = []
    size_bytes = 0
    for row in rows:
        size_bytes += len(orjson.dumps(row)) + 1
        if taken and size_bytes > ROWS_MAX_BYTES:
            break
        taken.append(row)
    return taken
