"""Checks that the members can use the team's bucket, and that this cluster may write to it.

Each problem is one finding for the cluster: a store mostly fails for all members, who notice it one after the other.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Literal, cast

from raftchat.chat.files.marker import ABSENT, Marker
from raftchat.ipc.bucket_requests import REMEDIES, Fault
from raftchat.server.core.files.bucket import bucket_path
from raftchat.server.jobs.health.facts import READ_LOG, Facts, Finding
from raftchat.server.jobs.health.members import Member

Stage = Literal["unused", "moving_in", "in_use", "unclaimed", "claimed_by_another", "moving_out", "moved_out"]

_NEW_CLAIM_MAX_MS = 15_000
"""After a claim, all members have read the new marker within this time, or two heartbeats."""


def stage_of(facts: Facts) -> Stage:
    bucket, epoch = facts.state.bucket, facts.status.epoch
    if not bucket:
        return "unused"
    if not facts.state.files.objects:
        return "moved_out" if all(has_moved_out(facts, each) for each in facts.status.members) else "moving_out"
    if not bucket.is_claimed_in(epoch):
        return "unclaimed"
    # A follower's marker may be a heartbeat old.
    leader = next((each for each in facts.status.members if each.id == facts.status.leader), None)
    if leader and (marker := _marker(leader)) and not bucket.owns(epoch, marker):
        if marker.team:
            return "claimed_by_another" if marker.team == bucket.use.team else "unclaimed"
        if _needs_marker(facts, leader, marker):
            return "unclaimed"
    has_work = facts.state.files.waiting_for_bucket[0] > lost_files(facts) or bucket.use.is_in_doubt
    return "moving_in" if has_work else "in_use"


def lost_files(facts: Facts) -> int:
    """Count the files that wait for the bucket but cannot be copied, because no member has them."""
    gone = max(each.files.gone_of_messages for each in facts.status.members)
    return min(gone, facts.state.files.waiting_for_bucket[0])


def own_url(facts: Facts) -> str:
    """Return the URL of the prefix that this cluster has claimed. Empty if another team or cluster may use it."""
    bucket, epoch = facts.state.bucket, facts.status.epoch
    markers = (marker for each in facts.status.members if (marker := _marker(each)) and marker.team)
    return bucket.use.url if bucket.is_claimed_in(epoch) and all(bucket.owns(epoch, each) for each in markers) else ""


def has_moved_out(facts: Facts, member: Member) -> bool:
    """Whether the member has all files again. One that counts as gone must have been looked for in the bucket."""
    use, marker = facts.state.bucket.use, _marker(member)
    has_looked = marker is not None and marker.team == use.team
    return member.files.complete_index >= use.left_index and (has_looked or not member.files.gone)


def _marker(member: Member) -> Marker | None:
    return member.bucket.marker if member.bucket else None


def _nodes(members: Sequence[Member]) -> str:
    *others, last = (str(each.id) for each in members)
    return f"nodes {', '.join(others)} and {last}" if others else f"node {last}"


def _failing(facts: Facts) -> Iterator[Finding]:
    by_fault: dict[str, list[Member]] = defaultdict(list)
    errors: dict[str, str] = {}
    for member in facts.status.members:
        if member.bucket and (fault := member.bucket.fault):
            by_fault[fault].append(member)
            errors.setdefault(fault, member.bucket.error.rstrip("."))
    if not by_fault:
        return
    detail = " ".join(f"The bucket fails for {_nodes(each)}: {errors[fault]}." for fault, each in by_fault.items())
    detail += " Posts and recent files work."
    if facts.state.files.objects:
        detail += " Older files may not open, and new ones may stay on the disks."
    # A newer member may report a fault that this version does not know.
    remedies = (REMEDIES.get(cast(Fault, fault), f"On that server, {READ_LOG}.") for fault in sorted(by_fault))
    yield Finding("bucket_failing", 0, detail, f"{' '.join(remedies)} The nodes try again by themselves.")


def _missing(facts: Facts) -> Iterator[Finding]:
    state, members = facts.state, facts.status.reporting
    urls = [each.bucket.url for each in members if each.bucket]
    lacking = [each for each in members if not each.bucket]
    is_wanted = bool(urls) and not state.bucket
    if lacking and (is_wanted or state.files.objects):
        detail = f"The option --files-bucket is missing on {_nodes(lacking)}."
        if state.files.objects:
            detail += " Files that are only in the bucket do not open there."
        if is_wanted:
            detail += " No file moves into the bucket until all nodes have it."
        elif any(each.id == facts.status.leader for each in lacking):
            detail += " No file moves into the bucket while the leader lacks it."
        remedy = (
            f"There, run `raft-chat service install --files-bucket {state.bucket.use.url or urls[0] or 'URL'} "
            "--files-bucket-keys FILE` and `raft-chat restart`."
        )
        if state.files.objects:
            remedy += " To do without the bucket, then run `raft-chat bucket move-out`."
        yield Finding("bucket_missing", 0, detail, remedy)
    elif is_wanted and len(set(map(bucket_path, urls))) > 1:
        named = "; ".join(f"node {each.id} has {each.bucket.url}" for each in members if each.bucket)
        detail = f"No file moves into the bucket until all nodes name the same prefix: {named}."
        yield Finding("bucket_missing", 0, detail, "Correct `--files-bucket` where it is wrong, and restart that node.")


def _on_another_teams_prefix(facts: Facts) -> list[Member]:
    team = facts.state.bucket.use.team
    return [each for each in facts.status.members if (marker := _marker(each)) and marker.is_foreign_to(team)]


def _foreign(facts: Facts) -> Iterator[Finding]:
    use = facts.state.bucket.use
    seen = [(each, marker) for each in facts.status.members if (marker := _marker(each)) and marker.team != use.team]
    if strangers := _on_another_teams_prefix(facts):
        detail = f"The prefix of --files-bucket on {_nodes(strangers)} belongs to another team, so it is not used."
        remedy = f"Correct `--files-bucket`. This team's files were last in {use.url}."
        if not use.team:
            remedy = (
                "If this server is to take over that team, keep the prefix, and `raft-chat restore` the team's backup. "
                "Otherwise give `--files-bucket` a prefix of its own. An imported team needs a new one too."
            )
        yield Finding("bucket_foreign", 0, detail, remedy)
    elif not use.team and (beside := [each for each in facts.status.members if _marker(each) not in (None, ABSENT)]):
        detail = f"The prefix of --files-bucket on {_nodes(beside)} has files of unknown origin, so it is not used."
        yield Finding("bucket_foreign", 0, detail, "Give `--files-bucket` an empty prefix.")
    elif unmarked := [each for each, marker in seen if _needs_marker(facts, each, marker)]:
        yield Finding(
            "bucket_foreign",
            0,
            f"The prefix of --files-bucket on {_nodes(unmarked)} lacks this team's marker, owner.json. The URL is "
            "wrong, or the bucket has lost objects. Older files may not open, and none leaves the disks there.",
            f"Correct `--files-bucket`: this team's files were last in {use.url}. If the URL is right, put back what "
            "you can from the store's own backup, and run `raft-chat bucket claim`. That copies again what the nodes "
            "still have.",
        )
    elif behind := _on_outdated_copy(facts):
        named = "; ".join(f"node {each.id} has {each.bucket.url}" for each in facts.status.members if each.bucket)
        yield Finding(
            "bucket_foreign",
            0,
            f"The nodes use different copies of the bucket: {named}. The copy on {_nodes(behind)} is not kept up to "
            "date, so newer files may not open there, and none leaves the disks there.",
            "Give all nodes the `--files-bucket` of the store that is to stay, and restart those that you change.",
        )


def _on_outdated_copy(facts: Facts) -> list[Member]:
    """Members may reach one store by different names, so only the marker shows that they use two."""
    markers = [marker for each in facts.status.members if (marker := _marker(each))]
    unrenewed = ((each, _marker(each)) for each in facts.status.members if each.bucket and each.bucket.is_unrenewed)
    return [each for each, own in unrenewed if own and any(other.is_later_than(own) for other in markers)]


def _needs_marker(facts: Facts, member: Member, found: Marker) -> bool:
    """Whether this member should have found the team's marker by now."""
    use = facts.state.bucket.use
    if not facts.state.files.objects:
        return bool(member.files.gone)  # After a move out, the prefix may be deleted.
    if facts.state.bucket.owns(facts.status.epoch, found):
        return False  # The leader is about to write it.
    age_ms = facts.now_ms - dict(use.starts_ms).get(use.spared, 0)
    return age_ms > min(_NEW_CLAIM_MAX_MS, 2 * facts.config.bucket_heartbeat_ms)


def _unclaimed(facts: Facts) -> Iterator[Finding]:
    if not facts.state.files.objects or _on_another_teams_prefix(facts):
        return
    if not facts.state.bucket.is_claimed_in(facts.status.epoch):
        why = "it was restored, recovered or copied"
    elif stage_of(facts) == "claimed_by_another":
        why = "another cluster has claimed it"
    else:
        return
    yield Finding(
        "bucket_unclaimed",
        0,
        f"This cluster only reads the bucket, because {why}. New files stay on the disks, and the bucket's owner "
        "deletes files that this cluster may still need.",
        "If this cluster replaces the other one, run `raft-chat bucket claim`. If both shall go on, run "
        "`raft-chat bucket move-out` here.",
    )


OF_MEMBER = ()
OF_CLUSTER = (_failing, _missing, _foreign, _unclaimed)
