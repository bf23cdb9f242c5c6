"""The Python client for raft-chat: failover between nodes, no duplicate posts, no silent gaps in streams.

    async with Client(["http://127.0.0.1:12380", "http://127.0.0.1:22380"]) as chat:
        posted = await chat.post("general", "hello", user="bot")
        async with chat.stream(["general"], since=posted.id) as stream:
            async for event in stream:
                match event:
                    case Arrival(room, message):
                        print(room, message.user, message.text)
                    case Reset(reason=reason):
                        print("some of the history is no longer available:", reason)

A post is retried with one Idempotency-Key, node after node, until one reports the outcome. A stream resumes after its
last delivered ID, on any node. Retries back off with full jitter.

`SyncClient` has the same calls without `async` and `await`. The package imports nothing of the server.
"""

from __future__ import annotations

from raftchat.client.accounts import Account, NewToken, ResetLink, Session
from raftchat.client.assistants import AssistantSettings
from raftchat.client.bots import Bot, BotStatus, RequestUrls
from raftchat.client.built_in_calls import CallCredentials, CallSettings, IceServer, RoomCall
from raftchat.client.client import Client
from raftchat.client.errors import ClientError, Problem, Refused, Unknown, Unreachable
from raftchat.client.factors import FactorRule, Factors, Passkey, TotpSecret
from raftchat.client.hooks import Delivery, Hook, HookPolicy, HookRequests
from raftchat.client.inbox import InboxItem, MyThread
from raftchat.client.link_previews import FetchedPreview, LinkPreviewSettings
from raftchat.client.mail import MailedInvites, MailedLinks, MailSettings, MyMail, UnsentInvite
from raftchat.client.member_rights import MemberRights, OwnRights
from raftchat.client.people import Grant, SoleRoom, UserHook
from raftchat.client.push import Device, PushAnswer, PushService, PushSettings
from raftchat.client.schedule import Repeat, RoomReminder, Scheduled
from raftchat.client.search import Found
from raftchat.client.stream import Stream
from raftchat.client.sync import SyncClient, SyncStream
from raftchat.client.team import DefaultRooms, Invite, TeamProfile
from raftchat.client.timing import Backoff, Clock, LoopClock
from raftchat.client.types import (
    Access,
    AccountChanged,
    AllRead,
    Arrival,
    Changed,
    Click,
    Deleted,
    Edited,
    Ephemeral,
    Event,
    File,
    Growth,
    MarkRefused,
    Message,
    MyRoom,
    Page,
    PeopleChanged,
    Posted,
    Presence,
    Profile,
    Reacted,
    Reaction,
    Reset,
    Room,
    RoomMember,
    RoomPage,
    RoomSettings,
    Saved,
    Section,
    Settings,
    ThreadChanged,
    TopicChanged,
    Typing,
    UsedCommand,
)

__all__ = [
    "Access",
    "Account",
    "AccountChanged",
    "AllRead",
    "Arrival",
    "AssistantSettings",
    "Backoff",
    "Bot",
    "BotStatus",
    "CallCredentials",
    "CallSettings",
    "Changed",
    "Click",
    "Client",
    "ClientError",
    "Clock",
    "DefaultRooms",
    "Deleted",
    "Delivery",
    "Device",
    "Edited",
    "Ephemeral",
    "Event",
    "FactorRule",
    "Factors",
    "FetchedPreview",
    "File",
    "Found",
    "Grant",
    "Growth",
    "Hook",
    "HookPolicy",
    "HookRequests",
    "IceServer",
    "InboxItem",
    "Invite",
    "LinkPreviewSettings",
    "LoopClock",
    "MailSettings",
    "MailedInvites",
    "MailedLinks",
    "MarkRefused",
    "MemberRights",
    "Message",
    "MyMail",
    "MyRoom",
    "MyThread",
    "NewToken",
    "OwnRights",
    "Page",
    "Passkey",
    "PeopleChanged",
    "Posted",
    "Presence",
    "Problem",
    "Profile",
    "PushAnswer",
    "PushService",
    "PushSettings",
    "Reacted",
    "Reaction",
    "Refused",
    "Repeat",
    "RequestUrls",
    "Reset",
    "ResetLink",
    "Room",
    "RoomCall",
    "RoomMember",
    "RoomPage",
    "RoomReminder",
    "RoomSettings",
    "Saved",
    "Scheduled",
    "Section",
    "Session",
    "Settings",
    "SoleRoom",
    "Stream",
    "SyncClient",
    "SyncStream",
    "TeamProfile",
    "ThreadChanged",
    "TopicChanged",
    "TotpSecret",
    "Typing",
    "Unknown",
    "Unreachable",
    "UnsentInvite",
    "UsedCommand",
    "UserHook",
]
