"""What posts, edits, deletions and reactions share: the rate limit, idempotency keys, and the way into the log.

Does not know how keys are stored (`chat/messages/keys.py`).
"""

from __future__ import annotations

import re
from collections.abc import Callable

from raftchat.chat import principals, values
from raftchat.chat.accounts.account_commands import bind_to_session
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.commands import Command
from raftchat.chat.messages.keys import OWNERS_LEVEL, digest_of, forms_of, meta_of
from raftchat.chat.messages.message import repeatable
from raftchat.chat.state import COMMANDS
from raftchat.ipc.outcome import Failure, Outcome
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.commits import commit_account_change, outcome_of
from raftchat.server.core.access.rights import login_required, require_writable
from raftchat.server.core.http.problems import Kind, Problem, declare, failed_post, refused_command
from raftchat.server.core.services.services import Services

_USER = re.compile(rb'"User":"((?:[^"\\]|\\.)*+)","Message":')

declare("bots_only", Kind(403, False, "Only a bot may do this."))


class Writer(Caller, frozen=True):
    """A caller that `admit` has passed. The actions that write take only this, so no driver can forget its checks."""


def admit(services: Services, caller: Caller) -> Writer:
    """Count one write, before its request is parsed: a flood must cost little.

    Raises Problem `token_read_only`, `too_many_posts`.
    """
    require_writable(caller.session)
    services.post_limit.check(caller.address, caller.session)
    return Writer(caller.session, caller.address, caller.place)


def admit_piece(caller: Caller) -> Writer:
    """`admit` without counting, for what belongs to a post and has its own bounds: a streamed piece, or a preview."""
    require_writable(caller.session)
    return Writer(caller.session, caller.address, caller.place)


def logged_in_bot(caller: Caller) -> Session:
    """Raises Problem `login_required`, `bots_only`."""
    if not (session := logged_in(caller)).account.is_bot:
        raise Problem("bots_only")
    return session


def logged_in(caller: Caller) -> Session:
    """Raises Problem `login_required` for a guest."""
    if caller.session is None:
        raise login_required()
    return caller.session


def principal_of(services: Services, session: Session | None) -> bytes:
    """Return the principal of whoever writes in a room. Call it right after the checks, before anything is awaited."""
    if session is None:
        return principals.of_guest(services.replica.state, may_use_any_name=services.auth == "open")
    return principals.encode(principals.Kind.SESSION, session.id)


def key_owner(services: Services, session: Session | None, value: bytes = b"", hook: int = 0) -> bytes:
    """Return the `owner` of a client's idempotency key. `value`: of the record, which has a guest's name."""
    if services.replica.state.level < OWNERS_LEVEL:
        return b""
    if session is not None:
        return b"account %d\n" % session.account.id
    return b"hook %d\n" % hook if hook else b"guest %b\n" % (found[1] if (found := _USER.search(value)) else b"")


def propose(
    services: Services,
    principal: bytes,
    key: bytes | None,
    command: Command,
    decided: Callable[[Outcome], None],
    owner: bytes = b"",
) -> None:
    """Add a checked command to the next batch.

    `principal`: by whose right (`chat/principals.py`); empty for the cluster's own. `key`: the idempotency key as the
    client sent it. `owner`: from `key_owner`; empty for the cluster's own keys.
    """
    if key is None:
        services.link.propose(services.pack(*command, principal), decided)
    else:
        stored, other = forms_of(owner, key)
        meta = meta_of(stored, command.key, repeatable(command.value)) + principal
        services.link.propose(services.pack(*command, meta), decided, digest_of(other))


async def commit_keyed(services: Services, session: Session, command: Command, key: bytes | None) -> int:
    """`commit_account_change` with an idempotency key. A repeated request gets the first one's index or refusal."""
    if key is None:
        return await commit_account_change(services, session, command)
    values.check(command)
    await services.require_level(COMMANDS[command.kind].since_level)
    # The key's digest leaves the session out: a client may repeat the request with its token for another node.
    bound = bind_to_session(command, session.account.id, session.id)
    stored, other = forms_of(key_owner(services, session), key)
    record = services.pack(*bound, meta_of(stored, command.key, command.value))
    outcome = await outcome_of(lambda each, decided: services.link.propose(each, decided, digest_of(other)), record)
    if isinstance(outcome, Failure):
        raise failed_post(outcome, keyed=True)
    await services.wait_applied(outcome.id)
    if (refusal := services.replica.state.refusal(outcome.id)) is not None:
        raise refused_command(refusal)
    return outcome.id


def failed(services: Services, failure: Failure, *, keyed: bool = False) -> Problem:
    """Count a failed post and return its answer. `keyed`: it has an idempotency key, so a retry is always safe."""
    if failure is Failure.UNKNOWN:
        services.counters.posts_unknown += 1
    elif not failure.is_refusal:  # A refusal for lack of a right is no fault of the cluster.
        services.counters.posts_failed += 1
    return failed_post(failure, keyed=keyed)
