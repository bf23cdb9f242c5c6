"""The OpenAPI schemas of a message's members (fields).

A new member of `chat.message.MEMBERS` needs an entry in `served_schemas`, and in `posted_schemas` if clients send it.
`server/core/actions/message_fields.py` gives it its value.
"""

from __future__ import annotations

from raftchat.chat.bots.answers import ENDED, INTERRUPTED, OPEN
from raftchat.chat.conversation.confirmations import CONFIRMED
from raftchat.chat.conversation.mentions import MENTIONS_MAX, MENTIONS_MAX_BYTES
from raftchat.chat.urgent.alerts import NOT_URGENT
from raftchat.chat.urgent.limits import MINUTE_MS, PEOPLE_MAX, REPEAT_MS, RINGING_MS
from raftchat.server.core.files.shapes import GIVEN_FILES
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json


def posted_schemas() -> dict[str, Json]:
    """The schemas of the members that a client may post."""
    return {
        "ReplyTo": {
            "description": "The ID of the message that this answers, or of a thread whose first message is gone."
            " Null, 0, false and an empty string mean none. Anything else gets 404 `message_not_found`."
        },
        "ThreadOnly": {"description": "`true`: the reply stays in its thread. Without `ReplyTo` it is refused."},
        "KeepUnread": {
            "description": "With `ThreadOnly`. `false`: the reply marks its whole thread as read for its author."
            " `true`: it does not. The default is `true` for API tokens and bots, and `false` for a login."
        },
        "Urgent": {
            "description": f"`true`: it rings the people of a direct room, or else those whom it mentions by name or"
            f" group, at most {PEOPLE_MAX}. It rings through quiet times and muted rooms, every"
            f" {REPEAT_MS // MINUTE_MS} minutes for {RINGING_MS // MINUTE_MS} minutes, until they have read it. It is"
            " not for guests, external people and scheduled messages."
        },
        "Files": GIVEN_FILES,
        "Confirm": {
            "description": "`true`: it asks the people in the room to confirm it, notifies them as `@all` does, and"
            " cannot be edited. For accounts."
        },
        "LinkPreview": {
            "description": "A `Token` from `POST /me/link-previews`. Left out if it is stale or another account's, or"
            " if the text does not have its link outside code. Or that link itself: then the message is posted at once,"
            " and gets its preview a moment later, without an edit. That needs an account, and is"
            " not for scheduled messages."
        },
        **layout_schemas(),
    }


def layout_schemas() -> dict[str, Json]:
    """Of a post or an edit. Their types are open, since other values are ignored."""
    return {
        "Layout": {
            "description": "Of a bot: a `Layout` with controls, shown below the text. Otherwise ignored, and the"
            " HTTP response has `X-Layout: dropped`."
        },
        "Fallback": {"description": "`true`, with `Layout`: the text is only for clients that cannot show that."},
    }


def served_schemas() -> dict[str, Json]:
    """The schemas of all `MEMBERS`, as they are served."""
    return _context_schemas() | _content_schemas() | _bot_schemas() | _authorship_schemas()


def _context_schemas() -> dict[str, Json]:
    """What a message refers to, and what caused it."""
    mentions = (
        "`here`, `all`, and the accounts that could read the room, if the text has them after `@`, in any case, outside"
        f" code, links, quotes and paths. `@channel` and `@everyone` are `all`. The first {MENTIONS_MAX} `@` count."
        f" A group adds its people, up to {MENTIONS_MAX_BYTES // 1024} KiB of names."
        " `Confirm` adds `all`, except in a direct room."
    )
    return {
        "EditedAt": api.TIME | {"description": "Only of a message that was edited: the time of the last edit."},
        "ReplyTo": api.ID | {"description": "The message that this answers. It may be gone by now."},
        "Thread": api.ID | {"description": "Of a reply: the first message of its thread. It may be gone by now."},
        "ThreadOnly": {
            "type": "boolean",
            "description": "The web client shows this reply only in its thread, and it does not make its room unread.",
        },
        "KeepUnread": {"type": "boolean", "description": "This reply did not mark its thread as read for its author."},
        "Mentions": {"type": "array", "items": {"type": "string"}, "description": mentions},
        "Urgent": {"type": "boolean", "description": "It was sent as urgent. An edit keeps this, and rings nobody."},
        "NotUrgent": {
            "type": "string",
            "description": "Why a hook's critical alert rings nobody. "
            + "; ".join(f"`{name}`: {meaning}" for name, meaning in NOT_URGENT.items())
            + ".",
        },
        "Hook": _hook_schema()
        | {"description": "An incoming hook posted the message. `Icon` is an emoji. `ID` is 0 after an import."},
        "Scheduled": api.ID | {"description": "The cluster posted it for this item of `/me/scheduled`."},
        "Reminder": api.shape({"RoomName": {"type": "string"}, "ID": api.ID})
        | {"description": "The saved message or the task that this notice is about."},
    }


def _hook_schema() -> Json:
    mail = api.shape(
        {
            "From": {"type": "string", "description": "The sender's address, or empty. Nobody has verified it."},
            "Keys": {"type": "array", "items": {"type": "string"}, "description": "Digests by which answers find it."},
        },
        Automatic={"type": "boolean", "description": "An automatic reply or a bounce. It opens and reopens no task."},
        QuotedLines={"type": "integer", "description": "So many lines at the end of `Message` quote earlier mails."},
    ) | {"description": "The message was made of a mail, which is its last file. Replies are not mailed back."}
    return api.shape({"ID": api.ID | {"minimum": 0}}, Icon={"type": "string"}, IconURL={"type": "string"}, Mail=mail)


def _content_schemas() -> dict[str, Json]:
    """What a message shows beside its text."""
    return {
        "Call": {"type": "string", "description": "The URL of the meeting that it invites to. An edit removes it."},
        "BuiltInCall": api.shape(
            {"State": {"type": "string", "enum": ["open", "ended", "missed", "declined"]}},
            People={"type": "array", "items": {"type": "string"}},
            Seconds={"type": "integer", "minimum": 0},
            Declined={"type": "array", "items": {"type": "string"}},
        )
        | {"description": "The line of a call in the page. `Seconds` is missing if the cluster was down at its end."},
        "Poll": api.shape(
            {
                "Question": {"type": "string"},
                "Options": {
                    "type": "array",
                    "items": api.shape({"Emoji": {"type": "string"}, "Text": {"type": "string"}}),
                },
                "Multiple": {"type": "boolean"},
            },
            Closed={"type": "boolean"},
        )
        | {"description": "A poll, which `Message` repeats as text. Its votes are the `Reactions` with these emoji."},
        "Confirm": {
            "type": "boolean",
            "description": f"It asks for confirmation. Those who have confirmed are in `Reactions`, with {CONFIRMED}.",
        },
        "LinkPreview": {"type": "object", **api.ref("LinkPreview")},
        "PreviewRequested": {
            "type": "string",
            "description": "The link whose preview its author asked for. It stays if the link has none.",
        },
        "Files": {
            "type": "array",
            "items": api.ref("File"),
            "description": "A file stays in this list after `MaxFileBytes` has removed its content.",
        },
    }


def _bot_schemas() -> dict[str, Json]:
    return {
        "Layout": {"type": "array", **api.ref("Layout")},
        "Fallback": {"type": "boolean", "description": "`Layout` is shown in place of the text, not below it."},
        "Source": {"type": "string", "description": "JSON: the blocks, attachments and metadata given to Slack's API."},
        "Streaming": {
            "type": "string",
            "enum": [OPEN, ENDED, INTERRUPTED],
            "description": "A bot's streamed answer. While it is open, `Message` is only its beginning.",
        },
        "Assistant": api.shape({"Context": {"type": "string"}})
        | {"description": "It begins a conversation with an assistant. `Context` is the room that was open, or empty."},
    }


def _authorship_schemas() -> dict[str, Json]:
    return {
        "Moved": api.shape({"PostedAt": api.TIME}, ID=api.ID)
        | {
            "description": "It was moved here, and is no news: a bot should not answer it. `PostedAt` is when it was"
            " written, and `ID` is its ID before the move."
        },
        "ByAssistant": {
            "type": "boolean",
            "description": "An AI assistant posted it through `/mcp`, in the name of `User`. An edit keeps this.",
        },
        "Bot": {
            "type": "boolean",
            "description": "A bot's account posted it. To avoid loops, a bot should not answer a message with `Bot` or"
            " `Hook`. Messages from before version 0.6.0 lack it.",
        },
        "NoAccount": {
            "type": "boolean",
            "description": "The account that is now called `User` did not write it: the name was somebody else's.",
        },
        "Guest": {
            "type": "boolean",
            "description": "It was posted without a login, in a team that had an administrator. `User` proves nothing.",
        },
    }
