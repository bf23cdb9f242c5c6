"""The client's hand-written calls for operators: new nodes, retention and the audit log.

Their values are those of the API's JSON, which docs/reference/bodies.md describes.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import only_given
from raftchat.client.paths import room_path


class ClusterCalls(PlainCalls):
    async def add_node(self, node_id: int, peer_url: str, *, learner: bool = False) -> None:
        """Announce a node, which is then started with `--join`. A `learner` does not become a voter by itself."""
        role = {"role": "learner" if learner else "voter"}
        path = f"/raft/{int(node_id)}"
        await self._request("POST", path, content=peer_url, params=role, idempotent=False, is_slow=True)

    async def retention(self, *, room: str | None = None) -> Mapping[str, Any]:
        """The retention policy of the cluster, or of one room."""
        return dict(await self._get(_retention_path(room)))

    async def set_retention(
        self, policy: Mapping[str, Any], *, room: str | None = None, dry_run: bool = False
    ) -> Mapping[str, Any]:
        """Set limits of retention, as with `{"MaxAge": "30d"}`. The others stay, and None removes one.

        Returns the policy, or with `dry_run` what it would remove.
        """
        response = await self._request("PUT", _retention_path(room), json=dict(policy), params={"dry_run": dry_run})
        return dict(response.json())

    async def delete_retention(self, *, room: str | None = None, dry_run: bool = False) -> Mapping[str, Any] | None:
        """Remove a retention policy. `dry_run` only returns what would be removed without it."""
        response = await self._request("DELETE", _retention_path(room), params={"dry_run": dry_run})
        return dict(response.json()) if dry_run else None

    async def audit(
        self, *, limit: int = 100, before: int | None = None, by: str | None = None, contains: str | None = None
    ) -> tuple[Mapping[str, Any], ...]:
        """The newest acts of administrators and owners that match, the newest last. `before`: an act's `ID`."""
        filters = only_given({"before": before, "by": by, "contains": contains})
        return tuple(await self._get("/audit", limit=limit, **filters))


def _retention_path(room: str | None) -> str:
    return "/retention" if room is None else f"{room_path(room)}/retention"
