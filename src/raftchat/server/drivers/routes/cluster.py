"""The cluster's members: `/raft` and the paths under it show their status, and let administrators change them.

Does not know Raft: it relays the reports and results of the Raft process (`node/`). The counters in a report are left
to `/metrics`.
"""

from __future__ import annotations

from codecs import BOM_UTF8
from contextlib import suppress
from typing import Annotated, Any, ClassVar

from msgspec import Meta
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.account_commands import LOOPBACK
from raftchat.chat.audit.record import Values
from raftchat.common.units import format_duration, parse_peer_url, rfc3339
from raftchat.config import Config
from raftchat.ipc.membership_requests import NODE_LIMIT, URL_SIZE_MAX_BYTES, Action, Change
from raftchat.ipc.outcome import Failure
from raftchat.server.core.access.administration import (
    Manager,
    administrator,
    cluster_manager,
    is_trying_out,
    require_administrator_if_any,
)
from raftchat.server.core.access.caller import Place
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.local_clients import is_loopback_origin
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.files.storing import require_complete, require_copied
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_body
from raftchat.server.core.http.json_body import json_of
from raftchat.server.core.http.problems import KINDS, Problem, failed_change
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.shape import Rule, Shape, parse
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.visibility import is_closed
from raftchat.server.drivers.routes.request import query_of
from raftchat.server.jobs.health.members import (
    FailedRead,
    MemberBackup,
    MemberBucket,
    MemberDamage,
    MemberDisk,
    MemberOffsite,
    MemberPing,
    MemberUpgrade,
    OtherHistory,
)


async def raft_status(services: Services, timeout_ms: int, code: str, *, view: bool = False) -> dict[str, Any]:
    """The Raft process's status report; for `view` see `RaftLink.status`. Raises Problem `code` if none arrives."""
    try:
        return await services.link.status(timeout_ms, view=view)
    except TimeoutError, ConnectionError:
        raise Problem(code, "The Raft process of this node does not answer.") from None


_NODE: Json = {"type": "integer", "minimum": 1, "maximum": NODE_LIMIT - 1}
_FILES: Json = {
    "type": "object",
    "description": "Uploaded files.",
    "properties": {
        "Count": {"type": "integer", "description": "Different files that messages show."},
        "Bytes": {"type": "integer", "description": "Their size."},
        "Missing": {"type": ["integer", "null"], "description": "Files that this node lacks; null: not known yet."},
        "Gone": {"type": "integer", "description": "Missing files that no member has."},
        "GoneOfMessages": {"type": "integer", "description": "How many of the `Gone` files belong to posted messages."},
        "CompleteIndex": {
            "type": "integer",
            "description": "The node has the files of all entries up to this one, except those that no member has.",
        },
        "Unused": {"type": "integer", "description": "Files here that wait for their post, or for deletion."},
        "CheckedIndex": {"type": "integer", "description": "The numbers hold as of this entry."},
        "FetchedBytes": {"type": "integer", "description": "Fetched from other members since the start."},
        "Error": {"type": "string", "description": "Only while files cannot be fetched or cleaned up: the reason."},
    },
}
_SHARED = {
    "type": "string",
    "description": "`flag=digest` for each further option that should be equal.",
}
_DISK, _DAMAGE, _BACKUP = api.ref(MemberDisk), api.ref(MemberDamage), api.ref(MemberBackup)
_BUCKET = api.ref(MemberBucket)
_PING = api.ref(MemberPing)
_UPGRADE = api.ref(MemberUpgrade)
_OTHER_HISTORY = api.ref(OtherHistory)
_OFFSITE = api.ref(MemberOffsite)
_FAILED_READ = api.ref(FailedRead)
_PEER_URL: Json = {
    "type": "string",
    "pattern": r"^https?://([A-Za-z0-9.-]+|\[[0-9A-Fa-f:.]+\]):[0-9]{1,5}/?$",
    "examples": ["http://10.0.0.4:42379"],
}
_MEMBER_ID = api.path("id", _NODE, "The member's number.")
_FORCE = api.query(
    "force",
    {"type": "boolean", "default": False},
    "Go ahead although the other voters lack files. Those that only this member has may be lost.",
)
_CHANGE_ERRORS = (401, 403, 404, 409, 503, 507)


def _view_description(config: Config) -> str:
    return (
        "Open until there is an administrator, then for administrators. The node asks the others, for at most"
        f" {format_duration(config.view_timeout_ms)}, for what only they know."
    )


async def cluster_status(services: Services, request: Request) -> dict[str, Any]:
    """With the other members' views, for a caller who may see them. Raises Problem."""
    require_administrator_if_any(services, caller_of(request.scope))
    is_public = not services.replica.state.accounts.admins
    # The Raft process answers at once or hangs, so a longer timeout would not help.
    status = await raft_status(services, services.config.status_timeout_ms, "raft_process_silent", view=True)
    for member in status["Members"] if is_public else ():
        if "Offsite" in member:
            member["Offsite"]["Output"] = ""  # What a command prints may hold secrets.
        if "Bucket" in member and caller_of(request.scope).place is Place.ELSEWHERE:
            member["Bucket"] |= {"URL": "", "Error": ""}  # Strangers need not learn where the files are.
    return status


class Transfer(Shape):
    to: Annotated[
        int, Meta(ge=0, le=NODE_LIMIT - 1), Rule("The number of the voter that is to lead. 0: the most up-to-date one.")
    ] = 0

    extra_schema: ClassVar[Json] = {"additionalProperties": False}


@api.Route(
    "GET /raft",
    "raft",
    "The members, and what this node knows of them",
    call=api.Call("status()"),
    answers=api.answer(api.ref("Status"), "OK", headers={}),
    errors=(401, 403, 503),
    description=_view_description,
)
async def _status(services: Services, request: Request) -> Response:
    status = await cluster_status(services, request)
    for internal in ("Counters", "Clock"):
        status.pop(internal, None)
    if turn := services.replica.state.restart_turns.current:
        since = rfc3339(turn.time_ms).decode()
        status["Turn"] = {"Node": turn.claim.node, "Since": since, "Version": turn.claim.version}
    return json_response(services, status | {"Closed": is_closed(services.replica.state, services.config)})


@api.Route(
    "GET /raft/{id}",
    "member",
    "One member",
    call=api.Call("node(node_id: id)", only="python"),
    answers=api.answer(api.ref("Member"), "OK", headers={}),
    errors=(401, 403, 404, 503),
    description=_view_description,
    parameters=[_MEMBER_ID],
)
async def _member(services: Services, request: Request) -> Response:
    node = _node(request)
    for member in (await cluster_status(services, request))["Members"]:
        if member["ID"] == node:
            return json_response(services, member)
    raise Problem("member_not_found", f"There is no member {node}.")


@api.Route(
    "POST /raft/{id}",
    "addMember",
    "Add a member",
    answers=api.COMMITTED,
    errors=(*_CHANGE_ERRORS, 400, 413, 415, 422),
    description=(
        f"{api.ADMINISTRATORS} Then start the node with `--join`. It is a learner until it has all files, and a"
        " round of catching up takes less than an election timeout; then it becomes a voter."
    ),
    parameters=[
        _MEMBER_ID,
        api.query("role", {"enum": ["voter", "learner"], "default": "voter"}, "`learner`: it stays a learner."),
    ],
    body={
        "required": True,
        "description": "The new member's peer URL, as it is, whatever the `Content-Type` says.",
        "content": {"text/plain": {"schema": _PEER_URL}},
    },
)
async def _add_member(services: Services, request: Request) -> Response:
    node = _node(request)
    await _members_manager(services, request)
    role = query_of(services, request).text("role", strict=True)
    if role not in (None, "learner", "voter"):
        raise Problem("invalid_query", "role must be learner or voter.")
    body = await read_body(request.scope, request.receive, services.config.body_size_max_bytes)
    body = body.removeprefix(BOM_UTF8)
    if not body.strip() or len(body) > URL_SIZE_MAX_BYTES or not body.isascii() or b"\0" in body:
        hint = "The body is the new member's peer URL, as {example}. Send it in UTF-8."
        raise Problem("url_invalid", hint, example="http://10.0.0.4:12379")
    try:
        url = parse_peer_url(body.decode("ascii"))
    except ValueError as error:
        raise Problem("url_invalid", f"{error}.") from None
    return await _change(services, request, Change(Action.ADD, node, url, role == "learner"))


async def _members_manager(services: Services, request: Request, *new_urls: str) -> Manager:
    """Require the right to add or remove a member. Raises Problem as `administrator` does.

    Before setup, a local guest has it if all members stay on loopback. A tunnel's visitor can run no node there.
    """
    caller = caller_of(request.scope)
    if is_trying_out(services, caller):
        status = await raft_status(services, services.config.status_timeout_ms, "raft_process_silent")
        urls = (*new_urls, *(member.get("URL", "") for member in status["Members"]))
        if all(is_loopback_origin(url.encode()) for url in urls):
            return Manager(caller.acting_as(LOOPBACK), None, None)
    return cluster_manager(services, caller)


@api.Route(
    "DELETE /raft/{id}",
    "removeMember",
    "Remove a member",
    call=api.Call("remove_node(node_id: id)", is_repeatable=False, is_slow=True),
    answers=api.COMMITTED,
    errors=(*_CHANGE_ERRORS, 400),
    description=(
        f"{api.ADMINISTRATORS} The node ends with exit code 0, and does not start again as that member. A leader"
        " hands over first."
    ),
    parameters=[_MEMBER_ID, _FORCE],
)
async def _remove_member(services: Services, request: Request) -> Response:
    node = _node(request)
    await _members_manager(services, request)
    await _require_spare(services, request, node)
    return await _change(services, request, Change(Action.REMOVE, node))


async def _require_spare(services: Services, request: Request, node: int) -> None:
    if not query_of(services, request).flag("force", strict=True):
        await require_copied(services, node)


@api.Route(
    "POST /raft/{id}/promote",
    "promoteMember",
    "A learner becomes a voter",
    call=api.Call("promote_node(node_id: id)", is_slow=True),
    answers=api.COMMITTED,
    errors=_CHANGE_ERRORS,
    description=api.ADMINISTRATORS,
    parameters=[_MEMBER_ID],
)
async def _promote(services: Services, request: Request) -> Response:
    node = _node(request)
    administrator(services, caller_of(request.scope))
    await require_complete(services, node)
    return await _change(services, request, Change(Action.PROMOTE, node))


@api.Route(
    "POST /raft/{id}/demote",
    "demoteMember",
    "A voter becomes a learner",
    call=api.Call("demote_node(node_id: id)", is_slow=True),
    answers=api.COMMITTED,
    errors=(*_CHANGE_ERRORS, 400),
    description=f"{api.ADMINISTRATORS} A leader hands over first.",
    parameters=[_MEMBER_ID, _FORCE],
)
async def _demote(services: Services, request: Request) -> Response:
    node = _node(request)
    administrator(services, caller_of(request.scope))
    await _require_spare(services, request, node)
    return await _change(services, request, Change(Action.DEMOTE, node))


@api.Route(
    "POST /raft/transfer",
    "transferLeadership",
    "Hand leadership over",
    call=api.Call("transfer_leadership(to=None)", is_slow=True),
    answers=api.COMMITTED,
    errors=(*_CHANGE_ERRORS, 400, 413, 415, 422),
    description=(
        f'{api.ADMINISTRATORS} `{{"To":2}}` names the voter. With `{{}}`, or without a body, it is the'
        " most up-to-date voter."
    ),
    body=api.json_body(Transfer) | {"required": False},
    exclusive=True,
)
async def _transfer_leadership(services: Services, request: Request) -> Response:
    administrator(services, caller_of(request.scope))
    body = await read_body(request.scope, request.receive, services.config.body_size_max_bytes)
    return await _change(services, request, Change(Action.TRANSFER, _transfer_to(body, services.config)))


async def _change(services: Services, request: Request, change: Change) -> Response:
    """Check the caller's right again, since it may have ended while the request waited, and make the change."""
    if change.action in (Action.ADD, Action.REMOVE):
        manager = await _members_manager(services, request, *filter(None, [change.url]))
    else:
        manager = cluster_manager(services, caller_of(request.scope))
    of = f"{change.node} {change.url}".strip() if change.node else ""
    what = f"{change.action} member" if change.node else str(change.action)
    values: Values = {}
    if change.action is Action.ADD:
        values = {"URL": change.url, "Role": "learner" if change.learner else "voter"}
    await manager.audit(services, what, of, values)
    await change_members(services, change)
    return no_content(services)


async def change_members(services: Services, change: Change) -> None:
    """Raises Problem."""
    config = services.config
    # A little longer than the Raft process waits for a leader and a decision, because its answer is more precise.
    timeout_ms = config.request_timeout_ms + config.leader_wait_max_ms + 3 * config.election_timeout_ms
    try:
        result = await services.link.change(change, timeout_ms)
    except TimeoutError:
        raise failed_change(Failure.UNKNOWN) from None
    except ConnectionError:
        raise failed_change(Failure.NO_LEADER) from None
    if result.code in KINDS:
        raise Problem(result.code, result.detail)
    if result.code:
        raise Problem("change_refused", result.detail)  # An unknown code, from a leader of a newer version.


def _node(request: Request) -> int:
    node = whole_number(request.path_params["id"])
    if node is None or not 0 < node < NODE_LIMIT:
        raise Problem("not_found", "Members are named by their number, from 1: /raft/1.")
    return node


def _transfer_to(body: bytes, config: Config) -> int:
    """The member that the body names; 0 lets the leader choose."""
    if not body.strip():
        return 0
    value = json_of(body)
    # A misspelt To must not hand leadership to another member.
    if type(value) is dict and value.keys() <= {"To"}:
        with suppress(Problem):
            return parse(Transfer, value, config).to
    raise Problem(
        "transfer_invalid",
        'The body is {"To":2} with a member\'s number. Send no body to choose the most up-to-date voter.',
    )


@api.schemas
def _schemas(config: Config) -> Json:
    return {"Member": _member_shape(), "Status": _status_shape()}


def _member_shape() -> Json:
    number, yes_no = {"type": "integer"}, {"type": "boolean"}
    text = {"type": "string"}
    sent = {"SentBytes": number, "TotalBytes": number}
    return {
        "type": "object",
        "required": ["ID", "Role"],
        "properties": {
            "ID": number | {"minimum": 1},
            "URL": {"type": "string"},
            "Role": {"enum": ["voter", "learner"]},
            "Promoting": yes_no | {"description": "A learner that becomes a voter by itself."},
            "Leader": yes_no,
            "Connected": yes_no | {"description": "Whether it is connected to the node that answers."},
            "FeatureLevel": {
                "type": ["integer", "null"],
                "description": "The highest feature level that its version supports; null: unknown.",
            },
            "State": text | {"description": "How the leader replicates to it, such as `probe` or `replicate`."},
            "InflightBytes": number | {"description": "Sent to it and not acknowledged yet; known to the leader."},
            "MatchIndex": number | {"description": "Last entry on the member's disk; known to the leader."},
            "Lag": number | {"description": "Entries behind the leader; known to the leader."},
            "LastContactMs": {
                "type": ["integer", "null"],
                "description": "Time since the leader heard from it; null: never.",
            },
            "CaughtUp": yes_no | {"description": "Whether a learner has caught up; known to the leader."},
            "Rounds": number | {"description": "Finished rounds of replication to a learner."},
            "Recovering": yes_no | {"description": "It is not complete: it lacks its log or its files."},
            **_self_reported_properties(),
            "DiskFull": yes_no | {"description": "It has no space for posts; known to the leader."},
            "Waiting": {"type": "string", "description": "Why it cannot vote yet, or what it still has to fetch."},
            "Contradicts": {
                "type": "string",
                "description": "A claim of the member that contradicts this node's state.",
            },
            "RejectsLeader": text | {"description": "A claim of the leader that contradicts the member's own state."},
            "DiffersIn": {"enum": ["cluster", "key"], "description": "Why the node at its URL refuses this one."},
            "CalledBy": text | {"description": "A node of another cluster that takes this single node for its member."},
            "OtherHistories": {
                "type": "array",
                "items": _OTHER_HISTORY,
                "description": "The nodes that it has met, and whose history has parted from its own by a takeover.",
            },
            "RemovalHeldBack": api.ref("RemovalHeldBack"),
            "Snapshot": {
                "type": "object",
                "description": "Only while the leader sends it a snapshot: how much has arrived.",
                "properties": sent,
            },
        },
    }


def _self_reported_properties() -> Json:
    """Return the properties of a member that only the member itself knows."""
    number = {"type": "integer"}
    digest = {"type": "string", "description": "A hash of its options for single sign-on; empty: it has none."}
    text = {"type": "string"}
    domain = text | {"description": "Its `--domain` and `--acme-directory`; empty: it has no domain."}
    return {
        "Files": _FILES | {"description": "The member's uploaded files. Missing if it did not answer."},
        "Options": {
            "type": "object",
            "description": "The member's `--auth` and `--cluster`. Missing if it did not answer.",
            "properties": {"Auth": text, "Cluster": text, "SignOn": digest, "Domain": domain, "Shared": _SHARED},
        },
        "Version": {"type": "string", "description": "This and the next six are missing if `Options` is."},
        "TimeMs": number | {"description": "Its clock, in milliseconds since 1970."},
        "Disk": _DISK,
        "Damage": _DAMAGE,
        "FailedRead": _FAILED_READ,
        "Stuck": text | {"description": "Why its maintenance makes no progress. Empty: it does."},
        "Backup": _BACKUP,
        "Certificates": {
            "type": "object",
            "description": "When `tls-cert`, `peer-cert` and `peer-ca` expire, in milliseconds since 1970.",
            "additionalProperties": number,
        },
        "StalledThread": text | {"description": "A background thread of the member that hangs. Empty: none."},
        "Crashes": {
            "type": "object",
            "description": "How often the member's processes have crashed within an hour. Missing: never.",
            "properties": {"Count": number, "Last": text},
        },
        "FlushingMs": number | {"description": "How long the running flush of its log has taken; 0: none runs."},
        "Ping": _PING,
        "Bucket": _BUCKET,
        "MissedOptions": {
            "type": "array",
            "items": text,
            "description": "The options that it had before a restore, and lacks now. Missing: there are none.",
        },
        "DnsCommand": {
            "type": "object",
            "description": "Missing: it has no `--acme-dns-command`.",
            "properties": {"Fault": text | {"description": "Why it cannot run that program. Empty: it can."}},
        },
        "ReplacedCode": text | {"description": "The parts of Python and OpenSSL that it runs in an old version."},
        "ClockUnsynchronized": {"type": "boolean", "description": "No time service has kept its clock for an hour."},
        "RoundTripsMs": {
            "type": "object",
            "description": "By member: the shortest round trip of the last hour. Missing for the first ten minutes.",
            "additionalProperties": number,
        },
        "OldUpgradeBackups": text | {"description": "The folders of its backups from before upgrades, after 30 days."},
        "Upgrade": _UPGRADE,
        "Offsite": _OFFSITE,
        "InternalError": {
            "type": "object",
            "description": "The last one that a worker of it has survived. Missing: none since the node's start.",
            "properties": {"Summary": text, "AgoMs": number},
        },
    }


def _status_shape() -> Json:
    number, maybe = {"type": "integer"}, {"type": ["integer", "null"]}
    recovery = {"Reason": {"type": "string"}, "Waiting": {"type": "string"}}
    catch_up = {"From": number, "ReceivedBytes": number, "TotalBytes": number | {"description": "0: not known yet."}}
    store = {
        "SnapshotIndex": number | {"description": "0: there is no snapshot yet."},
        "AppliedIndex": number,
        "Lag": number | {"description": "Committed entries that are not applied."},
        "SearchLag": number | {"description": "Committed entries without a term index. Searches scan them."},
        "LiveBytes": number | {"description": "The size of all messages."},
        "TableBytes": number | {"description": "The size of the files that hold edits, reactions and the like."},
        "VacuumBacklog": number | {"description": "Rooms and accounts whose removed rows are still in the table."},
        "DamagedFiles": number | {"description": "Files of the log, snapshots and table that are not repaired yet."},
        "RetiredBytes": number | {"description": "Files that are kept only for `--delete-grace`."},
    }
    return {
        "type": "object",
        "required": ["ID", "Role", "Term", "Leader", "CommitIndex", "Members"],
        "properties": {
            "ID": number,
            "Role": {"enum": ["follower", "precandidate", "candidate", "leader", "learner"]},
            "Term": number,
            "Leader": number | {"description": "0: none known."},
            "CommitIndex": number,
            "FirstIndex": number | {"description": "First entry of this node's log."},
            "LastIndex": number | {"description": "Last entry of this node's log."},
            "DurableIndex": number | {"description": "Last entry that is synced to this node's disk."},
            "MembersAt": number | {"description": "The entry that last changed the members; 0: none has."},
            "Epoch": number | {"description": "The cluster's generation, which `restore` and `recover` raise."},
            "FeatureLevel": number | {"description": "The feature level that the cluster has reached."},
            "LeaderContactMs": (
                maybe | {"description": "Time since this node heard from its leader; null: it leads, or knows none."}
            ),
            "ProgressFrom": (
                maybe | {"description": "The leader that reported the members' progress; null: none answered."}
            ),
            "DiskFull": {"type": "boolean", "description": "This node has no space for posts."},
            "Members": {"type": "array", "items": api.ref("Member")},
            "Closed": {"type": "boolean", "description": "The team is closed, which overrides each `--auth`."},
            "Turn": {
                "type": "object",
                "description": "Only while a node has the turn to restart. `Version` is empty unless it is upgraded.",
                "properties": {"Node": number, "Since": {"type": "string"}, "Version": {"type": "string"}},
            },
            "ClusterID": {"type": "string"},
            "Incarnation": {"type": "string", "description": "Random; changes when this node may have lost data."},
            "Recovery": {
                "type": ["object", "null"],
                "description": "Why this node is not complete. If it lacks only files, a voter votes already.",
                "properties": recovery,
            },
            "Log": {"type": "object", "properties": {"Segments": number, "Bytes": number}},
            "Files": _FILES,
            "CatchUp": {
                "type": ["object", "null"],
                "description": "The snapshot that this node is receiving to catch up.",
                "properties": catch_up,
            },
            "Store": {
                "type": "object",
                "description": "The progress of snapshots and compaction.",
                "properties": store,
            },
        },
    }
