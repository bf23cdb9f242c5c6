"""Resolves the `Files` of a post, checks the quotas, and waits until a majority stores the bytes."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.errors import Refused
from raftchat.chat.files.attachments import (
    ATTACHMENTS_MAX,
    RENDITIONS,
    SIZE_LIMIT_BYTES,
    Attachment,
    chosen_by_client,
    sizes_of,
)
from raftchat.chat.files.sound import sound_of
from raftchat.chat.files.uploads import GUESTS
from raftchat.common.units import format_size
from raftchat.ipc.file_requests import Holding
from raftchat.server.core.files.receiving import IncomingFile
from raftchat.server.core.files.rights import own_upload, readable_file
from raftchat.server.core.http.problems import Problem, refused_body
from raftchat.server.core.services.services import Services


async def named_files(
    services: Services, session: Session | None, key: bytes, given: Sequence[Any]
) -> list[Attachment]:
    """The `Files` of a post to the room `key`, once a majority has promised to keep them. Raises Problem."""
    if len(given) > ATTACHMENTS_MAX:
        raise Problem("files_too_many", "A message has at most {max} files.", kind="invalid_body", max=ATTACHMENTS_MAX)
    try:
        files = [_resolved(services, session, chosen_by_client(each)) for each in given]
    except Refused as refused:
        raise refused_body(refused) from None
    for file, each in zip(files, given, strict=True):
        file.update(sound_of(each) if type(each) is dict else {})
    require_file_limits(services, key, files)
    await store_on_majority(services, named=sizes_of(files))
    return files


def _resolved(services: Services, session: Session | None, chosen: Attachment) -> Attachment:
    def find(digest: str) -> Attachment:
        file = own_upload(services, session, digest, posted_too=True)
        if (file := file or readable_file(services, session, digest, chosen.get("Name"))) is None:
            raise Problem("file_unknown")
        return file

    sizes = {f"{name}Size": find(chosen[name])["Size"] for name in RENDITIONS if name in chosen}
    return find(chosen["Hash"]) | chosen | sizes


def kept_file_bytes(services: Services, key: bytes) -> int:
    """Return how many bytes of files retention keeps in a room."""
    policies = services.replica.state.policies
    limits = (policy.max_file_bytes for policy in (policies.rooms.get(key), policies.cluster) if policy is not None)
    return min((limit for limit in limits if limit is not None), default=SIZE_LIMIT_BYTES)


def require_file_limits(services: Services, key: bytes, files: list[Attachment]) -> None:
    """Raises Problem `file_too_large` if retention would remove these files at once."""
    if sum(sizes_of(files).values()) > (max_bytes := kept_file_bytes(services, key)):
        detail = f"Retention keeps only {format_size(max_bytes)} of files here."
        raise Problem("file_too_large", detail, max_bytes=max_bytes)


def require_upload_quota(services: Services, uploader: Session | None, size_bytes: int) -> None:
    """Raises Problem `too_many_uploads` if the account has too much that it has not posted."""
    config, now_ms = services.config, services.replica.log_time_ms
    account = GUESTS if uploader is None else uploader.account.id
    waiting = services.replica.state.files.uploads.waiting.values()
    sizes = [upload.size_bytes for upload in waiting if upload.account == account and upload.expires_ms > now_ms]
    total_bytes = sum(sizes) + min(size_bytes, config.upload_max_bytes)
    if len(sizes) >= config.unposted_max or total_bytes > max(config.unposted_max_bytes, config.upload_max_bytes):
        raise Problem("too_many_uploads")


async def store_on_majority(services: Services, new: Sequence[IncomingFile] = (), named: Iterable[str] = ()) -> None:
    """Propose the entry that refers to the files right afterwards: the promises are short. Raises Problem."""
    paths = {file.digest: file.path for file in new}
    # An object outlasts its last message by `--files-keep`, so it needs no promise.
    digests = [*paths, *(digest for digest in named if services.replica.state.files.objects.get(digest) is None)]
    if not digests:
        return
    holding, _ = await services.link.files({"Want": "keep", "Hashes": digests, "New": paths})
    if holding is Holding.DISK_FULL:
        raise Problem("disk_full", "The disks of a majority of the nodes have no space for this file.")
    if holding is Holding.NOWHERE and not new:
        state = services.replica.state
        if services.config.files_bucket and state.bucket and not state.files.objects:
            raise Problem("file_not_stored", "This file is not back from the bucket yet. Try again later.")
        raise Problem("file_unknown")
    if holding is not Holding.STORED:
        raise Problem("file_not_stored")


async def require_copied(services: Services, leaving: int) -> None:
    """Raises Problem `files_not_copied` if removing or demoting this member could lose files."""
    if services.replica.state.files:
        holding, reason = await services.link.files({"Want": "spare", "Node": leaving})
        if holding is not Holding.STORED:
            raise Problem("files_not_copied", reason.decode() or "This node could not ask the others for their files.")


async def require_complete(services: Services, learner: int) -> None:
    """Raises Problem `not_caught_up` if this member lacks files."""
    if services.replica.state.files:
        holding, _ = await services.link.files({"Want": "complete", "Node": learner})
        if holding is not Holding.STORED:
            raise Problem("not_caught_up", f"Node {learner} cannot vote yet: it still lacks files.")
