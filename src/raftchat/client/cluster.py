"""The client's calls for operators: the cluster's nodes, retention and the audit log.

Their values are those of the API's JSON, which docs/reference/bodies.md describes.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import httpx2

from raftchat.client.connection import Connection, only_given
from raftchat.client.paths import room_path, segment


class ClusterCalls(Connection):
    async def status(self) -> Mapping[str, Any]:
        """What one node knows of the cluster: members, leader, term."""
        return dict(await self._get("/raft"))

    async def health(self) -> Mapping[str, Any]:
        """The cluster's verdict, and its problems with their remedies."""
        return dict(await self._get("/team/health"))

    async def dismiss_health(self, code: str) -> None:
        """Dismiss a hint or a problem that `health` marks as `Dismissible`, until the next restore."""
        await self._request("POST", "/team/health/dismiss", json={"Code": code})

    async def node(self, node_id: int) -> Mapping[str, Any]:
        """One of the members in `status`."""
        return dict(await self._get(f"/raft/{int(node_id)}"))

    async def add_node(self, node_id: int, peer_url: str, *, learner: bool = False) -> None:
        """Announce a node, which is then started with `--join`. A `learner` does not become a voter by itself."""
        role = {"role": "learner" if learner else "voter"}
        await self._change_nodes("POST", f"/raft/{int(node_id)}", content=peer_url, params=role)

    async def create_join_token(self, *, replace: int | None = None) -> Mapping[str, Any]:
        """`Token` lets one server join, within an hour. It takes the place of the member `replace`, which is down."""
        return dict((await self._request("POST", "/raft/join-tokens", params=only_given({"replace": replace}))).json())

    async def set_time_back(self) -> None:
        """Set the chat's time back to the servers' clocks, for good. Only for `log_time_ahead` with right clocks."""
        await self._request("POST", "/team/time/set-back", idempotent=False)

    async def bucket(self) -> Mapping[str, Any]:
        """The state of the bucket for files, with its problems."""
        return dict(await self._get("/team/bucket"))

    async def claim_bucket(self, *, force: bool = False) -> None:
        """Make this cluster the one that writes to the bucket. `force`: also while its owner still runs."""
        await self._request("POST", "/team/bucket/claim", json={"Force": force})

    async def move_out_of_bucket(self, *, force: bool = False) -> None:
        """Let all nodes fetch all files again. `force`: also if a disk is too small, or the bucket fails."""
        await self._request("POST", "/team/bucket/move-out", json={"Force": force})

    async def certificates(self) -> Mapping[str, Any]:
        """Those of `--domain`, with their expiry and the last error."""
        return dict(await self._get("/team/certificates"))

    async def order_certificates(self) -> None:
        """End the pause after a restore, and those after failed attempts."""
        await self._request("POST", "/team/certificates/order")

    async def replace_certificates(self, *, revoke: bool = False) -> None:
        """Begin to replace all certificates and their keys; `certificates` shows how far that is.

        The old ones stay valid, unless `revoke` is set.
        """
        await self._request("POST", "/team/certificates/replace", json={"Revoke": revoke})

    async def dns(self) -> Mapping[str, Any]:
        """Check the DNS records of `--domain`, and return which to add, change or delete."""
        return dict(await self._get("/team/dns"))

    async def former_domains(self) -> list[Mapping[str, Any]]:
        """The former values of `--domain` that are still served, and who uses them."""
        return list(await self._get("/team/former-domains"))

    async def drop_former_domain(self, name: str) -> None:
        """Stop serving and renewing a former domain. Whatever still uses it fails from then on."""
        await self._request("DELETE", f"/team/former-domains/{segment(name)}")

    async def remove_node(self, node_id: int, *, force: bool = False) -> None:
        """Remove a node for ever. `force`: even if files may be lost with it."""
        await self._change_nodes("DELETE", f"/raft/{int(node_id)}", params={"force": force})

    async def promote_node(self, node_id: int) -> None:
        """Make a learner a voter."""
        await self._change_nodes("POST", f"/raft/{int(node_id)}/promote")

    async def demote_node(self, node_id: int, *, force: bool = False) -> None:
        """Make a voter a learner. `force` is as in `remove_node`."""
        await self._change_nodes("POST", f"/raft/{int(node_id)}/demote", params={"force": force})

    async def transfer_leadership(self, to: int | None = None) -> None:
        """Hand leadership to this voter, or to the most up-to-date one."""
        await self._change_nodes("POST", "/raft/transfer", json=only_given({"To": to}))

    async def retention(self, *, room: str | None = None) -> Mapping[str, Any]:
        """The retention policy of the cluster, or of one room."""
        return dict(await self._get(_retention_path(room)))

    async def set_retention(
        self, policy: Mapping[str, Any], *, room: str | None = None, dry_run: bool = False
    ) -> Mapping[str, Any]:
        """Set limits, as with `{"MaxAge": "30d"}`. The others stay, and None removes one.

        Returns the policy, or with `dry_run` what it would remove.
        """
        response = await self._request("PUT", _retention_path(room), json=dict(policy), params={"dry_run": dry_run})
        return dict(response.json())

    async def delete_retention(self, *, room: str | None = None, dry_run: bool = False) -> Mapping[str, Any] | None:
        """Remove the policy. `dry_run` only returns what would be removed without it."""
        response = await self._request("DELETE", _retention_path(room), params={"dry_run": dry_run})
        return dict(response.json()) if dry_run else None

    async def audit(
        self, *, limit: int = 100, before: int | None = None, by: str | None = None, contains: str | None = None
    ) -> tuple[Mapping[str, Any], ...]:
        """The newest acts of administrators and owners that match, the newest last. `before`: an act's `ID`."""
        filters = only_given({"before": before, "by": by, "contains": contains})
        return tuple(await self._get("/audit", limit=limit, **filters))

    async def audit_limit(self) -> int | None:
        """After how many days records leave the audit log, or None if they stay. For administrators."""
        days: int | None = (await self._get("/team/audit-limit"))["MaxDays"]
        return days

    async def set_audit_limit(self, max_days: int | None) -> None:
        """Remove older audit records for good, now and from now on. None keeps all. For administrators."""
        await self._request("PUT", "/team/audit-limit", json={"MaxDays": max_days})

    async def _change_nodes(self, method: str, path: str, **arguments: Any) -> None:
        # Such a change may wait for elections, so only `patience_s` ends it.
        timeout = httpx2.Timeout(None, connect=self._http.timeout.connect)
        await self._request(method, path, idempotent=False, timeout=timeout, **arguments)


def _retention_path(room: str | None) -> str:
    return "/retention" if room is None else f"{room_path(room)}/retention"
