"""Uploading a file, which a later post can name."""

from __future__ import annotations

from contextlib import AbstractAsyncContextManager

from raftchat.chat.files.attachments import Attachment
from raftchat.chat.files.commands import note_upload
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.actions.writers import Writer
from raftchat.server.core.files.receiving import IncomingFile
from raftchat.server.core.files.rights import uploader_of
from raftchat.server.core.files.storing import require_upload_quota, store_on_majority
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services


async def upload(
    services: Services, writer: Writer, declared_bytes: int, arriving: AbstractAsyncContextManager[IncomingFile]
) -> Attachment:
    """Entering `arriving` receives the file. On return a majority stores it. Raises Problem."""
    uploader = uploader_of(services, writer.session)
    require_upload_quota(services, uploader, declared_bytes)
    async with arriving as incoming:
        require_upload_quota(services, uploader, incoming.size_bytes)
        await store_on_majority(services, [incoming])
        file = incoming.attachment()
        try:
            await commit_account_change(services, uploader, note_upload(file, services.config.upload_age_ms))
        except Problem as problem:
            # Unlike a post, an upload is always safe to repeat.
            raise (Problem("file_not_stored") if problem.code == "outcome_unknown" else problem) from None
    return file
