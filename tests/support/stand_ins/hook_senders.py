"""Requests as forges, Alertmanager and Discord's senders make them. The payloads are made up, after their manuals."""

from __future__ import annotations

from typing import Any, NamedTuple

SITE = "https://git.example/acme/shop"
NOTHING, OLD, NEW = "0" * 40, "1a" * 20, "2b" * 20


class Sent(NamedTuple):
    headers: dict[str, str]
    payload: dict[str, Any]


def commit(id: str, message: str) -> dict[str, Any]:
    return {"id": id, "message": message, "url": f"{SITE}/commit/{id[:7]}", "author": {"name": "Ada"}}


def github(event: str, action: str = "", text: str = "", **members: Any) -> Sent:
    """An event with all the objects that any event has. `text`: in place of each text that people write."""
    title, branch, comment = text or "Round totals", text or "totals", text or "Looks right."
    payload: dict[str, Any] = {
        "repository": {"full_name": text or "acme/shop", "html_url": SITE},
        "sender": {"login": text or "ada"},
        "pull_request": {
            **{"number": 7, "title": title, "html_url": f"{SITE}/pull/7", "merged": False},
            **{"head": {"ref": branch}, "base": {"ref": text or "main"}},
        },
        "issue": {"number": 8, "title": title, "html_url": f"{SITE}/issues/8"},
        "discussion": {"number": 9, "title": title, "html_url": f"{SITE}/discussions/9"},
        "comment": {"body": comment, "html_url": f"{SITE}/issues/8#c1"},
        "release": {"name": None, "tag_name": text or "v2", "html_url": f"{SITE}/releases/v2"},
        "deployment": {"environment": text or "staging"},
    }
    payload["comment"]["commit_id"] = NEW
    name, _, outcome = action.partition(".")
    payload |= {"action": name} if name else {}
    if event == "push":
        payload |= {"ref": f"refs/heads/{branch}", "before": OLD, "after": NEW, "compare": f"{SITE}/compare"}
        payload["commits"] = [commit(NEW, f"{title}\n\nThe body.")]
        payload["head_commit"] = payload["commits"][0]
    elif event == "pull_request_review":
        payload["review"] = {"state": outcome, "body": comment, "html_url": f"{SITE}/pull/7#r1"}
    elif name == "reviewed":
        payload["review"] = {"type": event, "content": comment}
    elif event == "workflow_run":
        run = {"name": text or "Tests", "head_branch": branch, "html_url": f"{SITE}/runs/1"}
        payload[event] = run | {"conclusion": outcome or None}
    elif event == "action_run":
        return forgejo_run(name, text)
    elif event == "deployment_status":
        payload[event] = {"state": outcome, "log_url": f"{SITE}/runs/1"}
    return Sent({"x-github-event": event}, payload | members)


def forgejo_run(status: str, text: str = "", event: str = "", action: str = "", **members: Any) -> Sent:
    """The end of a run. `members`: of the run."""
    action = action or ("success" if status == "success" else "failure")
    run = {"title": text or "Round totals", "workflow_id": text or "test.yml", "prettyref": text or "totals"}
    run |= {"status": status, "html_url": f"{SITE}/runs/1"}
    people = {"repository": {"full_name": text or "acme/shop"}, "trigger_user": {"login": text or "ada"}}
    headers = dict.fromkeys(("x-github-event", "x-forgejo-event"), event or f"action_run_{action}")
    return Sent(headers, {"action": action, "run": run | people | members})


def gitlab(kind: str, action: str = "", text: str = "", **members: Any) -> Sent:
    """`text`: in place of each text that people write."""
    title, branch, user = text or "Round totals", text or "totals", text or "ada"
    payload: dict[str, Any] = {"project": {"path_with_namespace": text or "acme/shop", "web_url": SITE}}
    if kind in ("push", "tag_push"):
        payload |= {"ref": f"refs/heads/{branch}", "before": OLD, "after": NEW, "user_username": user, "message": None}
        payload |= {"commits": [commit(NEW, title)], "total_commits_count": 1}
    elif kind == "release":
        payload |= {"action": action, "name": text or "v2", "tag": "v2", "url": f"{SITE}/-/releases/v2"}
    elif kind == "deployment":
        payload |= {"status": action, "environment": text or "staging", "deployable_url": f"{SITE}/-/jobs/1"}
        payload |= {"user": {"username": user}, "commit_title": title}
    else:
        attributes = {"iid": 7, "title": title, "url": f"{SITE}/-/{kind}/7", "note": text or "Looks right."}
        attributes |= {"ref": branch, "source_branch": branch, "target_branch": text or "main"}
        attributes |= {"status" if kind == "pipeline" else "action": action} if action else {}
        payload |= {"object_attributes": attributes, "user": {"username": user}}
        payload |= {"issue": {"title": title}, "commit": {"title": title}}
    return Sent({"x-gitlab-event": "Some Hook"}, {"object_kind": kind} | payload | members)


def alertmanager(*statuses: str, text: str = "", **members: Any) -> Sent:
    """A group with an alert for each status. `text`: in place of each label and annotation."""
    common = {"alertname": text or "DiskFull", text or "severity": text or "page"}
    alerts = [
        {
            "status": status,
            "labels": common | {f"{text}instance": f"{text}db{number}"},
            "annotations": {"summary": text or "2 % left"},
            "generatorURL": "https://prometheus.example/graph",
        }
        for number, status in enumerate(statuses, 1)
    ]
    group = {"version": "4", "status": min(statuses), "alerts": alerts, "commonLabels": common, "truncatedAlerts": 0}
    return Sent({}, group | {"externalURL": "https://alerts.example"} | members)
