"""The public names of `raftchat.client`, which imports this module when one of them is first used."""

from __future__ import annotations

from raftchat.client.accounts import NewToken as NewToken
from raftchat.client.client import Client as Client
from raftchat.client.errors import ClientError as ClientError
from raftchat.client.errors import Problem as Problem
from raftchat.client.errors import Refused as Refused
from raftchat.client.errors import Unknown as Unknown
from raftchat.client.errors import Unreachable as Unreachable
from raftchat.client.events import Access as Access
from raftchat.client.events import AccountChanged as AccountChanged
from raftchat.client.events import AllRead as AllRead
from raftchat.client.events import Arrival as Arrival
from raftchat.client.events import Changed as Changed
from raftchat.client.events import Click as Click
from raftchat.client.events import Deleted as Deleted
from raftchat.client.events import Edited as Edited
from raftchat.client.events import Ephemeral as Ephemeral
from raftchat.client.events import Event as Event
from raftchat.client.events import Growth as Growth
from raftchat.client.events import MarkRefused as MarkRefused
from raftchat.client.events import MyRoom as MyRoom
from raftchat.client.events import NoteChanged as NoteChanged
from raftchat.client.events import PeopleChanged as PeopleChanged
from raftchat.client.events import Presence as Presence
from raftchat.client.events import Reacted as Reacted
from raftchat.client.events import Reset as Reset
from raftchat.client.events import Saved as Saved
from raftchat.client.events import ThreadChanged as ThreadChanged
from raftchat.client.events import TopicChanged as TopicChanged
from raftchat.client.events import Typing as Typing
from raftchat.client.events import UsedCommand as UsedCommand
from raftchat.client.generated.answers import *  # noqa: F403
from raftchat.client.messages import FetchedPreview as FetchedPreview
from raftchat.client.messages import Page as Page
from raftchat.client.messages import Posted as Posted
from raftchat.client.rooms import RoomCall as RoomCall
from raftchat.client.rooms import RoomPage as RoomPage
from raftchat.client.search import Found as Found
from raftchat.client.search import FoundConversation as FoundConversation
from raftchat.client.search import FoundInFile as FoundInFile
from raftchat.client.stream import Stream as Stream
from raftchat.client.sync import SyncClient as SyncClient
from raftchat.client.sync import SyncStream as SyncStream
from raftchat.client.timing import Backoff as Backoff
from raftchat.client.timing import Clock as Clock
from raftchat.client.timing import LoopClock as LoopClock
from raftchat.client.values import File as File
from raftchat.client.values import Repeat as Repeat
from raftchat.client.values import RequestUrls as RequestUrls
