"""Makes a server with a valid join token a member. Each step can be repeated (`chat/cluster/join_tokens.py`)."""

from __future__ import annotations

import asyncio
import logging
from urllib.parse import urlsplit

import msgspec

from raftchat.chat.cluster.join_tokens import Admit, ClaimToken, Token
from raftchat.common.units import parse_peer_url
from raftchat.ipc.join_requests import JoinAnswer, JoinRequest
from raftchat.ipc.membership_requests import IN_PROGRESS, Action, Change
from raftchat.net import dial_back, dns_steps
from raftchat.net.join_token import digest_of
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.files.storing import require_copied
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.cluster import change_members
from raftchat.server.drivers.routes.join_tokens import current_members, free_id, require_down, voters_down
from raftchat.server.jobs.health.members import Member

log = logging.getLogger(__name__)

_RACES = ("member_exists", "member_not_found", "url_in_use", IN_PROGRESS)
"""Another change came first."""


class Admissions(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._tasks: set[asyncio.Task[None]] = set()

    def answer(self, context: int, request: bytes) -> None:
        """`request`: JSON, as in `ipc/join_requests.py`."""
        task = asyncio.create_task(self._answer(context, msgspec.json.decode(request, type=JoinRequest)))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _answer(self, context: int, request: JoinRequest) -> None:
        try:
            answer = await _admit(self._services, request)
        except Problem as problem:
            answer = JoinAnswer(problem.detail, is_temporary=problem.code in _RACES or problem.status >= 500)
            # A stranger could fill the log with guesses.
            if not answer.is_temporary and problem.code != "join_token_unknown":
                log.warning("A server cannot join: %s", problem.detail, extra={"from": request.address})
        except Exception as error:
            self._services.faults.note("admitting a new server", error)
            answer = JoinAnswer("That node has failed: see its log.", is_temporary=True)
        self._services.link.answer_join(context, msgspec.json.encode(answer))


async def _admit(services: Services, request: JoinRequest) -> JoinAnswer:
    await services.wait_current()
    state, digest, claim = services.replica.state, digest_of(request.secret), digest_of(request.claim)
    if refusal := state.join_tokens.refusal(state, digest, claim, services.replica.log_time_ms):
        raise Problem(refusal)
    if not (token := state.join_tokens.tokens[digest]).node:
        # Whatever can refuse this server comes before the claim, so that the token still works for another.
        url = await _reachable_url(request, await current_members(services))
        members = await current_members(services)
        node = _id_for(url, token, members)
        former = members[node] if node in members and members[node].url != url else None
        if former is not None:
            await _require_lost(services, former)
        await commit_account_change(services, None, ClaimToken(digest, claim).command())
        if former is not None:
            await change_members(services, Change(Action.REMOVE, node))
        if former is not None or node not in members:
            never_votes = former is not None and former.role == "learner" and not former.promoting
            await change_members(services, Change(Action.ADD, node, url, never_votes))
        await commit_account_change(services, None, Admit(digest, node, url, request.address).command())
    token, members = state.join_tokens.tokens[digest], await current_members(services)
    urls = {node: member.url for node, member in members.items()}
    if urls.get(token.node) != token.url:
        raise Problem("join_token_used", "The member that this token admitted was removed. Make a new token.")
    notes = [
        f"Node {node} is down, and still counts as a voter, so fewer of the others may fail. If it is lost, let this "
        f"server replace it: run `raft-chat member remove {node}`."
        for node in voters_down(services, members)
        if node != token.node
    ]
    others, host = {node: url for node, url in urls.items() if node != token.node}, str(urlsplit(token.url).hostname)
    uses_dns = bool(services.config.domain) and state.domain.uses_dns
    if steps := await asyncio.to_thread(dns_steps.for_joining, services.config.domain, token.node, others, host):
        notes.append("\n".join(dns_steps.as_list(dns_steps.for_intranet(steps) if uses_dns else steps)))
    if uses_dns:
        notes.append(
            "This cluster gets its certificates by DNS-01, and a join copies neither the program nor its token. Unless "
            "you have done so, give this server its own --acme-dns-command and --acme-dns-env-file."
        )
    if services.config.files_bucket:
        notes.append(
            "This cluster keeps files in a bucket, and a join does not copy the keys. Unless you have done so, give "
            "this server its own --files-bucket-keys. Until then, older files do not open here."
        )
    return JoinAnswer(node=token.node, members=urls, notes=notes)


async def _reachable_url(request: JoinRequest, members: dict[int, Member]) -> str:
    """The URL at which this node reaches the newcomer. Behind NAT, that has the address from which it was seen."""
    try:
        urls = [parse_peer_url(request.url)]
    except ValueError as error:
        raise Problem("url_invalid", f"{error}.") from None
    port = urlsplit(urls[0]).port
    if request.is_url_guessed and request.address and ":" not in request.address:
        is_known = any(member.url == urls[0] for member in members.values())
        urls.insert(1 if is_known else 0, f"http://{request.address}:{port}")
    failures = []
    for url in dict.fromkeys(urls):
        if not (reason := await dial_back.why_unreachable(url, request.claim)):
            return url
        failures.append(f"{url} ({reason})")
    raise Problem(
        "join_unreachable",
        f"It cannot be reached at {' or '.join(failures)}. Open or forward port {port} to it for the other nodes, or "
        "give the URL that they reach as --peer-url. Then repeat the command: the token still works.",
    )


def _id_for(url: str, token: Token, members: dict[int, Member]) -> int:
    """The id of the newcomer at `url`. Raises Problem if it cannot replace the member that its token names."""
    # A member at this URL has lost its directory, or is this newcomer after an interrupted attempt.
    at_url = next((node for node, member in members.items() if member.url == url), 0)
    if not (node := token.replaces):
        return at_url or free_id(members)
    if at_url not in (0, node):
        raise Problem("member_not_replaceable", f"Its token replaces node {node}, but {url} is node {at_url}.")
    if node in members and members[node].url not in (url, token.url):
        raise Problem("member_not_replaceable", f"The server at {members[node].url} has already replaced node {node}.")
    return node


async def _require_lost(services: Services, member: Member) -> None:
    """Raise Problem unless the member is down for the leader too, and no file would be lost with it."""
    require_down(services, member)
    if not member.is_silent(services.config.election_timeout_ms):
        raise Problem(IN_PROGRESS, f"Node {member.id} may be up: the leader has just heard from it.")
    try:
        await require_copied(services, member.id)
    except Problem as problem:
        step = f"Replacing node {member.id} begins with `raft-chat member remove {member.id}`, which is refused."
        raise Problem(problem.code, f"{step} {problem.detail}") from None
