"""Fetches the answer of `GET /team/health`, and formats it for `raft-chat status`."""

from __future__ import annotations

from typing import Any

from raftchat.cli import api, output
from raftchat.console import terminal

WIDTH = 80


def fetch(url: str) -> dict[str, Any]:
    """Return the cluster's health, as the node at `url` reports it. Raises RequestFailed."""
    fields = ("Verdict", "Survives", "Problems", "Hints", "Backups", "PublicAccess")
    return api.require_object(url, api.ask(url, "/team/health"), *fields)


def summary(health: dict[str, Any], *, is_single: bool = False) -> str:
    """Return the health report as text. With `is_single`, it leaves out that no node may fail."""
    health = terminal.all_as_text(health)
    survives = health["Survives"]
    margin = f"{survives or 'no'} node{'s' * (survives > 1)} may fail"
    if is_single:
        margin = f"{len(health['Problems'])} problem{'s' * (len(health['Problems']) != 1)}"
    if any(problem.get("Code") == "no_leader" for problem in health["Problems"]):
        margin = "this node takes no posts"
    healthy = f"healthy: {margin}" if survives else "healthy, on a single server"
    lines = [healthy if health["Verdict"] == "ok" else output.red(f"{health['Verdict']}: {margin}")]
    for problem in health["Problems"]:
        lines += _wrapped(problem["Detail"], "- ") + _wrapped(problem["Remedy"], "  ")
    for hint in health["Hints"]:
        lines += _wrapped(f"{hint['Detail']} {hint['Remedy']}", "hint: ")
    if (access := health["PublicAccess"])["State"] != "blocked":
        lines += _wrapped(access_text(access), "")
    if backups := health["Backups"]:
        # The backup of a node that is down may be lost with it.
        down = [problem.get("Node") for problem in health["Problems"] if problem.get("Code") == "member_down"]
        newest = max(backups, key=lambda backup: (backup["Node"] not in down, backup["Time"]))
        node = f"{newest['Node']} (down)" if newest["Node"] in down else newest["Node"]
        time = newest["Time"][:16].replace("T", " ")
        lines.append(f"newest backup: {time} UTC, of node {node}, up to entry {newest['Index']}")
    return "\n".join(lines)


def access_text(access: dict[str, Any]) -> str:
    """Return the line that says whether public access was checked."""
    state = "checked" if access["State"] == "confirmed" else "not checked"
    visitor = access["LastVisitor"] and f" The last visitor came at {access['LastVisitor'][:16].replace('T', ' ')} UTC."
    return f"public access: {state}. {access['Detail']}{visitor or ''}"


def _wrapped(text: str, prefix: str) -> list[str]:
    return output.wrapped(prefix + text, WIDTH, "  ")
