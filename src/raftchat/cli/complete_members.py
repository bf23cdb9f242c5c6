"""Tells from answers of `GET /raft` whether every member has the log and all files, so that a disk may be replaced."""

from __future__ import annotations

from typing import Any


def files_to_fetch(member: dict[str, Any]) -> int:
    files = member.get("Files", {})
    return int((files.get("Missing") or 0) - files.get("Gone", 0))


class CompleteMembers:
    """Under posts, members are always a little behind. So they need only what was committed at one moment."""

    def __init__(self) -> None:
        self._index: int | None = None

    def waits_for(self, info: dict[str, Any]) -> list[str]:
        """One line for each reason to go on waiting, by the newest answer."""
        if not info["Leader"]:
            return ["no leader is known"]
        members = info["Members"]
        if reasons := [f"node {member['ID']} {reason}" for member in members if (reason := _why_unfit(member))]:
            self._index = None
            return reasons
        if self._index is None:
            # The node that was asked may be behind itself.
            self._index = max(info["CommitIndex"], *(member["Files"]["CheckedIndex"] for member in members))
        return [
            f"node {member['ID']} is behind; files to fetch: {files_to_fetch(member)}"
            for member in members
            if member["Files"]["CompleteIndex"] < self._index
        ]


def _why_unfit(member: dict[str, Any]) -> str:
    if not member.get("Connected"):
        return "is down: start it, or remove it if it is dead"
    if member.get("Recovering"):
        return f"is recovering: {member['Waiting']}" if "Waiting" in member else "is recovering"
    if "CompleteIndex" not in member.get("Files", {}):
        return "does not report its files in time"
    return "is not a voter yet" if member.get("Promoting") else ""
