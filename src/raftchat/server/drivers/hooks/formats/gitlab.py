"""GitLab's webhook events.

https://docs.gitlab.com/user/project/integrations/webhook_events/
"""

from __future__ import annotations

from collections.abc import Mapping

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
)
from raftchat.server.drivers.hooks.formats.pushes import is_zero_hash, push_card
from raftchat.slack_text.mrkdwn import Part, string_of

_WHERE = {"Project": "{project.path_with_namespace}", "By": "{user.username|user_username|user_name}"}
_URL = "object_attributes.url"
_MERGE = Subject(
    "!{object_attributes.iid} {object_attributes.title}",
    _URL,
    _WHERE | {"Branch": "{object_attributes.source_branch} → {object_attributes.target_branch}"},
)
_ISSUE = Subject("#{object_attributes.iid} {object_attributes.title}", _URL, _WHERE)
_NOTE = Subject("{merge_request.title|issue.title|snippet.title|commit.title}", _URL, _WHERE, "object_attributes.note")
_PIPELINE = Subject("{object_attributes.ref}", _URL, _WHERE | {"Commit": "{commit.title}"})
_DEPLOYMENT = Subject("{environment}", "deployable_url", _WHERE | {"Commit": "{commit_title}"})

EVENTS = {
    "merge_request.open": Event(GREEN, "Merge request opened", _MERGE),
    "merge_request.reopen": Event(GREEN, "Merge request reopened", _MERGE),
    "merge_request.ready": Event(GREEN, "Ready for review", _MERGE),
    "merge_request.approval": Event(GREEN, "Approval added", _MERGE),
    "merge_request.approved": Event(GREEN, "Approved", _MERGE),
    "merge_request.merge": Event(PURPLE, "Merge request merged", _MERGE),
    "merge_request.close": Event(NO_DOT, "Merge request closed", _MERGE),
    "issue.open": Event(GREEN, "Issue opened", _ISSUE),
    "issue.reopen": Event(GREEN, "Issue reopened", _ISSUE),
    "issue.close": Event(PURPLE, "Issue closed", _ISSUE),
    "work_item.open": Event(GREEN, "Work item opened", _ISSUE),
    "work_item.reopen": Event(GREEN, "Work item reopened", _ISSUE),
    "work_item.close": Event(PURPLE, "Work item closed", _ISSUE),
    "note.create": Event(NO_DOT, "Comment", _NOTE),
    "note": Event(NO_DOT, "Comment", _NOTE),  # It has no action before GitLab 16.11.
    "release.create": Event(BLUE, "Release published", Subject("{name|tag}", "url", _WHERE)),
    "pipeline.success": Event(GREEN, "Pipeline passed", _PIPELINE),
    "pipeline.failed": Event(RED, "Pipeline failed", _PIPELINE),
    "deployment.success": Event(GREEN, "Deployed", _DEPLOYMENT),
    "deployment.failed": Event(RED, "Deployment failed", _DEPLOYMENT),
}
"""By `object_kind`, and the action or status. Pushes are shown too."""
_ACTION = "object_attributes.action|object_attributes.status|action|status"


def matches(headers: Mapping[str, str], payload: Part) -> bool:
    return "x-gitlab-event" in headers


def is_tag_event(headers: Mapping[str, str], payload: Part) -> bool:
    """Return whether GitLab reports a tag. An annotated one has a `message`, which Slack's format would show."""
    return matches(headers, payload) and payload.get("object_kind") == "tag_push"


def render(headers: Mapping[str, str], payload: Part) -> Rendered:
    name = event_name(at(payload, "object_kind|event_name"), at(payload, _ACTION))
    if name in ("push", "tag_push"):
        return Rendered(push_card(payload, _changes_url(payload), _WHERE), name)
    if name == "merge_request.update" and at(payload, "changes.draft") == {"previous": True, "current": False}:
        name = "merge_request.ready"
    return Rendered(EVENTS[name].card(payload) if name in EVENTS else "", name)


def _changes_url(push: Part) -> str:
    project, before, after = (string_of(at(push, path)) for path in ("project.web_url", "before", "checkout_sha|after"))
    return f"{project}/-/commits/{after}" if is_zero_hash(before) else f"{project}/-/compare/{before}...{after}"
