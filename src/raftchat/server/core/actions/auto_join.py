"""Makes an account join the public room that it posts in."""

from __future__ import annotations

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.rooms.my_rooms import Mark, set_marks
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services


class Joining(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._replica = services.replica
        self._link = services.link
        self._pack = services.pack
        self._joining: set[tuple[int, bytes]] = set()

    def must_join(self, session: Session, key: bytes) -> bool:
        """Whether a post to this room makes the account join it."""
        state, account = self._replica.state, session.account.id
        mine = state.my_rooms
        if account not in mine.first_record or key in state.access.rooms or state.bots.options_of(account).invited_only:
            return False
        return not (mine.record(account, key).joined and state.is_listed(key))

    def join_to_post(self, session: Session, key: bytes) -> None:
        """Call before a post is proposed. The join goes ahead of it in the log, so no crash can come between them."""
        account = session.account.id
        if self.must_join(session, key) and (account, key) not in self._joining:
            self._joining.add((account, key))
            command = set_marks([Mark(account, session.id, key.decode(), joined=True, posting=True)])
            self._link.propose_alone(self._pack(*command), lambda _: self._joining.discard((account, key)))
