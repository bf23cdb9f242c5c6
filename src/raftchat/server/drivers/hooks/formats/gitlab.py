"""GitLab's webhook events.

https://docs.gitlab.com/user/project/integrations/webhook_events/
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from raftchat.server.drivers.hooks.formats.cards import (
    BLUE,
    GREEN,
    NO_DOT,
    PURPLE,
    RED,
    Event,
    Rendered,
    Subject,
    at,
    event_name,
    names,
)
from raftchat.server.drivers.hooks.formats.pushes import is_zero_hash, push_card
from raftchat.slack_text.mrkdwn import Part, parts_of, string_of

_WHERE = {"Project": "{project.path_with_namespace}", "By": "{user.username|user_username|user_name}"}
_URL = "object_attributes.url"
_MERGE = Subject(
    "!{object_attributes.iid} {object_attributes.title}",
    _URL,
    _WHERE | {"Branch": "{object_attributes.source_branch} → {object_attributes.target_branch}"},
)
_ISSUE = Subject("#{object_attributes.iid} {object_attributes.title}", _URL, _WHERE)
_NEW_MERGE = _MERGE._replace(excerpt="object_attributes.description")
_NEW_ISSUE = _ISSUE._replace(excerpt="object_attributes.description")
_NOTE = Subject(
    "!{merge_request.iid} #{issue.iid} {merge_request.title|issue.title|snippet.title|commit.title|commit.id}",
    _URL,
    _WHERE,
    "object_attributes.note",
)
_PIPELINE = Subject("{object_attributes.ref}", _URL, _WHERE | {"Commit": "{commit.title}"})
_DEPLOYMENT = Subject("{environment}", "deployable_url|commit_url", _WHERE | {"Commit": "{commit_title}"})

EVENTS = {
    "merge_request.open": Event(GREEN, "Merge request opened", _NEW_MERGE),
    "merge_request.draft": Event(NO_DOT, "Draft merge request opened", _NEW_MERGE),
    "merge_request.reopen": Event(GREEN, "Merge request reopened", _MERGE),
    "merge_request.ready": Event(GREEN, "Ready for review", _MERGE),
    "merge_request.review_requested": Event(BLUE, "Review requested", _MERGE),
    "merge_request.approval": Event(GREEN, "Approval added", _MERGE),
    "merge_request.approved": Event(GREEN, "Approved", _MERGE),
    "merge_request.unapproval": Event(NO_DOT, "Approval removed", _MERGE),
    "merge_request.unapproved": Event(NO_DOT, "No longer approved", _MERGE),
    "merge_request.merge": Event(PURPLE, "Merge request merged", _MERGE),
    "merge_request.close": Event(NO_DOT, "Merge request closed", _MERGE),
    "issue.open": Event(GREEN, "Issue opened", _NEW_ISSUE),
    "issue.reopen": Event(GREEN, "Issue reopened", _ISSUE),
    "issue.close": Event(PURPLE, "Issue closed", _ISSUE),
    "work_item.open": Event(GREEN, "Work item opened", _NEW_ISSUE),
    "work_item.reopen": Event(GREEN, "Work item reopened", _ISSUE),
    "work_item.close": Event(PURPLE, "Work item closed", _ISSUE),
    "note.create": Event(NO_DOT, "Comment", _NOTE),
    "note": Event(NO_DOT, "Comment", _NOTE),  # It has no action before GitLab 16.11.
    "release.create": Event(BLUE, "Release published", Subject("{name|tag}", "url", _WHERE, "description")),
    "pipeline.success": Event(GREEN, "Pipeline passed", _PIPELINE),
    "pipeline.failed": Event(RED, "Pipeline failed", _PIPELINE),
    "pipeline.canceled": Event(NO_DOT, "Pipeline cancelled", _PIPELINE),
    "deployment.success": Event(GREEN, "Deployed", _DEPLOYMENT),
    "deployment.failed": Event(RED, "Deployment failed", _DEPLOYMENT),
    "deployment.canceled": Event(NO_DOT, "Deployment cancelled", _DEPLOYMENT),
    "deployment.rejected": Event(NO_DOT, "Deployment rejected", _DEPLOYMENT),
}
"""By `object_kind`, and the action or status. Pushes are shown too."""
_PUSHES = ("push", "tag_push")
_ACTION = "object_attributes.action|object_attributes.status|action|status"


def matches(headers: Mapping[str, str], payload: Part) -> bool:
    return "x-gitlab-event" in headers


def is_certain(headers: Mapping[str, str], payload: Part) -> bool:
    """Return whether GitLab reports a push. That may have a `message`, which is all that Slack's format would show."""
    return matches(headers, payload) and payload.get("object_kind") in _PUSHES and "ref" in payload


def render(headers: Mapping[str, str], payload: Part) -> Rendered:
    name = _name(payload)
    if name in _PUSHES:
        return Rendered(push_card(payload, _changes_url(payload), _WHERE), name)
    if (event := EVENTS.get(name)) is None:
        return Rendered("", name)
    if (subject := _restricted(payload, event.subject)) is not None:
        return Rendered(event._replace(subject=subject).card(payload, ["(confidential: the text is not shown)"]), name)
    failed = [job for job in parts_of(payload.get("builds")) if job.get("status") == "failed"]
    fields: dict[str, list[Any]] = {
        "Reviewer": _new_reviewers(payload),
        "Failed jobs": [job.get("name") for job in failed if not job.get("allow_failure")],
        "Allowed failures": [job.get("name") for job in failed if job.get("allow_failure")],
    }
    return Rendered(event.card(payload, fields=((label, names(each)) for label, each in fields.items())), name)


def _name(payload: Part) -> str:
    name = event_name(at(payload, "object_kind|event_name"), at(payload, _ACTION))
    if name == "merge_request.open" and at(payload, "object_attributes.draft") is True:
        return "merge_request.draft"
    if name == "merge_request.update" and at(payload, "changes.draft") == {"previous": True, "current": False}:
        return "merge_request.ready"
    return "merge_request.review_requested" if name == "merge_request.update" and _new_reviewers(payload) else name


def _new_reviewers(payload: Part) -> list[str]:
    """Return those who are asked for a review by this event, also for a second one."""
    before, now = (parts_of(at(payload, f"changes.reviewers.{when}")) for when in ("previous", "current"))
    if at(payload, "object_attributes.action") == "open":
        before, now = [], parts_of(payload.get("reviewers"))
    asked = {string_of(each.get("username")) for each in before}
    reviewers = ((string_of(each.get("username")), each.get("re_requested")) for each in now)
    return [name for name, is_asked_again in reviewers if is_asked_again or name not in asked]


def _restricted(payload: Part, subject: Subject) -> Subject | None:
    """Return the subject without what only some of the project's people may read, or None if all may read it.

    The room may have other readers than the project.
    """
    kind, is_note = payload.get("event_type"), payload.get("object_kind") == "note"
    if kind == "confidential_issue" or (at(payload, "object_attributes.confidential") is True and not is_note):
        return subject._replace(title="#{object_attributes.iid}", excerpt="")
    if at(payload, "issue.confidential") is True:
        return subject._replace(title="#{issue.iid}", excerpt="")
    is_internal = at(payload, "object_attributes.internal") is True or kind == "confidential_note"
    return subject._replace(excerpt="") if is_internal else None


def _changes_url(push: Part) -> str:
    project, before, after = (string_of(at(push, path)) for path in ("project.web_url", "before", "checkout_sha|after"))
    return f"{project}/-/commits/{after}" if is_zero_hash(before) else f"{project}/-/compare/{before}...{after}"
