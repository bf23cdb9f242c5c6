"""Whether the members' files allow a change of membership. No I/O.

A member is *complete* if it has the files of all entries that were committed when the change was asked for.
"""

from __future__ import annotations

from collections.abc import Mapping


def why_not_leave(leaving: int, is_complete: Mapping[int, bool | None], *, is_voter: bool) -> str:
    """Why a member cannot be removed or demoted now; empty if it can.

    `is_complete`: of that member and of all voters; None: it is down.
    """
    staying = {node: answer for node, answer in is_complete.items() if node != leaving}
    behind = sorted(node for node, answer in staying.items() if answer is False)
    complete = sum(answer is True for answer in staying.values())
    if not behind:
        return ""  # If too many are down, the rule about the majority refuses the change.
    # Waiting gains nothing if the member is dead, or its copies were never counted.
    needed = len(staying) // 2 + 1 if is_voter and is_complete[leaving] is not None else 1
    if complete >= needed:
        return ""
    lacking = f"Node {behind[0]} still lacks" if len(behind) == 1 else f"Nodes {', '.join(map(str, behind))} still lack"
    if is_complete[leaving] is None:
        return f"{lacking} files, and node {leaving} may have the only copies. Start it, or give them up with --force."
    return f"{lacking} files. `raft-chat status --wait` returns once every member has them."
