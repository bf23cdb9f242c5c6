"""A group of alerts, as Alertmanager's `webhook_configs` send it.

https://prometheus.io/docs/alerting/latest/configuration/#webhook_config
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from itertools import islice
from typing import Any

from raftchat.server.drivers.hooks.formats.cards import GREEN, RED, Rendered, at, card, event_name, linked, text
from raftchat.slack_text.markdown import joined
from raftchat.slack_text.mrkdwn import Part, parts_of

_ALERTS_SHOWN = 10
_LABELS_SHOWN = 8
_ANNOTATIONS = ("annotations.summary|annotations.title", "annotations.description|annotations.message")
_LIST_MARKER = re.compile(r"(?:[-+•]|[0-9]+[.)]) ")
"""A summary that begins with one must not begin its line."""
_LINKS = {"Source": "generatorURL", "Runbook": "annotations.runbook_url|annotations.runbook"}


def matches(headers: Mapping[str, str], payload: Part) -> bool:
    return isinstance(payload.get("alerts"), list) and payload.get("status") in ("firing", "resolved")


def render(headers: Mapping[str, str], payload: Part) -> Rendered:
    alerts = sorted(parts_of(payload.get("alerts")), key=_is_resolved)
    # The sender's `max_alerts` leaves some out, and does not tell their status.
    truncated = count if type(count := payload.get("truncatedAlerts")) is int and count > 0 else 0
    resolved = sum(map(_is_resolved, alerts))
    counts = {"firing": len(alerts) - resolved, "resolved": resolved}
    headline = ", ".join(f"{count} {status}" for status, count in counts.items() if count)
    is_over = _is_resolved(payload)
    if len(alerts) <= 1 or truncated:
        headline = "Resolved" if is_over else "Firing"
    common = _labels(payload.get("commonLabels"))
    title = linked(payload.get("externalURL"), joined((headline, text(common.get("alertname"))), ": "))
    shown = dict(islice(((name, value) for name, value in common.items() if name != "alertname"), _LABELS_SHOWN))
    lines = [_line(alert, common, has_dot=len(alerts) > 1) for alert in alerts[:_ALERTS_SHOWN]]
    if more := len(alerts) - len(lines) + truncated:
        lines.append(f"… and {more} more")
    fields = ((text(name), text(value)) for name, value in shown.items())
    return Rendered(card(GREEN if is_over else RED, title, lines, fields), event_name(payload.get("status")))


def _is_resolved(part: Part) -> bool:
    return part.get("status") == "resolved"


def _labels(value: Any) -> Part:
    return value if isinstance(value, dict) else {}


def _line(alert: Part, common: Part, *, has_dot: bool) -> str:
    """What the alert says, and the labels that tell it from the others of its group."""
    own = islice((label for label in _labels(alert.get("labels")).items() if label[0] not in common), _LABELS_SHOWN)
    labels = ", ".join(f"{text(name)}: {text(value)}" for name, value in own)
    links = (link for name, path in _LINKS.items() if (link := linked(at(alert, path), name)) != name)
    line = joined((*(text(at(alert, path)) for path in _ANNOTATIONS), labels, *links), " · ")
    needs_dot = has_dot or _LIST_MARKER.match(line)
    return f"{GREEN if _is_resolved(alert) else RED} {line}" if line and needs_dot else line
