"""How a feature plugs into the chat state: as a part that owns its commands, its data and its clean-up.

    class Topics(Part):
        member = "Topics"                      # in a snapshot, and so in the state's hash
        unaffected_by = (AccountDeleted, …)    # the events of `events.py` that it has no handler for

        @command(KIND_TOPIC, since_level=7)
        def _set(self, state, entry): …        # returns why the command had no effect, or None

        @on(RoomRemoved)
        def _forget(self, state, event): …

        def to_json(self): …
        def load(self, value, state): …

One line in `ChatState` adds it. A forgotten clean-up would keep removed data in silence, so a part that says nothing
about one of the events fails when it is imported. A part holds no reference to the state: that would be a cycle, and a
large state would outlive its use.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING, Any, ClassVar, NamedTuple

from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.events import IN_STEPS, OF_EVERY_PART, Exported, MessageDeleted, MessageMoved
from raftchat.chat.journal import Journal
from raftchat.chat.salvage import SalvageSource
from raftchat.config import FEATURE_LEVEL_OLDEST
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

type Apply[P: Part] = Callable[[P, ChatState, Entry], str | None]
"""Returns the error code that tells why the command had no effect. Raises ValueError, changing nothing, if it is
malformed."""
type Handle[P: Part, E] = Callable[[P, ChatState, E], None]


class CommandKind(NamedTuple):
    apply: Apply[Any]
    since_level: int
    """The level that the cluster needs for this kind (`cluster/feature_level.py`). `commit_change` waits for it."""
    posts_matter: bool
    """Its effect depends on earlier posts, so a restore rechecks it if posts are missing (`backup/recount.py`)."""
    may_change_rights: bool
    """False keeps the permissions that the fast path of posts has cached (`ChatState.commands`)."""
    needs_space: bool
    """A full disk refuses it like a post. Propose it alone, or beside posts and changes of messages."""
    dispensable_if: Callable[[int, bytes], bool] | None
    """For a kind that no message or right depends on: whether the size of a key and a damaged body still look like it.
    Then `restore --up-to-fault` skips the entry, instead of ending there."""


def command[P: Part](
    kind: int,
    *,
    since_level: int = FEATURE_LEVEL_OLDEST,
    posts_matter: bool = False,
    may_change_rights: bool = True,
    needs_space: bool = False,
    dispensable_if: Callable[[int, bytes], bool] | None = None,
) -> Callable[[Apply[P]], Apply[P]]:
    """Declares the method that applies entries of a kind (docs/dev/log-format.md). `CommandKind` has the options."""

    def declare(apply: Apply[P]) -> Apply[P]:
        row = CommandKind(apply, since_level, posts_matter, may_change_rights, needs_space, dispensable_if)
        vars(apply).setdefault("kinds", {})[kind] = row
        return apply

    return declare


def on[P: Part, E](event: type[E]) -> Callable[[Handle[P, E]], Handle[P, E]]:
    """Declares the method that handles events of this class."""
    if event is Exported:
        raise TypeError("no event is of the class Exported itself: handle one of its subclasses")

    def declare(handle: Handle[P, E]) -> Handle[P, E]:
        vars(handle)["event"] = event
        return handle

    return declare


class Part:
    """A subclass is false while it has nothing to put into a snapshot."""

    member: ClassVar[str] = ""
    unaffected_by: ClassVar[tuple[type, ...]] = ()
    kinds: ClassVar[dict[int, CommandKind]]
    handlers: ClassVar[dict[type, Handle[Any, Any]]]
    has_old_limits = True
    """Whether the entries are still those of feature levels 1 and 2 (`migrations/old_limits.py`)."""

    def __init_subclass__(cls) -> None:
        if cls.__module__ == __name__:
            return
        methods = vars(cls).values()
        cls.kinds = {kind: row for each in methods for kind, row in getattr(each, "kinds", {}).items()}
        cls.handlers = {each.event: each for each in methods if hasattr(each, "event")}
        for event in OF_EVERY_PART:
            handled = IN_STEPS.get(event) in cls.handlers or any(issubclass(each, event) for each in cls.handlers)
            if handled == (event in cls.unaffected_by):
                raise TypeError(f"{cls.__name__} must either handle {event.__name__} or name it in unaffected_by")
        if MessageDeleted in cls.handlers and cls.messages is Part.messages:
            raise TypeError(f"{cls.__name__} handles MessageDeleted, so it must list its messages")
        if MessageDeleted in cls.handlers and (MessageMoved in cls.handlers) == (MessageMoved in cls.unaffected_by):
            raise TypeError(f"{cls.__name__} must either handle MessageMoved or name it in unaffected_by")

    def __init__(self, journal: Journal) -> None:
        self._journal = journal

    def limit(self, present: int, *, old: int) -> int:
        """Return the limit that holds for the current entry: `old` at feature levels 1 and 2, and later `present`."""
        return old if self.has_old_limits else present

    def messages(self) -> Iterable[tuple[int, bytes]]:
        """ID and room key of each message that it keeps something about. A restore tells it which are lost."""
        return ()

    # Snapshots. Equal states must give equal bytes.

    def to_json(self) -> Any:
        """The value of `member`. Long lists may be iterators (`long_json.py`)."""
        raise NotImplementedError

    def load(self, value: Any, state: ChatState) -> None:
        """The inverse of `to_json`, on an empty part. The parts before it are loaded.

        Raises ValueError, KeyError, TypeError or AttributeError on malformed input.
        """
        raise NotImplementedError

    def members(self) -> dict[str, Any]:
        """Its share of a snapshot's JSON."""
        return {self.member: self.to_json()} if self.member and self else {}

    def load_members(self, document: Mapping[str, Any], state: ChatState) -> None:
        """Load the part from a snapshot's JSON, as `members` wrote it. Raises like `load`."""
        if self.member in document:
            self.load(document[self.member], state)


class TablePart(Part):
    """A part whose data grows with a team's age. It keeps that as rows of the state's table (`keyspaces.py`).

    The rows must depend on the applied entries alone, and not on the snapshot that a process started from: processes
    share the table's files.
    """

    spaces: ClassVar[range]
    """The numbers of its keyspaces."""

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        super().__init__(journal)
        self._dead = dead

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        """Refill its emptied keyspaces from what a damaged table has left. Returns what is lost, for the user."""
        raise NotImplementedError

    def summary(self) -> Any:
        """Return what a snapshot's JSON has of the part, which is all but its rows. None leaves its member out."""
        return None

    def load_summary(self, value: Any, state: ChatState) -> None:
        """The inverse of `summary`. The table is loaded. Raises like `load`."""
        raise NotImplementedError

    def members(self) -> dict[str, Any]:
        return {self.member: summary} if self and (summary := self.summary()) is not None else {}

    def load_members(self, document: Mapping[str, Any], state: ChatState) -> None:
        if self.member in document:
            self.load_summary(document[self.member], state)
