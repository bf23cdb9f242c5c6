"""On the leader, revokes the certificates and closes the accounts whose keys an administrator has called stolen."""

from __future__ import annotations

import logging

from raftchat.chat.cluster.domain import Revocation, RevocationEnded, RevocationFailed
from raftchat.config import Config
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.domain import schedule
from raftchat.server.jobs.domain.blocking_steps import call, connect
from raftchat.server.jobs.domain.failures import AuthorityFailed

log = logging.getLogger(__name__)


async def revoke_due(services: Services) -> None:
    """Carry out each revocation that does not wait after a failure. Raises Problem."""
    for id, revocation in list(services.replica.state.domain.revocations.items()):
        if services.time_ms() >= revocation.ends_ms:
            await commit_change(services, RevocationEnded(id).command())
        elif services.time_ms() >= revocation.next_ms:
            await _try(services, id, revocation)


async def _try(services: Services, id: int, revocation: Revocation) -> None:
    try:
        await call(lambda: _revoke(services.config, revocation))
    except AuthorityFailed as failure:
        if failure.cause != revocation.cause:
            log.warning("Cannot revoke %s: %s", revocation.subject, failure)
        pause_ms = schedule.first_pause_ms(services.replica.state.domain, revocation.directory)
        next_ms = services.time_ms() + max(pause_ms, int(failure.wait_s * 1000))
        await commit_change(services, RevocationFailed(id, str(failure), failure.cause, next_ms).command())
    else:
        await commit_change(services, RevocationEnded(id).command())
        log.info("Revoked %s", revocation.subject)


def _revoke(config: Config, revocation: Revocation) -> None:
    authority = connect(config, revocation.directory, revocation.key)
    try:
        if revocation.chain:
            authority.revoke(revocation.chain)
        else:
            authority.log_in().close_account()
    except AuthorityFailed as failure:
        # An earlier request has succeeded, and its answer was lost.
        is_done = failure.code == "alreadyRevoked" if revocation.chain else failure.cause == "account"
        if not is_done:
            raise
