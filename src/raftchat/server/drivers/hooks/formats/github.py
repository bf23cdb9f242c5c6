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
from raftchat.slack_text.mrkdwn import Part, string_of

_WHERE = {"Repository": "{repository.full_name}", "By": "{sender.login}"}
_PULL = Subject(
    "#{pull_request.number} {pull_request.title}",
    "pull_request.html_url",
    _WHERE | {"Branch": "{pull_request.head.ref} → {pull_request.base.ref}"},
)
_REVIEW = Subject(_PULL.title, "review.html_url|pull_request.html_url", _WHERE, "review.body|review.content")
_NEW_PULL = _PULL._replace(excerpt="pull_request.body")
_REQUEST = _PULL._replace(fields={"Reviewer": "{requested_reviewer.login|requested_team.name}", **_PULL.fields})
_ISSUE = Subject("#{issue.number} {issue.title}", "issue.html_url", _WHERE)
_COMMENT = Subject(_ISSUE.title, "comment.html_url", _WHERE, "comment.body")
_DISCUSSION = Subject("#{discussion.number} {discussion.title}", "discussion.html_url", _WHERE, "discussion.body")
_RELEASE = Subject("{release.name|release.tag_name}", "release.html_url", _WHERE, "release.body")
_RUN = Subject(
    "{workflow_run.name|workflow.name}", "workflow_run.html_url", _WHERE | {"Branch": "{workflow_run.head_branch}"}
)
_FORGEJO_RUN = Subject(
    "{run.workflow_id}",
    "run.html_url",
    {
        "Repository": "{run.repository.full_name}",
        "By": "{run.trigger_user.login}",
        "Branch": "{run.prettyref}",
        "Run": "{run.title}",
    },
)
_DEPLOYMENT = Subject(
    "{deployment_status.environment|deployment.environment}",
    "deployment_status.log_url|deployment_status.target_url|workflow_run.html_url|deployment_status.environment_url",
    _WHERE | {"Ref": "{deployment.ref}"},
    "deployment_status.description",
)
_SOURCE = Subject("{repository.full_name|organization.login}", "repository.html_url", {})

EVENTS = {
    "ping": Event(NO_DOT, "Webhook connected", _SOURCE),
    "pull_request.opened": Event(GREEN, "Pull request opened", _NEW_PULL),
    "pull_request.opened.draft": Event(NO_DOT, "Draft pull request opened", _NEW_PULL),
    "pull_request.reopened": Event(GREEN, "Pull request reopened", _PULL),
    "pull_request.ready_for_review": Event(GREEN, "Ready for review", _PULL),
    "pull_request.review_requested": Event(BLUE, "Review requested", _REQUEST),
    "pull_request.merged": Event(PURPLE, "Pull request merged", _PULL),
    "pull_request.closed": Event(NO_DOT, "Pull request closed", _PULL),
    "pull_request_review.submitted.approved": Event(GREEN, "Approved", _REVIEW),
    "pull_request_review.submitted.changes_requested": Event(ORANGE, "Changes requested", _REVIEW),
    "pull_request_review.submitted.commented": Event(NO_DOT, "Review", _REVIEW),
    "pull_request_review.dismissed": Event(NO_DOT, "Review dismissed", _REVIEW._replace(excerpt="")),
    "pull_request_review_comment.created": Event(NO_DOT, "Comment", _COMMENT._replace(title=_PULL.title)),
    "issues.opened": Event(GREEN, "Issue opened", _ISSUE._replace(excerpt="issue.body")),
    "issues.reopened": Event(GREEN, "Issue reopened", _ISSUE),
    "issues.closed": Event(PURPLE, "Issue closed", _ISSUE),
    "issues.closed.not_planned": Event(NO_DOT, "Issue closed as not planned", _ISSUE),
    "issues.closed.duplicate": Event(NO_DOT, "Issue closed as a duplicate", _ISSUE),
    "issue_comment.created": Event(NO_DOT, "Comment", _COMMENT),
    "commit_comment.created": Event(NO_DOT, "Comment on a commit", _COMMENT._replace(title="{comment.commit_id}")),
    "discussion_comment.created": Event(NO_DOT, "Comment", _COMMENT._replace(title=_DISCUSSION.title)),
    "discussion.created": Event(BLUE, "Discussion started", _DISCUSSION),
    "release.published": Event(BLUE, "Release published", _RELEASE),
    "release.published.prerelease": Event(BLUE, "Pre-release published", _RELEASE),
    "workflow_run.completed.success": Event(GREEN, "Workflow passed", _RUN),
    "workflow_run.completed.failure": Event(RED, "Workflow failed", _RUN),
    "workflow_run.completed.startup_failure": Event(RED, "Workflow failed", _RUN),
    "workflow_run.completed.timed_out": Event(RED, "Workflow timed out", _RUN),
    "workflow_run.completed.cancelled": Event(NO_DOT, "Workflow cancelled", _RUN),
    "workflow_run.completed.action_required": Event(ORANGE, "Workflow needs action", _RUN),
    "deployment_status.created.success": Event(GREEN, "Deployed", _DEPLOYMENT),
    "deployment_status.created.failure": Event(RED, "Deployment failed", _DEPLOYMENT),
    "deployment_status.created.error": Event(RED, "Deployment failed", _DEPLOYMENT),
    # The reviews of Gitea and Forgejo.
    "pull_request_approved.reviewed": Event(GREEN, "Approved", _REVIEW),
    "pull_request_rejected.reviewed": Event(ORANGE, "Changes requested", _REVIEW),
    "pull_request_comment.reviewed": Event(NO_DOT, "Review", _REVIEW),
    # The finished runs of Forgejo, by their status: it reports a cancelled one as `action_run_failure` too.
    "action_run.success": Event(GREEN, "Workflow passed", _FORGEJO_RUN),
    "action_run.failure": Event(RED, "Workflow failed", _FORGEJO_RUN),
    "action_run.cancelled": Event(NO_DOT, "Workflow cancelled", _FORGEJO_RUN),
}
"""By the event's name, its action, and its outcome if it has one. Pushes are shown too."""
_OUTCOMES = {
    "pull_request_review.submitted": "review.state",
    "workflow_run.completed": "workflow_run.conclusion",
    "deployment_status.created": "deployment_status.state",
}
"""Each event has its own: a deployment also has the `workflow_run` that made it, which may have another outcome."""
_VARIANTS = {
    "pull_request.merged": ("pull_request.closed", "pull_request.merged", True),
    "pull_request.opened.draft": ("pull_request.opened", "pull_request.draft", True),
    "issues.closed.not_planned": ("issues.closed", "issue.state_reason", "not_planned"),
    "issues.closed.duplicate": ("issues.closed", "issue.state_reason", "duplicate"),
    "release.published.prerelease": ("release.published", "release.prerelease", True),
}
"""The event that each stands for, if the payload has that value at that path."""


def matches(headers: Mapping[str, str], payload: Part) -> bool:
    return "x-github-event" in headers


def finished_run(headers: Mapping[str, str], payload: Part) -> Part | None:
    """Return the run whose end Forgejo reports. It has several events for that, and a hook may get them all."""
    has_ended = headers.get("x-github-event", "").startswith("action_run_") or payload.get("action") == "run_completed"
    return run if has_ended and isinstance(run := payload.get("run"), dict) else None


def render(headers: Mapping[str, str], payload: Part) -> Rendered:
    name = _name(headers, payload)
    if name == "push":
        # The comparison of a new branch or tag may begin at a commit that does not exist.
        url = at(payload, "head_commit.url" if is_zero_hash(payload.get("before")) else "compare|compare_url")
        return Rendered(push_card(payload, url, _WHERE), name)
    if name == "delete" and "x-gitea-event" in headers and payload.get("ref_type") == "branch":
        # GitHub tells of it with a push too, and Gitea does not.
        branch = {**payload, "ref": string_of(payload.get("ref")).removeprefix("refs/heads/")}
        return Rendered(Event(NO_DOT, "Branch deleted", Subject("{ref}", "", _WHERE)).card(branch), name)
    # GitHub wraps each comment on a line in a review without text, and sends the comment as its own event.
    is_wrapper = name == "pull_request_review.submitted.commented" and not at(payload, "review.body")
    return Rendered(EVENTS[name].card(payload) if name in EVENTS and not is_wrapper else "", name)


def _name(headers: Mapping[str, str], payload: Part) -> str:
    if run := finished_run(headers, payload):
        return event_name("action_run", run.get("status"))
    name = event_name(headers.get("x-github-event"), payload.get("action"))
    if name in _OUTCOMES:
        return f"{name}.{event_name(at(payload, _OUTCOMES[name]))}"
    variants = (each for each, (of, path, value) in _VARIANTS.items() if of == name and at(payload, path) == value)
    return next(variants, name)
