"""A participant of a call: its ID, and its right to be there.

The ID is the sealed `Participant`. So any worker can verify a participant that it has never seen, or whose own node
is down, and only the browsers have to keep a call's state.
"""

from __future__ import annotations

from base64 import urlsafe_b64decode

import msgspec

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.logins import login_of
from raftchat.server.core.access.rights import require_writable
from raftchat.server.core.actions.posting import require_may_post
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.sealing import base64url, seal, unseal
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.web_sessions import is_usable

ID_MAX_CHARACTERS = 1024
_CONTEXT = "participant of a call"


class Participant(msgspec.Struct, frozen=True, array_like=True):
    room: str
    account: int
    login: int
    """Not a page session, because a page gets another one when it moves to another node."""
    joined_ms: int
    epoch: int
    applied_index: int
    """The admitting worker's applied index. A worker that has applied less must not refuse the participant."""
    is_relay_only: bool = False
    """The team's setting at that entry."""

    @property
    def key(self) -> bytes:
        return self.room.encode()

    def belongs_to(self, session: Session) -> bool:
        return self.login == (login_of(session) or session).id


def admit_participant(services: Services, session: Session, room: str, joined_ms: int) -> str:
    """Return the ID of a new participant. Raises Problem."""
    replica, login = services.replica, login_of(session) or session
    known = replica.epoch, replica.applied_index, replica.state.built_in_calls.settings.is_relay_only
    participant = Participant(room, session.account.id, login.id, joined_ms, *known)
    if (refusal := refusal_of(services, participant)) is not None:
        raise refusal
    return seal(participant, bytes.fromhex(replica.state.built_in_calls.key), _CONTEXT, services.random_bytes)


def participant_of(services: Services, id: str) -> Participant | None:
    """Unseal a participant's ID. Returns None if this cluster has not issued it."""
    key = services.replica.state.built_in_calls.key
    participant = unseal(id, bytes.fromhex(key), _CONTEXT, Participant) if key else None
    # Base64 has many spellings of the same bytes, and IDs are compared as text.
    return participant if participant and base64url(urlsafe_b64decode(f"{id}==")) == id else None


def is_ahead(services: Services, participant: Participant) -> bool:
    """Whether this worker may lack the entries that gave the participant its right, so that no refusal is final."""
    return participant.epoch == services.replica.epoch and participant.applied_index > services.replica.applied_index


def refusal_of(services: Services, participant: Participant) -> Problem | None:
    """Return why the participant may not be in its call, as far as this worker knows, or None."""
    state, key = services.replica.state, participant.key
    if not (state.built_in_calls.settings.is_on and state.built_in_calls.key):
        return Problem("calls_off", "No administrator has turned on calls in the page.")
    account = state.accounts.by_id.get(participant.account)
    login = account.sessions.get(participant.login) if account else None
    if login is None or not is_usable(services.replica, login):
        return Problem("token_invalid")
    if not services.visibility.sees(login, key):
        return Problem("room_not_found")
    try:
        require_writable(login)
        require_may_post(services, login, key, 0)
    except Problem as problem:
        return problem
    return None
