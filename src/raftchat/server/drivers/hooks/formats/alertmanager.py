"""A group of alerts, as Alertmanager's `webhook_configs` send it. Grafana sends the same, and its own `message`.

https://prometheus.io/docs/alerting/latest/configuration/#webhook_config
"""

from __future__ import annotations

import heapq
import re
from collections.abc import Mapping, Sequence
from typing import Any

from raftchat.server.drivers.hooks.formats.cards import (
    GREEN,
    NO_DOT,
    ORANGE,
    RED,
    Rendered,
    at,
    card,
    event_name,
    is_web,
    linked,
    more,
    text,
)
from raftchat.slack_text.markdown import joined
from raftchat.slack_text.mrkdwn import Part, parts_of, string_of

_ALERTS_SHOWN = 10
_ALERTS_SIZE_MAX_BYTES = 12_000
"""No further alert is shown beyond this, so that the group's labels still fit into the message."""
_NAMES_SHOWN = 8
"""The most labels that a card shows, and the most annotations."""
_ANNOTATION_MAX = 500
"""In characters."""
_SENTENCES = ("summary", "title", "description", "message")
"""Annotations that need no name."""
_RUNBOOKS = ("runbook_url", "runbook")
_FIRST = (
    *(*_SENTENCES, *_RUNBOOKS, "alertname", "severity", "priority"),
    *("env", "environment", "cluster", "namespace", "pod", "container", "node", "host", "reason", "instance"),
)
_LAST = ("job", "endpoint", "metrics_path", "prometheus", "uid")
"""In Kubernetes, these tell who has measured, and not what is wrong."""
_PLACES = {name: place for place, name in enumerate((*_FIRST, "", *_LAST))}
_URGENCY = {"critical": 0, "page": 0, "error": 1, "warning": 3, "info": 4, "none": 5}
_UNKNOWN_URGENCY = 2
_LIST_MARKER = re.compile(r"(?:[-+•]|[0-9]+[.)]) ")
"""A summary that begins with one must not begin its line."""


def matches(headers: Mapping[str, str], payload: Part) -> bool:
    return isinstance(payload.get("alerts"), list) and payload.get("status") in ("firing", "resolved")


def is_certain(headers: Mapping[str, str], payload: Part) -> bool:
    """Return whether Slack's format would show only a title. Grafana's `message` has what its owner wants to see."""
    has_text = any(payload.get(name) for name in ("message", "text", "markdown_text", "blocks", "attachments"))
    return matches(headers, payload) and not has_text


def truncated_of(payload: Part) -> int:
    """Return how many alerts the sender's `max_alerts` has left out. The group's `status` does not cover them."""
    return count if type(count := payload.get("truncatedAlerts")) is int and count > 0 else 0


def render(headers: Mapping[str, str], payload: Part) -> Rendered:
    alerts, truncated = parts_of(payload.get("alerts")), truncated_of(payload)
    resolved = sum(map(_is_resolved, alerts))
    counts = {"firing": len(alerts) - resolved, "resolved": resolved}
    headline = ", ".join(f"{count} {status}" for status, count in counts.items() if count)
    if len(alerts) + truncated <= 1:
        headline = "Resolved" if _is_resolved(payload) else "Firing"
    elif truncated:
        headline = joined((headline, f"{truncated} unknown"), ", ")
    dot = _group_dot(payload, alerts, truncated)

    labels = _named(payload.get("commonLabels"))
    annotations = _named(payload.get("commonAnnotations")) if len(alerts) > 1 else {}
    lines = [_dotted(dot or GREEN, joined(_annotations(annotations), " · "), always=False)]
    shown = 0
    for alert in heapq.nsmallest(_ALERTS_SHOWN, alerts, key=_urgency):
        if sum(len(line.encode()) for line in lines) > _ALERTS_SIZE_MAX_BYTES:
            break
        line = _line(alert, labels, annotations)
        lines.append(_dotted(_dot(alert), line, always=len(alerts) + truncated > 1))
        shown += 1
    lines.append(more(len(alerts) - shown + truncated))

    title = linked(payload.get("externalURL"), joined((headline, text(labels.get("alertname"))), ": "))
    fields, rest = _first(_named(labels, without={"alertname": ""}))
    named = ((text(name), text(value)) for name, value in fields)
    return Rendered(card(dot, title, lines, named, more(rest, "label")), event_name(payload.get("status")))


def critical_alerts(payload: Part) -> list[str]:
    """Return a text that identifies each firing alert of the highest severity. It stays when the alert flaps."""
    alerts = parts_of(payload.get("alerts")) if matches({}, payload) else []
    labels = (_named(alert.get("labels")) for alert in alerts if _urgency(alert) == (False, 0))
    return [repr(sorted((name, string_of(value)) for name, value in each.items())) for each in labels]


def _is_resolved(part: Part) -> bool:
    return part.get("status") == "resolved"


def _urgency(alert: Part) -> tuple[bool, int]:
    return _is_resolved(alert), _URGENCY.get(string_of(at(alert, "labels.severity")).lower(), _UNKNOWN_URGENCY)


def _dot(alert: Part) -> str:
    is_resolved, urgency = _urgency(alert)
    return GREEN if is_resolved else ORANGE if urgency >= _URGENCY["warning"] else RED


def _group_dot(payload: Part, alerts: Sequence[Part], truncated: int) -> str:
    """Return the dot of the worst alert. Of those that were left out, only the common labels are known."""
    if _is_resolved(payload):
        return NO_DOT if truncated else GREEN
    left_out = [{"labels": payload.get("commonLabels")}] if truncated else []
    return ORANGE if {*map(_dot, (*alerts, *left_out))} - {GREEN} == {ORANGE} else RED


def _named(value: Any, without: Mapping[str, Any] = {}) -> Part:
    """Return labels or annotations. To Prometheus, an empty one is the same as none."""
    pairs = value.items() if isinstance(value, dict) else ()
    return {name: each for name, each in pairs if each != "" and name not in without}


def _first(named: Part) -> tuple[list[tuple[str, Any]], int]:
    """Return the labels or annotations that matter most, and the number of the others."""
    first = heapq.nsmallest(_NAMES_SHOWN, named.items(), key=lambda pair: _PLACES.get(pair[0], _PLACES[""]))
    return first, len(named) - len(first)


def _annotations(annotations: Part) -> list[str]:
    def shown(name: str, value: Any) -> str:
        if is_web(value) and not any(map(str.isspace, value)):
            return linked(value, "Runbook" if name in _RUNBOOKS else text(name))
        return joined(("" if name in _SENTENCES else f"{text(name)}:", text(value, _ANNOTATION_MAX)), " ")

    first, rest = _first(annotations)
    return [*dict.fromkeys(shown(*pair) for pair in first), more(rest, "annotation")]


def _line(alert: Part, common_labels: Part, common_annotations: Part) -> str:
    """Return what tells the alert from the others of its group."""
    own, rest = _first(_named(alert.get("labels"), without=common_labels))
    labels = joined((", ".join(f"{text(name)}: {text(value)}" for name, value in own), more(rest, "label")), " ")
    source = linked(url, "Source") if is_web(url := alert.get("generatorURL")) else ""
    return joined((*_annotations(_named(alert.get("annotations"), without=common_annotations)), labels, source), " · ")


def _dotted(dot: str, line: str, *, always: bool) -> str:
    return f"{dot} {line}" if line and (always or _LIST_MARKER.match(line)) else line
