"""Posts a raw mail (`message/rfc822`) that an incoming hook gets, with its attachments and the original as files."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from starlette.requests import Request

from raftchat.chat.files.attachments import ATTACHMENTS_MAX, BINARY, Attachment
from raftchat.chat.hooks.mail_threads import Mail
from raftchat.chat.hooks.registry import Hook
from raftchat.chat.migrations import rules
from raftchat.mail_text.result import ORIGINAL_NAME, Order
from raftchat.server.core.actions.new_post import Draft, NewPost, reply_to
from raftchat.server.core.actions.posting import post_as_hook
from raftchat.server.core.actions.read_access import thread_of
from raftchat.server.core.files.receiving import receiving
from raftchat.server.core.files.storing import kept_file_bytes, require_file_limits
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.hooks.mail_reader import MailReader

_ICON = "✉️"
_PIXELS_MAX = 64_000_000


async def post_mail(
    services: Services, request: Request, active_hook: Callable[[], Hook], author: str, key: bytes | None
) -> bool:
    """Post the request's body. Returns False if the room has this mail already. Raises Problem.

    `author` is never the sender's name, which anybody can choose. `active_hook` raises if the hook may not post.
    """
    config = services.config
    await services.require_level(rules.MAIL_THREADS.since_level)
    size_max_bytes = min(config.mail_size_max_bytes, config.upload_max_bytes)
    async with receiving(services, request.scope, request.receive, size_max_bytes) as upload:
        original, room = await upload.whole_body(ORIGINAL_NAME), active_hook().key
        if not original.size_bytes:
            raise Problem("message_empty", "The mail is empty.", kind="invalid_body")
        require_file_limits(services, room, [original.attachment()])
        files_max_bytes = min(size_max_bytes, kept_file_bytes(services, room) - original.size_bytes)
        order = Order(config.message_size_max_bytes, ATTACHMENTS_MAX - 1, files_max_bytes)
        mail = await MailReader.of(services).read(upload, original, order)

        await services.wait_current()  # The mail that this one answers may just have come through another node.
        hook, identity = active_hook(), mail.identity
        if any(services.replica.state.mail_threads.newest(room, [identity.fingerprint])):
            return False
        # A thread that an automatic mail has begun is no task, so no question may be drawn into it.
        keys = [identity.fingerprint, *(() if mail.is_automatic else identity.keys)]
        stored = Mail(mail.sender, keys, mail.is_automatic, mail.quoted_lines)
        files = [*upload.files[1:], original] if mail.keeps_original else []
        members: dict[str, Any] = {"Hook": {"ID": hook.id, "Icon": _ICON, "Mail": stored.to_member()}}
        if files:
            members["Files"] = [_harmless(file.attachment()) for file in files]
        new = NewPost(Draft(mail.markdown, "", members), reply_to(_parent(services, room, identity.related)), author)
        # The key settles two deliveries at once. The state above knows a mail for longer, and from any hook.
        posted = await post_as_hook(services, hook.id, room, new, key or identity.fingerprint.encode(), files)
    return not posted.before


def _harmless(file: Attachment) -> Attachment:
    """Make a download of a picture that may be huge. It has no thumbnail, so each reader's page would decode it."""
    pixels = file.get("Width", 0) * file.get("Height", 0)
    return file | {"Type": BINARY} if file["Type"].startswith("image/") and not 0 < pixels <= _PIXELS_MAX else file


def _parent(services: Services, room: bytes, related: list[str]) -> int | None:
    """Return the mail to reply to. A thread whose first message is gone has no task, so an answer begins a new one."""
    state = services.replica.state
    mails = state.mail_threads.newest(room, related)
    return next(
        (
            id
            for id in mails
            if state.moves.redirect(room, id) or state.may_be_live(room, thread_of(services, room, id))
        ),
        None,
    )
