"""Makes the people of a thread's first message follow it, when the first reply is about to be posted.

The state cannot read that message, so the worker sends its author and mentions ahead of the reply, as a command.
"""

from __future__ import annotations

from raftchat.chat.attention.threads import BeginThread, accounts_in
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

_EARLIER_REPLIES_MAX = 100


class Following(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._replica = services.replica
        self._link = services.link
        self._pack = services.pack
        self._beginning: set[tuple[bytes, int]] = set()

    def begin_to_reply(self, key: bytes, root: int, *, at_once: bool = False) -> None:
        """Propose the command that gives a thread its first followers, unless the thread has begun already.

        Call this before proposing a reply, so that the command precedes the reply in the log. If the command is lost,
        the next reply repeats it. Set `at_once` if the caller's own proposal does not wait for the next batch of posts.
        Raises the log's read errors.
        """
        replica, state = self._replica, self._replica.state
        thread = state.threads.get(key, root)
        # An earlier command may still wait for its batch. A second one does no harm.
        if (thread is not None and thread.is_begun) or ((key, root) in self._beginning and not at_once):
            return
        accounts: set[int | None] = set()
        # Replies from before feature level 3 made nobody follow.
        for number in (root, *state.conversation.replies(key, root)[-_EARLIER_REPLIES_MAX:]):
            if (fields := replica.stored_fields(key, number)) is not None:
                author, mentioned = accounts_in(state, number, fields)
                accounts.update((author, *mentioned))
        self._beginning.add((key, root))
        command = BeginThread(root, sorted(filter(None, accounts))).command(key)
        propose = self._link.propose_alone if at_once else self._link.propose
        propose(self._pack(*command), lambda _: self._beginning.discard((key, root)))
