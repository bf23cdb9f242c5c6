"""The topic, the note and the pins of an announcements-only room speak for those who may post there."""

from __future__ import annotations

from raftchat.chat.rooms.settings import may_announce
from raftchat.server.core.access.administration import Manager
from raftchat.server.core.actions.writers import Writer, logged_in
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services


async def admit_curating(
    services: Services, writer: Writer, room: bytes, what: str, of: str, subject: str = "the topic and the pins"
) -> None:
    """Call before one of these changes. In such a room, it requires the right and adds an audit record.

    Raises Problem `announcements_only`, and as `Manager.audit`.
    """
    state, session = services.replica.state, logged_in(writer)
    if not state.room_settings.get(room).announcements:
        return
    if not may_announce(state, room, account := session.account):
        raise Problem("announcements_only", f"Only owners and administrators change {subject} here.")
    await Manager(writer.acting_as(account.id), None if account.is_admin else room, session).audit(services, what, of)
