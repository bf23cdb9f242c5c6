"""The Python client's classes whose names or fields do not follow from their shapes. A new shape needs no entry."""

from __future__ import annotations

FORMS = {
    "Account Me AccountWithSessions": "Account(id, user, role, disabled, created_at, until)",
    "AccountHook": "UserHook()",
    "Bot BotWithTokens": "Bot(id, name, commands, disabled, has_tokens, token, app_token, subscriptions=None)",
    "CallService": "CallSettings()",
    "FactorRuleStatus": "FactorRule()",
    "Grant": "Grant()",
    "Hook": "Hook(id, label, created_by, created_at, status, word='')",
    "InboxItem": "InboxItem()",
    "Invite NewInvite": "Invite(id, url)",
    "MailedInvites": "MailedInvites()",
    "Message": "Message(id, user, text, posted_at, edited_at, replies=0)",
    "Message.Reactions": "Reaction(emoji, users)",
    "MyFactors": "Factors()",
    "OwnSettings": (
        "Settings(time_zone='', quiet_from='', quiet_to='', paused_until=None, quiet_days=(), keywords=(),"
        " notify='mentions', name_in_muted=False, sound='system', language='', browser_language='')"
    ),
    "Profile": "Profile(id, user, role, display_name='', title='', status='', time_zone='', email='')",
    "PushTest": "PushAnswer()",
    "Room": (
        "Room(name, messages, size_bytes: Bytes, first_id, last_id, last_posted_at, topic='', direct=(), title='')"
    ),
    "Scheduled": "Scheduled()",
    "Section": "Section(id, name, collapsed, rooms, position=0)",
    "Session ListedSession": "Session(id, kind, label, rooms, created_at, expires_at, current, read_only, created_by)",
    "TaskItem": "TaskItem()",
    "Team": "TeamProfile(name, closed, logo)",
    "TeamMail": "MailSettings(url, needs_password, sender: From)",
    "TeamPush": "PushSettings(key, on, contact='')",
    "UnreadRoom": "UnreadRoom()",
}
"""The form (`forms.py`) of a class, by its schema. These classes exist even if only calls by hand return them.

A class of several schemas has the fields that all of them have, and those that its form lists. A default is the value
for a missing field, and for null.
"""
BY_HAND = {
    "BotUrls": "raftchat.client.values.RequestUrls",
    "File": "raftchat.client.values.File",
    "MyRoom": "raftchat.client.events.MyRoom",
    "Repeat": "raftchat.client.values.Repeat",
}
AS_JSON = {
    *("BotHttpStatus", "BotShortcut", "BotSocketCounts", "BucketStatus", "Certificates", "ClusterHealth", "DnsReport"),
    *("DryRun", "FormerDomain", "LayoutBlock", "LinkPreview", "Member", "NewJoinToken", "Pictures", "RefusedCall"),
    *("RoomLimits", "Status", "TrashedRoom"),
}
"""Schemas that get no class: their values are mappings."""
WITH_ROOM = {"RoomSettings"}
"""Classes that also name their room, which only the request or the frame has."""
WITH_METHODS = {"Invite", "Message", "Profile"}
"""Classes with a base in `client/answer_methods.py`."""
WITH_TO_JSON = {"Message", "Reaction", "Task"}
