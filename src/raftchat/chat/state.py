"""The chat state: a deterministic function of the committed entries, made of parts (`part.py`).

Processes that apply the same entries hold the same state, however the entries are batched. `apply.py` feeds it. This
module lists the parts, and runs them in that order: for events, and for snapshots.
"""

from __future__ import annotations

import inspect
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import msgspec
import xxhash

from raftchat.chat.accounts.accounts import Accounts
from raftchat.chat.accounts.alerts import Alerts
from raftchat.chat.accounts.assistants import Assistants
from raftchat.chat.accounts.externals import Externals
from raftchat.chat.accounts.factors import Factors
from raftchat.chat.accounts.grantors import Grantors
from raftchat.chat.accounts.known_passwords import KnownPasswords
from raftchat.chat.accounts.lapses import Lapses
from raftchat.chat.accounts.markup import Markup
from raftchat.chat.accounts.profiles import Profiles
from raftchat.chat.accounts.purges import Purges
from raftchat.chat.accounts.renames import Renames
from raftchat.chat.accounts.renewals import Renewals
from raftchat.chat.accounts.reset_links import ResetLinks
from raftchat.chat.accounts.settings import SettingsOfPeople
from raftchat.chat.accounts.sign_on import SignOn
from raftchat.chat.accounts.status_ends import StatusEnds
from raftchat.chat.accounts.suspensions import Suspensions
from raftchat.chat.attention.done_marks import DoneMarks
from raftchat.chat.attention.push import Push
from raftchat.chat.attention.quiet import QuietTimes
from raftchat.chat.attention.read_before import ReadBefore
from raftchat.chat.attention.threads import Threads
from raftchat.chat.audit.audit import Audit
from raftchat.chat.audit.downloads import Downloads
from raftchat.chat.audit.limit import AuditLimit
from raftchat.chat.bots.answers import Answers
from raftchat.chat.bots.bot_endpoints import BotEndpoints
from raftchat.chat.bots.bot_passes import BotPasses
from raftchat.chat.bots.bot_places import BotPlaces
from raftchat.chat.bots.bots import Bots
from raftchat.chat.cluster.dismissals import Dismissals
from raftchat.chat.cluster.domain import Domain
from raftchat.chat.cluster.domain_names import DomainNames
from raftchat.chat.cluster.due_notices import DueNotices
from raftchat.chat.cluster.feature_level import FeatureLevel
from raftchat.chat.cluster.health import Health
from raftchat.chat.cluster.join_tokens import JoinTokens
from raftchat.chat.cluster.offsite import OffsiteCopies
from raftchat.chat.cluster.restart_turns import RestartTurns
from raftchat.chat.cluster.restores import Restores
from raftchat.chat.cluster.takeovers import Takeovers
from raftchat.chat.cluster.time_corrections import TimeCorrections
from raftchat.chat.conversation.nudges import Nudges
from raftchat.chat.conversation.store import Conversation
from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.errors import NewerState
from raftchat.chat.files.bucket import Bucket
from raftchat.chat.files.state import Files
from raftchat.chat.files.texts import FileTexts
from raftchat.chat.files.tickets import Tickets
from raftchat.chat.handover.handovers import Handovers
from raftchat.chat.hooks.mail_threads import MailThreads
from raftchat.chat.hooks.registry import Hooks
from raftchat.chat.journal import Journal
from raftchat.chat.links.requests import PreviewRequests
from raftchat.chat.links.state import LinkPreviews
from raftchat.chat.long_json import LongObject, dumps
from raftchat.chat.mail.mailboxes import Mailboxes
from raftchat.chat.mail.queue import MailQueue
from raftchat.chat.mail.settings import MailSettings
from raftchat.chat.messages.message_edits import Changes
from raftchat.chat.messages.orphans import Orphans
from raftchat.chat.messages.saved import Saved
from raftchat.chat.migrations import old_limits, old_snapshots, rules
from raftchat.chat.migrations.steps import Migrations
from raftchat.chat.moves.moves import Moves
from raftchat.chat.part import Handle, Part, TablePart
from raftchat.chat.principals import ValidPrincipals
from raftchat.chat.retention.policies import Policies
from raftchat.chat.rooms.access import Access
from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.chat.rooms.additions import Additions
from raftchat.chat.rooms.aliases import Aliases
from raftchat.chat.rooms.direct import Directs
from raftchat.chat.rooms.expired_rooms import ExpiredRooms
from raftchat.chat.rooms.gaps import Gaps
from raftchat.chat.rooms.lines import Lines
from raftchat.chat.rooms.merging import Merging
from raftchat.chat.rooms.my_rooms import MyRooms
from raftchat.chat.rooms.notes import Notes
from raftchat.chat.rooms.owners import Owners
from raftchat.chat.rooms.removed_rooms import RemovedRooms
from raftchat.chat.rooms.room import Room
from raftchat.chat.rooms.rooms import Rooms
from raftchat.chat.rooms.sections import Sections
from raftchat.chat.rooms.settings import SettingsOfRooms
from raftchat.chat.rooms.signs import Signs
from raftchat.chat.rooms.topics import Topics
from raftchat.chat.rooms.trash import Trash
from raftchat.chat.schedule.clock import Clock
from raftchat.chat.schedule.schedule import Schedule
from raftchat.chat.tasks.tasks import Tasks
from raftchat.chat.team.built_in_calls import BuiltInCalls
from raftchat.chat.team.calls import Calls
from raftchat.chat.team.default_rooms import DefaultRooms
from raftchat.chat.team.emoji import TeamEmoji
from raftchat.chat.team.groups import Groups
from raftchat.chat.team.member_rights import MemberRights
from raftchat.chat.team.openness import Openness
from raftchat.chat.team.settings import SettingsOfTeam
from raftchat.chat.team.team import Team
from raftchat.chat.team.usage import Usage
from raftchat.chat.urgent.alerts import RungAlerts
from raftchat.chat.urgent.messages import UrgentMessages
from raftchat.chat.vacuum import Vacuum
from raftchat.table.layers import Run
from raftchat.table.table import Table

VERSION = 6
"""The format of the encoded state. `migrations/old_snapshots.py` has the earlier ones."""
_REFUSALS_MAX = 100_000
"""More commands than a worker applies between two checks of their results."""


class ChatState:
    # The parts. Their order is that of a snapshot's bytes, so a new one comes last.
    gaps: Gaps
    policies: Policies
    rooms: Rooms
    accounts: Accounts
    changes: Changes
    access: Access
    removed_rooms: RemovedRooms
    feature_level: FeatureLevel
    my_rooms: MyRooms
    files: Files
    directs: Directs
    topics: Topics
    hooks: Hooks
    team: Team
    conversation: Conversation
    orphans: Orphans
    saved: Saved
    profiles: Profiles
    purges: Purges
    reset_links: ResetLinks
    room_settings: SettingsOfRooms
    sign_on: SignOn
    threads: Threads
    read_before: ReadBefore
    quiet: QuietTimes
    person_settings: SettingsOfPeople
    done_marks: DoneMarks
    push: Push
    bots: Bots
    bot_passes: BotPasses
    bot_places: BotPlaces
    bot_endpoints: BotEndpoints
    tickets: Tickets
    renewals: Renewals
    grantors: Grantors
    health: Health
    trash: Trash
    join_tokens: JoinTokens
    domain: Domain
    domain_names: DomainNames
    clock: Clock
    schedule: Schedule
    status_ends: StatusEnds
    groups: Groups
    emoji: TeamEmoji
    calls: Calls
    vacuum: Vacuum
    externals: Externals
    factors: Factors
    alerts: Alerts
    answers: Answers
    audit: Audit
    sections: Sections
    link_previews: LinkPreviews
    preview_requests: PreviewRequests
    member_rights: MemberRights
    markup: Markup
    assistants: Assistants
    takeovers: Takeovers
    restores: Restores
    offsite_copies: OffsiteCopies
    dismissals: Dismissals
    restart_turns: RestartTurns
    time_corrections: TimeCorrections
    team_settings: SettingsOfTeam
    default_rooms: DefaultRooms
    mail_settings: MailSettings
    mailboxes: Mailboxes
    mail_queue: MailQueue
    audit_limit: AuditLimit
    downloads: Downloads
    built_in_calls: BuiltInCalls
    bucket: Bucket
    expired_rooms: ExpiredRooms
    aliases: Aliases
    merging: Merging
    suspensions: Suspensions
    lapses: Lapses
    openness: Openness
    due_notices: DueNotices
    tasks: Tasks
    urgent: UrgentMessages
    rung_alerts: RungAlerts
    nudges: Nudges
    notes: Notes
    mail_threads: MailThreads
    file_texts: FileTexts
    renames: Renames
    lines: Lines
    moves: Moves
    owners: Owners
    handovers: Handovers
    additions: Additions
    usage: Usage
    known_passwords: KnownPasswords
    signs: Signs
    migrations: Migrations

    def __init__(self) -> None:
        self.applied_index = 0
        """Index of the last applied entry."""
        self.applied_time_ms = 0
        """Its log time."""
        self.commands = 0
        """Counts the applied commands that may change rights. A cached permission is valid while this is unchanged."""
        self.rare_commands = 0
        """Counts all applied commands but reactions and the marks of rooms and threads."""
        self.journal = Journal()
        self._refusals: dict[int, str] = {}
        self.refused_writes: dict[int, str] = {}
        """The error codes of the latest entries that lacked a right, by ascending index, to answer their writers."""
        self.valid_principals = ValidPrincipals()
        self.reply_people: dict[tuple[bytes, str], tuple[int, list[int]]] = {}
        """A cache of whom a reply makes a follower, by room and author. It lasts as long as `valid_principals`."""
        self.table = Table()
        """The rows of all `TablePart`s."""
        self.dead = DeadRows()
        self.audit = Audit(self.journal, self.table, self.dead)
        needs: dict[type[Part], tuple[Any, ...]] = {
            Vacuum: (self.dead,),
            Accounts: (self.audit,),
            Access: (self.audit,),
        }
        for name, part in PARTS.items():
            if part is not Audit:
                more = (self.table, self.dead) if issubclass(part, TablePart) else needs.get(part, ())
                setattr(self, name, part(self.journal, *more))

    def parts(self) -> list[Part]:
        return [getattr(self, name) for name in PARTS]

    def tell(self, event: object) -> None:
        """Have the parts handle an event (`events.py`)."""
        for name, handle in _HANDLERS.get(type(event), ()):
            handle(getattr(self, name), self, event)

    def refusal(self, index: int) -> str | None:
        """Why a recently applied command had no effect; None if it succeeded."""
        return self._refusals.get(index)

    def refuse(self, index: int, why: str) -> None:
        self._refusals[index] = why
        if len(self._refusals) > _REFUSALS_MAX:
            del self._refusals[next(iter(self._refusals))]

    def refuse_write(self, index: int, why: str) -> None:
        """Record that the entry was refused, so that its proposal fails with the `Failure` for the error code `why`."""
        self.refused_writes[index] = why
        if len(self.refused_writes) > _REFUSALS_MAX:
            del self.refused_writes[next(iter(self.refused_writes))]

    # What every feature asks

    @property
    def level(self) -> int:
        """Feature level of the cluster."""
        return self.feature_level.value

    def room(self, key: bytes) -> Room | None:
        """The room of a key (its name in UTF-8), None if it was not posted to."""
        return self.rooms.get(key)

    def is_listed(self, key: bytes) -> bool:
        """Whether the room was posted to, was created, or is private."""
        return key in self.rooms or key in self.my_rooms.created or key in self.access.rooms

    def listed_room(self, key: bytes) -> Room | None:
        """Like `room`, with an empty stand-in for a created or private room without posts."""
        room = self.rooms.get(key)
        if room is None and self.is_listed(key):
            private = self.access.rooms.get(key)
            room = Room(key.decode(), 0)
            room.last_time_ms = self.my_rooms.created[key] if private is None else private.made_ms
        return room

    def may_read(self, account: int, key: bytes) -> bool:
        """The one rule for who may see a room: a private one's members; for a public one all but external people who
        were not added to it."""
        if key in self.access.rooms:
            return self.access.role(key, account) is not None
        return (added := self.externals.rooms.get(account)) is None or key in added

    def owns(self, account: int, key: bytes) -> bool:
        """Whether the account owns the room, private or public. Being an administrator does not make it an owner."""
        if key in self.access.rooms:
            return self.access.role(key, account) is RoomRole.OWNER
        return account in self.owners.of(key)

    def owners_of(self, key: bytes) -> list[int]:
        """The accounts that own a room, in order of ID. Some may be disabled."""
        if (private := self.access.rooms.get(key)) is not None:
            return sorted(id for id, member in private.members.items() if member.role is RoomRole.OWNER)
        return sorted(self.owners.of(key))

    def may_be_live(self, key: bytes, message_id: int) -> bool:
        """False if the room has no such message any more. Only the log knows whether that entry is a post to it."""
        room = self.rooms.get(key)
        return room is not None and room.floor <= message_id <= room.last_id and not self.changes.is_deleted(message_id)

    # Snapshots

    def encode(self, *, whole: bool = True) -> bytes:
        """One line of JSON, then packed rows, if any. Equal states give equal bytes.

        Without `whole`, the rows in the table's files are left out, and `decode` needs those files.
        """
        return b"".join(self._pieces(whole))

    def _pieces(self, whole: bool) -> Iterator[bytes]:
        has_table = rules.ROWS_IN_TABLE.holds(self)
        document: dict[str, Any] = {
            "Version": VERSION if has_table else old_snapshots.version(self),
            "AppliedIndex": self.applied_index,
            "AppliedTime": self.applied_time_ms,
        }
        if self.table.runs and not whole:
            document["TableFiles"] = len(self.table.runs)
        for part in self.parts():
            document |= part.members() if has_table else old_snapshots.members(part, self)
        yield dumps(document)
        rows = self.table.packed(whole=whole) if has_table else old_snapshots.packed_rows(self)
        for number, piece in enumerate(rows):
            yield piece if number else b"\n" + piece

    @classmethod
    def decode(cls, data: bytes, runs: Sequence[Run] = (), *, only_rooms: bool = False) -> ChatState:
        """The inverse of `encode`. `runs`: the table's files. Raises NewerState, or ValueError on malformed input.

        With `only_rooms`, just `rooms` and the table's rows are sure to be loaded.
        """
        end = data.find(b"}\n") + 1 or len(data)
        document, state = LongObject(memoryview(data)[:end]), cls()
        if type(version := document.get("Version")) is not int:
            raise ValueError("not a chat state")
        if version > VERSION:
            raise NewerState(version)
        try:
            state._load(document, memoryview(data)[end + 1 :], runs, only_rooms)
        except (KeyError, TypeError, AttributeError, OverflowError, msgspec.ValidationError) as error:
            raise ValueError(f"not a chat state: {error!r}") from error
        return state

    def _load(self, document: Mapping[str, Any], rows: memoryview, runs: Sequence[Run], only_rooms: bool) -> None:
        self.applied_index, self.applied_time_ms = numbers = document["AppliedIndex"], document["AppliedTime"]
        if any(type(number) is not int or number < 0 for number in numbers):
            raise ValueError("not a chat state: an index or a time is no number")
        if document.get("TableFiles", 0) != len(runs):
            raise ValueError("not a chat state: the files of its table are missing")
        self.table.index = self.applied_index
        if has_table := document["Version"] > old_snapshots.LAST_VERSION:
            self.table.use(runs)
            self.table.load(rows)
        for part in (self.rooms, self.feature_level, self.vacuum) if only_rooms and has_table else self.parts():
            if has_table:
                part.load_members(document, self)
            else:
                old_snapshots.load_members(part, document, rows, self)
        if has_table and not rules.ROWS_IN_TABLE.holds(self):
            raise ValueError("not a chat state: it has a table, but not its feature level")
        old_limits.follow_level(self)

    def copy(self) -> ChatState:
        """It shares the table's files."""
        return self.decode(self.encode(whole=False), self.table.runs)

    def state_hash(self) -> str:
        """A digest that is equal on every node that applied the same entries, however its files were merged.

        Costs a walk over all rooms and rows.
        """
        digest = xxhash.xxh3_128()
        for piece in self._pieces(whole=True):
            digest.update(piece)
        return digest.hexdigest()


PARTS: dict[str, type[Part]] = inspect.get_annotations(ChatState, eval_str=True)
"""By their attributes."""
COMMANDS = {kind: row for part in PARTS.values() for kind, row in part.kinds.items()}
"""By the kind in a record's header (docs/dev/log-format.md)."""
OWNERS = {kind: name for name, part in PARTS.items() for kind in part.kinds}
"""The attribute of the part that applies each kind."""
assert len(COMMANDS) == sum(len(part.kinds) for part in PARTS.values()), "two parts claim one kind"

_HANDLERS: dict[type, list[tuple[str, Handle[Any, Any]]]] = {
    event: [(name, part.handlers[event]) for name, part in PARTS.items() if event in part.handlers]
    for each in PARTS.values()
    for event in each.handlers
}
