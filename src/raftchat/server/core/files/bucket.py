"""A worker's requests to the bucket, which the Raft process carries out (`ipc/bucket_requests.py`), and the claim."""

from __future__ import annotations

from typing import Any
from urllib.parse import urlsplit

import msgspec

from raftchat.chat.files.bucket import Claim
from raftchat.chat.files.marker import Marker
from raftchat.ipc.file_requests import Holding
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.services import Services

declare("bucket_failing", Kind(503, True, "The bucket of `--files-bucket` cannot be used now."))


async def ask_bucket(services: Services, act: str, answer: Any, **members: Any) -> Any:
    """Send the request `act`, and decode its result as the type `answer`. Raises Problem `bucket_failing`."""
    holding, data = await services.link.files({"Want": "bucket", "Act": act, **members})
    if holding is not Holding.STORED:
        raise Problem("bucket_failing", f"The bucket cannot be used: {data.decode() or 'this node does not answer'}.")
    return msgspec.json.decode(data, type=answer)


async def member_reports(services: Services) -> list[dict[str, Any]]:
    """Return what each member says of itself. One that does not answer has no `Version`. Raises Problem."""
    try:
        return list((await services.link.status(services.config.status_timeout_ms, view=True))["Members"])
    except TimeoutError, ConnectionError:
        raise Problem("raft_process_silent") from None


def bucket_path(url: str) -> str:
    """Return the bucket and prefix. Members may reach one store by different names."""
    return urlsplit(url).path


def new_token(services: Services) -> str:
    return services.random_bytes(16).hex()


def claim_of(services: Services, found: Marker) -> Claim:
    """Return the command by which this cluster becomes the one that changes the bucket with the marker `found`."""
    config, replica = services.config, services.replica
    team = replica.state.bucket.use.team or new_token(services)
    return Claim(
        config.files_bucket, team, replica.epoch, new_token(services), found.claim, found.period, config.files_keep_ms
    )
