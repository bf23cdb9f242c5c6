"""The simulator's invariant checkers, one property per file. They observe what a node sends, stores and publishes.

A new property needs a new file and a line in `run.py`. Each event costs a checker O(1), however long the history is.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NoReturn

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState
    from raftchat.raft.messages import HardState, PeerMessage

    from ..node import SimNode
    from ..simulation import Simulation
    from ..worker import Post, Reading


class Violation(Exception):
    """A property does not hold. The first argument is the property's name."""

    def __init__(self, checker: str, text: str) -> None:
        super().__init__(f"{checker}: {text}")
        self.checker = checker


def file_of(kind: type) -> str:
    """The name of the file that defines a class. It is the name of that checker or fault."""
    return kind.__module__.rpartition(".")[2]


class Checker:
    """Base class of the checkers. A subclass overrides the events that it needs; the other events cost nothing."""

    def __init__(self, simulation: Simulation) -> None:
        self.simulation = simulation

    def booted(self, node: SimNode) -> None:
        """A node recovered its disk and runs."""

    def crashed(self, node: SimNode, power_lost: bool) -> None: ...

    def appended(self, node: SimNode, first_index: int, last_index: int) -> None:
        """To the node's log, not durable yet."""

    def truncated(self, node: SimNode, last_index: int) -> None: ...

    def sending(self, node: SimNode, target: int, message: PeerMessage) -> None: ...

    def hard_state_written(self, node: SimNode, hard_state: HardState) -> None:
        """It is durable now."""

    def turned(self, node: SimNode) -> None:
        """One iteration of the node's loop is over, in which its role, term, commit index or log has changed."""

    def kept(self, node: SimNode) -> None:
        """One round of the node's maintenance is over."""

    def replicated(self, node: SimNode, state: ChatState) -> None:
        """The node's worker has applied entries to its own state, or adopted files of the table."""

    def acknowledged(self, post: Post) -> None: ...

    def read_begins(self, reading: Reading) -> None: ...

    def read_ends(self, reading: Reading) -> None:
        """Answered to the client."""

    def ended(self) -> None:
        """The run is over and every node that runs has settled."""

    def require(self, holds: bool, text: str) -> None:
        if not holds:
            self.fail(text)

    def fail(self, text: str) -> NoReturn:
        """As `require`, where the text alone would cost more than the check."""
        raise Violation(self.name(), text)

    @classmethod
    def name(cls) -> str:
        return file_of(cls)


EVENTS = tuple(
    name
    for name, member in vars(Checker).items()
    if callable(member) and name not in {"require", "fail", "name"} and not name.startswith("_")
)


class Observers:
    """For each event, the checker methods that subscribe to it: `for see in observers.turned: see(node)`."""

    booted: list[Callable[..., Any]]
    crashed: list[Callable[..., Any]]
    appended: list[Callable[..., Any]]
    truncated: list[Callable[..., Any]]
    sending: list[Callable[..., Any]]
    hard_state_written: list[Callable[..., Any]]
    turned: list[Callable[..., Any]]
    kept: list[Callable[..., Any]]
    replicated: list[Callable[..., Any]]
    acknowledged: list[Callable[..., Any]]
    read_begins: list[Callable[..., Any]]
    read_ends: list[Callable[..., Any]]
    ended: list[Callable[..., Any]]

    def __init__(self) -> None:
        for event in EVENTS:
            setattr(self, event, [])

    def add(self, checker: Checker) -> None:
        for event in EVENTS:
            if getattr(type(checker), event) is not getattr(Checker, event):
                getattr(self, event).append(getattr(checker, event))
