"""The URLs of `files.getUploadURLExternal`, and the uploads to them.

Slack's clients send no token there. So a URL holds all that an upload needs, signed with the digest of the token that
asked for it. Any node can check it, it leaves nothing behind if it is never used, and it ends with the token.

The token's owner knows that digest too. So a signature proves who asks, but not that a node has checked the rest.
"""

from __future__ import annotations

import hmac
from base64 import urlsafe_b64decode, urlsafe_b64encode
from typing import NamedTuple

import msgspec
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.errors import Refused
from raftchat.chat.files.attachments import ALT_MAX_BYTES, checked_name
from raftchat.chat.files.tickets import NoteTicket
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import SESSION, caller_of, is_current
from raftchat.server.core.access.respond import api_headers, text_headers
from raftchat.server.core.actions.uploading import upload
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.files.forms import one_file
from raftchat.server.core.files.receiving import declared_size
from raftchat.server.core.http.body import closing_headers
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.slack import ids

TICKET = "FZ"
"""The ID of a posted file never begins so."""
_TICKET_BYTES = 8
_LIFETIME_MS = 3_600_000


class _SignedUpload(NamedTuple):
    account: int
    session: int
    expires_ms: int
    file_id: str
    name: str
    alt: str

    def is_valid(self) -> bool:
        """Whether it may go into the log."""
        try:
            is_named = checked_name(self.name) == self.name
        except Refused:
            return False
        number = ids.decoded(TICKET, self.file_id)
        is_ticket = number is not None and number.bit_length() <= 8 * _TICKET_BYTES
        return is_named and is_ticket and len(self.alt.encode()) <= ALT_MAX_BYTES


def new_file_id(services: Services) -> str:
    return ids.encoded(TICKET, int.from_bytes(services.random_bytes(_TICKET_BYTES)))


def upload_path(services: Services, session: Session, file_id: str, name: str, alt: str) -> str:
    signed = _SignedUpload(
        session.account.id, session.id, int(services.replica.log_time_ms) + _LIFETIME_MS, file_id, name, alt
    )
    encoded = urlsafe_b64encode(msgspec.msgpack.encode(signed)).decode().rstrip("=")
    return f"/slack/upload/{encoded}.{_signature(session, encoded)}"


async def receive(services: Services, request: Request, secret: str) -> Response:
    """Raises Problem. Slack's clients look only at the status."""
    scope = request.scope
    await services.wait_current()
    if (found := _verified(services, secret)) is None:
        raise Problem("not_found", "This upload URL is wrong, or has expired.", headers=closing_headers(scope))
    session, signed = found
    scope[SESSION] = session
    writer = admit(services, caller_of(scope))
    file = await upload(services, writer, declared_size(scope), one_file(services, scope, request.receive, signed.name))
    await commit_account_change(
        services, session, NoteTicket(signed.file_id, file["Hash"], signed.name, signed.alt).command()
    )
    return Response(f"OK - {file['Size']}", media_type="text/plain", headers=text_headers(api_headers(services)))


def _verified(services: Services, secret: str) -> tuple[Session, _SignedUpload] | None:
    encoded, _, signature = secret.partition(".")
    try:
        signed = msgspec.msgpack.decode(urlsafe_b64decode(encoded + "=="), type=_SignedUpload)
    except ValueError, msgspec.DecodeError:
        return None
    account = services.replica.state.accounts.by_id.get(signed.account)
    session = None if account is None else account.sessions.get(signed.session)
    if session is None or not hmac.compare_digest(signature.encode(), _signature(session, encoded).encode()):
        return None
    is_alive = is_current(services, session) and services.replica.is_unexpired(signed.expires_ms, _LIFETIME_MS)
    return (session, signed) if is_alive and signed.is_valid() else None


def _signature(session: Session, encoded: str) -> str:
    return hmac.digest(session.digest, f"slack upload {encoded}".encode(), "sha256")[:20].hex()
