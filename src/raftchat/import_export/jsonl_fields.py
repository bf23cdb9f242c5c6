"""Names the fields of raft-chat's own format that an import does not use, for the report.

A hand-written file may misspell one, and a later version may add one. At the top of the line of the head, an account or
a room, `jsonl.py` refuses such a field instead.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from raftchat.chat.bots.options import Options
from raftchat.chat.settings.declared import RoomSettings
from raftchat.import_export import bot_members
from raftchat.import_export.model import Loss, unused_field

_OF_BOTS = " ".join(bot_members.NAMES)
_FILE = (
    "Hash Name Type Size Alt Width Height DurationMs Waveform Path"
    " Preview PreviewSize PreviewPath Thumbnail ThumbnailSize ThumbnailPath"
)
_MESSAGE = (
    "RoomName Room Private ID PostedAt EditedAt User Message ReplyTo Thread ThreadOnly Replies LastReplyID Pinned Guest"
    " Hook Mentions Reactions Files Namesakes Call Reminder FirstMessage LinkPreview Poll ByAssistant Bot BuiltInCall"
    f" Task SavedBy FollowedBy UnfollowedBy KeepUnread Scheduled PreviewRequested Confirm Urgent NotUrgent Post"
    f" Moved NoAccount {_OF_BOTS}"
)
_ROOM = (
    "Room Kind Private Notes Note Topic Retention RetentionByOwner Creator ArchivedByCreator Owners Members"
    " DeletedMembers Aliases Lines " + " ".join(RoomSettings.fields())
)
MESSAGE_FIELDS = frozenset(_MESSAGE.split())
_USED = {
    name.lower(): frozenset(fields.lower().split())
    for names, fields in {
        "Post": _MESSAGE,
        "Files Avatar Logo Picture": _FILE,
        "Room ReservedNames": _ROOM,
        "Members": "User Owner Joined Starred Notify ByDefault",
        "Lines": "Kind At By Users AsAdmin After Count Target TargetID",
        "Note": "Text User ChangedAt",
        "Hook": "ID Icon IconURL Mail",
        "Reactions": "Emoji Users Count",
        "Reminder": "RoomName ID",
        "Moved": "ID PostedAt",
        "Task": "State Assignee By",
        "FirstMessage": "Gone PostedAt",
        "LinkPreview": "URL Host Title Description Picture",
        "Scheduled": "ID At Kind ForRoom RoomName Message SavedID ReplyTo ThreadOnly Files LinkPreview Repeat Error"
        f" Told Confirm {_OF_BOTS}",
        "SignOn": "Issuer Subject",
        "Bot": f"Commands RequestURLs Cluster {' '.join(Options.__struct_encode_fields__)}",
        "Factors": "TOTP Passkeys RecoveryHashes",
        "Sections": "Name Collapsed Position Rooms",
        "Suspended": "Mail SignOn Passkeys",
        "Mail": "Confirmed Missed Removed URL From Address AddressChosen On Texts PerMinute Keys Automatic QuotedLines",
        "Push": "On Contact Allowed",
        "LinkPreviews": "On Allowed",
        "BuiltInCalls": "On Servers RelayOnly Username",
        "MemberRights": "Rooms Invites Emoji",
        "DefaultRooms": "Rooms",
    }.items()
    for name in names.split()
}
"""By the name of a field that holds objects, their fields that are imported, follow from others, or have passed."""
_DEPTH_MAX = 4


def unused_fields(line: Mapping[str, Any], where: str, *, is_message: bool) -> Iterator[Loss]:
    """Yield a loss for each field of a line, or of an object in it, that has a value and is not imported."""
    for path in _unused(line, _USED["post"] if is_message else None, _DEPTH_MAX):
        yield unused_field(path, where)


def _unused(given: Mapping[str, Any], used: frozenset[str] | None, depth: int) -> Iterator[str]:
    for name, value in given.items():
        if not value:
            continue
        if used is not None and name.lower() not in used:
            yield name
        elif depth and type(value) in (dict, list) and (inner := _USED.get(name.lower())):
            for one in value if type(value) is list else [value]:
                if type(one) is dict:
                    yield from (f"{name}.{path}" for path in _unused(one, inner, depth - 1))
