"""Finds a file for a client. A digest alone opens nothing: it takes a message that the client sees, or its upload."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from itertools import islice

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.files.attachments import BINARY, RENDITIONS, Attachment
from raftchat.chat.files.uploads import GUESTS
from raftchat.chat.links.preview import pictures_of
from raftchat.server.core.http.problems import unreadable
from raftchat.server.core.services.services import Services

_EXAMINED_MAX = 8
"""Messages that are read to find the one that has the file under a given name."""


def uploader_of(services: Services, session: Session | None) -> Session | None:
    """With `--auth open` a post's name tells no account, so all uploads are those of guests."""
    return None if services.auth == "open" else session


def own_upload(services: Services, session: Session | None, digest: str, *, posted_too: bool) -> Attachment | None:
    replica, session = services.replica, uploader_of(services, session)
    account = GUESTS if session is None else session.account.id
    upload = replica.state.files.uploads.find(digest, account, replica.log_time_ms, posted_too=posted_too)
    if upload is None or (session is not None and session.rooms is not None and upload.session != session.id):
        return None  # A token for certain rooms must not reach what its account uploaded for others.
    return {"Hash": digest, "Name": upload.name, "Type": upload.media_type, "Size": upload.size_bytes}


def readable_file(
    services: Services, session: Session | None, digest: str, name: str | None = None
) -> Attachment | None:
    """A file that the client may download, as it was posted under `name` if it was. Raises Problem `unreadable`."""
    found = None
    for file in islice(_in_messages(services, session, digest), _EXAMINED_MAX):
        if name in (None, file["Name"]):
            return file
        found = found or file
    if found is None and (size_bytes := services.replica.state.files.picture_size(digest)) is not None:
        return {"Hash": digest, "Name": "picture", "Type": BINARY, "Size": size_bytes}
    if found is None and uploader_of(services, session) is not None:
        # Not for guests: they could publish files that no moderator sees.
        return own_upload(services, session, digest, posted_too=False)
    return found


def _in_messages(services: Services, session: Session | None, digest: str) -> Iterator[Attachment]:
    references, dead = services.replica.state.files.references, services.replica.state.dead
    for key in filter(partial(services.visibility.sees, session), references.rooms_of(digest)):
        for message_id in references.messages_of(key, digest, dead.below(key)):
            try:
                fields = services.replica.stored_fields(key, message_id) or {}
            except Exception as error:
                raise unreadable() from error
            for picture in pictures_of(fields.get("LinkPreview")):
                if picture["Hash"] == digest:
                    yield {"Hash": digest, "Name": "preview", "Type": BINARY, "Size": picture["Size"]}
            for file in fields.get("Files", ()):
                if file["Hash"] == digest:
                    yield {name: file[name] for name in ("Hash", "Name", "Type", "Size")}
                elif kind := next((name for name in RENDITIONS if file.get(name) == digest), None):
                    yield {"Hash": digest, "Name": kind.lower(), "Type": BINARY, "Size": file[f"{kind}Size"]}
