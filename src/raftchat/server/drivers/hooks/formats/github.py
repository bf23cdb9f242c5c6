"""GitHub's webhook events, which Gitea and Forgejo send too.

https://docs.github.com/en/webhooks/webhook-events-and-payloads
"""

from __future__ import annotations

from collections.abc import Mapping

from raftchat.server.drivers.hooks.formats.cards import (
    BLUE,
    GREEN,
    NO_DOT,
    ORANGE,
    PURPLE,
    RED,
    Event,
    Rendered,
    Subject,
    at,
    event_name,
)
from raftchat.server.drivers.hooks.formats.pushes import is_zero_hash, push_card
from raftchat.slack_text.mrkdwn import Part

_WHERE = {"Repository": "{repository.full_name}", "By": "{sender.login}"}
_PULL = Subject(
    "#{pull_request.number} {pull_request.title}",
    "pull_request.html_url",
    _WHERE | {"Branch": "{pull_request.head.ref} → {pull_request.base.ref}"},
)
_REVIEW = Subject(_PULL.title, "review.html_url|pull_request.html_url", _WHERE, "review.body|review.content")
_ISSUE = Subject("#{issue.number} {issue.title}", "issue.html_url", _WHERE)
_ISSUE_COMMENT = Subject(_ISSUE.title, "comment.html_url", _WHERE, "comment.body")
_DISCUSSION = Subject("#{discussion.number} {discussion.title}", "discussion.html_url", _WHERE)
_RELEASE = Subject("{release.name|release.tag_name}", "release.html_url", _WHERE)
_RUN = Subject(
    "{workflow_run.name|workflow.name}", "workflow_run.html_url", _WHERE | {"Branch": "{workflow_run.head_branch}"}
)
_DEPLOYMENT = Subject("{deployment.environment}", "deployment_status.log_url|deployment_status.target_url", _WHERE)
_SOURCE = Subject("{repository.full_name|organization.login}", "repository.html_url", {})

EVENTS = {
    "ping": Event(NO_DOT, "Webhook connected", _SOURCE),
    "pull_request.opened": Event(GREEN, "Pull request opened", _PULL),
    "pull_request.reopened": Event(GREEN, "Pull request reopened", _PULL),
    "pull_request.ready_for_review": Event(GREEN, "Ready for review", _PULL),
    "pull_request.merged": Event(PURPLE, "Pull request merged", _PULL),
    "pull_request.closed": Event(NO_DOT, "Pull request closed", _PULL),
    "pull_request_review.submitted.approved": Event(GREEN, "Approved", _REVIEW),
    "pull_request_review.submitted.changes_requested": Event(ORANGE, "Changes requested", _REVIEW),
    "pull_request_review.submitted.commented": Event(NO_DOT, "Review", _REVIEW),
    "pull_request_review_comment.created": Event(NO_DOT, "Comment", _ISSUE_COMMENT._replace(title=_PULL.title)),
    "issues.opened": Event(GREEN, "Issue opened", _ISSUE),
    "issues.reopened": Event(GREEN, "Issue reopened", _ISSUE),
    "issues.closed": Event(PURPLE, "Issue closed", _ISSUE),
    "issue_comment.created": Event(NO_DOT, "Comment", _ISSUE_COMMENT),
    "discussion.created": Event(BLUE, "Discussion started", _DISCUSSION),
    "release.published": Event(BLUE, "Release published", _RELEASE),
    "workflow_run.completed.success": Event(GREEN, "Workflow passed", _RUN),
    "workflow_run.completed.failure": Event(RED, "Workflow failed", _RUN),
    "workflow_run.completed.startup_failure": Event(RED, "Workflow failed", _RUN),
    "workflow_run.completed.timed_out": Event(RED, "Workflow timed out", _RUN),
    "deployment_status.created.success": Event(GREEN, "Deployed", _DEPLOYMENT),
    "deployment_status.created.failure": Event(RED, "Deployment failed", _DEPLOYMENT),
    "deployment_status.created.error": Event(RED, "Deployment failed", _DEPLOYMENT),
    # The reviews of Gitea and Forgejo.
    "pull_request_approved.reviewed": Event(GREEN, "Approved", _REVIEW),
    "pull_request_rejected.reviewed": Event(ORANGE, "Changes requested", _REVIEW),
    "pull_request_comment.reviewed": Event(NO_DOT, "Review", _REVIEW),
}
"""By the event's name, its action, and its outcome if it has one. Pushes are shown too."""
_OUTCOME = "review.state|workflow_run.conclusion|deployment_status.state"


def matches(headers: Mapping[str, str], payload: Part) -> bool:
    return "x-github-event" in headers


def render(headers: Mapping[str, str], payload: Part) -> Rendered:
    name = event_name(headers.get("x-github-event"), payload.get("action"), at(payload, _OUTCOME))
    if name == "push":
        # The comparison of a new branch or tag may begin at a commit that does not exist.
        url = at(payload, "head_commit.url" if is_zero_hash(payload.get("before")) else "compare|compare_url")
        return Rendered(push_card(payload, url, _WHERE), name)
    if name == "delete" and "x-gitea-event" in headers and payload.get("ref_type") == "branch":
        # GitHub tells of it with a push too, and Gitea does not.
        return Rendered(Event(NO_DOT, "Branch deleted", Subject("{ref}", "", _WHERE)).card(payload), name)
    if name == "pull_request.closed" and at(payload, "pull_request.merged") is True:
        name = "pull_request.merged"
    # GitHub wraps each comment on a line in a review without text, and sends the comment as its own event.
    is_wrapper = name == "pull_request_review.submitted.commented" and not at(payload, "review.body")
    return Rendered(EVENTS[name].card(payload) if name in EVENTS and not is_wrapper else "", name)
