"""The team's bucket for files: its status, the claim by which a cluster becomes its writer, and the move out of it."""

from __future__ import annotations

from typing import Annotated

import msgspec
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.files.bucket import BucketAct, MoveOut
from raftchat.chat.files.marker import ABSENT, OUTDATED_HEARTBEATS, Inquiry, Marker
from raftchat.common.units import format_duration, format_size
from raftchat.server.core.access.administration import Manager, cluster_manager, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.files.bucket import ask_bucket, claim_of
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_object
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.shape import Rule, Shape, parse
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.cluster import raft_status
from raftchat.server.drivers.routes.request import query_of
from raftchat.server.jobs.health.checks.bucket import Stage, has_moved_out, lost_files, own_url, stage_of
from raftchat.server.jobs.health.members import ClusterStatus, MemberBucket
from raftchat.server.jobs.health.report import HealthProblem, assess, health_of

declare("bucket_not_set", Kind(409, False, "This node has no `--files-bucket`."))
declare("bucket_unused", Kind(409, False, "This team has never used a bucket."))
declare("bucket_foreign", Kind(409, False, "The prefix of `--files-bucket` is not marked as this team's."))
declare("bucket_owner_alive", Kind(409, False, "Another cluster has lately written to the bucket."))
declare(
    "bucket_owner_asked", Kind(409, True, "The bucket's owner was asked whether it still runs, and may yet answer.")
)
declare("bucket_too_large", Kind(409, False, "A member's disk has no room for the bucket's files."))

_CHANGE_ERRORS = (400, 401, 403, 408, 409, 413, 415, 422, 503, 507)
_STAGE = Rule(
    "`moving_in`: files wait to be copied. `unclaimed`: the cluster only reads, because it was restored, recovered or"
    " copied, or the prefix lacks this team's marker. `claimed_by_another`: it only reads, because another cluster of"
    " this team writes. `moved_out`: all members have all files again. Files that no node has (problem `files_gone`) do"
    " not keep a move in or out from ending."
)


class BucketMember(Shape):
    id: int
    answers: bool
    bucket: Annotated[MemberBucket | None, Rule("null: it lacks `--files-bucket`, or does not answer.")]
    missing_files: Annotated[int | None, Rule("Files that it should have on its disk, and lacks; null: not known.")]
    has_moved_out: Annotated[bool, Rule("After a move out: it needs the bucket no more.")]


class BucketStatus(Shape):
    url: Annotated[str, Rule("The `--files-bucket` of this node, or else the one that was last used.")]
    own_url: Annotated[str, Rule("The prefix that this cluster has claimed. Empty: none, or others may use it.")]
    team: Annotated[str, Rule("This team's ID in the bucket's marker, `owner.json`. Empty before the first claim.")]
    state: Annotated[Stage, _STAGE]
    files: Annotated[int, Rule("Files of messages that are verified in the bucket.")]
    bytes: int
    waiting_files: Annotated[int, Rule("Files of messages that are yet to be copied into it, including lost ones.")]
    waiting_bytes: int
    lost_files: Annotated[int, Rule("How many of `WaitingFiles` no member has, so that they cannot be copied.")]
    keep_ms: Annotated[int, Rule("How long a deleted file stays in it: the longest `--files-keep` of the members.")]
    node: Annotated[int, Rule("The member that answers.")]
    members: list[BucketMember]
    problems: Annotated[list[HealthProblem], Rule("Those of `GET /team/health` that concern the bucket or its files.")]


class BucketChange(Shape):
    force: bool = False


@api.Route(
    "GET /team/bucket",
    "getBucket",
    "The state of the team's bucket for files",
    answers=api.answer(BucketStatus),
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
async def _get(services: Services, request: Request) -> Response:
    caller, query = caller_of(request.scope), query_of(services, request)
    await settled_administrator(services, caller, query)
    report = await raft_status(services, services.config.status_timeout_ms, "raft_process_silent", view=True)
    # The leader may have reported a marker whose claim this node had not applied yet.
    await settled_administrator(services, caller, query)
    assessment = assess(services, report)
    facts, state = assessment.facts, services.replica.state
    has_left = bool(state.bucket) and not state.files.objects
    members = [
        BucketMember(
            each.id, bool(each.version), each.bucket, each.files.missing, has_left and has_moved_out(facts, each)
        )
        for each in facts.status.members
    ]
    keeps_ms = [each.bucket.keep_ms if each.bucket else state.bucket.use.keep_ms for each in members]
    stage = stage_of(facts)
    codes: tuple[str, ...] = ("bucket_", "files_gone") if state.bucket else ("bucket_",)
    if stage == "moving_out":
        codes += ("uploads_failing",)  # A full disk, for one, keeps a member from fetching its files.
    status = BucketStatus(
        services.config.files_bucket or state.bucket.use.url,
        own_url(facts),
        state.bucket.use.team,
        stage,
        state.files.objects.count,
        state.files.objects.size_bytes,
        *state.files.waiting_for_bucket,
        lost_files(facts),
        max(keeps_ms, default=0),
        facts.status.id,
        members,
        [each for each in health_of(services, assessment).problems if each.code.startswith(codes)],
    )
    return json_response(services, status)


@api.Route(
    "POST /team/bucket/claim",
    "claimBucket",
    "Make this cluster the one that writes to the bucket",
    call=api.Call(is_repeatable=True),
    answers=api.COMMITTED,
    errors=_CHANGE_ERRORS,
    description=f"{api.ADMINISTRATORS} For a restored, recovered or copied cluster, after a move out, and after the"
    " bucket has lost its marker. The former owner then only reads. That one first gets three minutes to answer that"
    " it still runs: repeat the request while it gets `bucket_owner_asked`. `Force`: at once, also while it runs.",
    body=api.json_body(BucketChange) | {"required": False},
)
async def _claim(services: Services, request: Request) -> Response:
    manager, is_forced = await _read_change(services, request)
    was_used = bool(services.replica.state.bucket)
    found = await _marker(services)
    await services.wait_current()
    state, epoch = services.replica.state, services.replica.epoch
    owns = state.bucket.owns(epoch, found)
    # The leader claims an empty prefix for a new team by itself.
    if (owns and state.files.objects) or (found == ABSENT and not was_used):
        return no_content(services)
    if found.is_foreign_to(state.bucket.use.team) or not state.bucket:
        whose = "belongs to another team" if found.team else "has files of unknown origin"
        alternative = "" if state.bucket else ", or give it an empty prefix"
        raise Problem("bucket_foreign", f"The prefix {whose}. Correct --files-bucket{alternative}.")
    if found.team and not owns and not is_forced:
        await _require_silent_owner(services, found)
    await _commit(services, manager, "claim bucket", claim_of(services, found), is_forced=is_forced)
    return no_content(services)


@api.Route(
    "POST /team/bucket/move-out",
    "moveOutOfBucket",
    "Let all nodes keep all files again",
    call=api.Call(is_repeatable=True),
    answers=api.COMMITTED,
    errors=_CHANGE_ERRORS,
    description=f"{api.ADMINISTRATORS} The nodes fetch the files in the background. A cluster that only reads the"
    " bucket may do so too. `Force`: also if a disk is too small, or the bucket cannot be read now.",
    body=api.json_body(BucketChange) | {"required": False},
)
async def _move_out(services: Services, request: Request) -> Response:
    manager, is_forced = await _read_change(services, request)
    if not services.replica.state.bucket:
        raise Problem("bucket_unused")
    if not services.replica.state.files.objects:
        return no_content(services)
    if not is_forced:
        if (await _marker(services)).team != services.replica.state.bucket.use.team:
            raise Problem("bucket_foreign", "The prefix lacks this team's marker. Correct --files-bucket.")
        await _require_room(services)
    await _commit(services, manager, "move out of bucket", MoveOut(), is_forced=is_forced)
    return no_content(services)


async def _read_change(services: Services, request: Request) -> tuple[Manager, bool]:
    """Return who asks, and whether they force it."""
    manager = cluster_manager(services, caller_of(request.scope))
    change = parse(BucketChange, await read_object(request, services.config, is_optional=True), services.config)
    await services.wait_current()
    return manager, change.force


async def _marker(services: Services) -> Marker:
    if not services.config.files_bucket:
        raise Problem(
            "bucket_not_set", "This node has no --files-bucket. Give all nodes that option, and restart them."
        )
    marker: Marker = await ask_bucket(services, "marker", Marker)
    return marker


async def _require_silent_owner(services: Services, found: Marker) -> None:
    """An idle owner writes nothing, so an old marker does not show that it is gone. It must also ignore an inquiry."""
    alive_ms, now_ms = OUTDATED_HEARTBEATS * services.config.bucket_heartbeat_ms, services.time_ms()
    inquiry: Inquiry | None = await ask_bucket(services, "inquiry", Inquiry | None)
    # The owner's clock may be wrong, so an answer counts whatever time it names.
    has_answered = inquiry and inquiry.renewal != found.renewal and abs(now_ms - inquiry.time_ms) < alive_ms
    if has_answered or abs(now_ms - found.time_ms) < alive_ms:
        raise Problem(
            "bucket_owner_alive",
            f"Another cluster has written to the bucket within the last {format_duration(alive_ms)}, so it may still "
            "run. Stop it, and wait that long.",
        )
    if inquiry is None or inquiry.renewal != found.renewal or inquiry.time_ms > now_ms + alive_ms:
        inquiry = Inquiry(found.renewal, now_ms)
        await ask_bucket(services, "inquire", None, Inquiry=msgspec.to_builtins(inquiry))
    if now_ms - inquiry.time_ms < alive_ms:
        raise Problem(
            "bucket_owner_asked",
            f"The cluster that owns the bucket has {format_duration(alive_ms)} to answer that it still runs.",
        )


async def _require_room(services: Services) -> None:
    report = await raft_status(services, services.config.status_timeout_ms, "raft_process_silent", view=True)
    for member in msgspec.convert(report, ClusterStatus).members:
        needed_bytes = services.replica.state.files.objects.size_bytes - (
            member.bucket.cache_bytes if member.bucket else 0
        )
        if (disk := member.disk) and disk.size_bytes and needed_bytes > max(0, disk.free_bytes - disk.reserve_bytes):
            raise Problem(
                "bucket_too_large",
                f"Node {member.id} needs {format_size(needed_bytes + disk.reserve_bytes)} free for the files, and has "
                f"{format_size(disk.free_bytes)}. Enlarge its disk.",
            )


async def _commit(services: Services, manager: Manager, what: str, act: BucketAct, *, is_forced: bool) -> None:
    url = services.config.files_bucket or services.replica.state.bucket.use.url
    await manager.audit(services, what, url[:200], {"URL": url, "Force": is_forced})
    # The principal stands for the session, which these commands have no member for.
    await commit_account_change(services, None, act.command(), principal=manager.principal())
