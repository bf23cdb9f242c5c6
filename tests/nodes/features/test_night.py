"""A night on call: Debian's Alertmanager, three nodes and phones. It waits for two real repeats, so ten minutes."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from bench.peers import debian
from raftchat.chat.urgent.limits import REPEAT_MS
from tests.support.nodes.alertmanager import PROGRAM, alertmanager
from tests.support.nodes.own_machine import own_cluster
from tests.support.nodes.people import account, asked
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.waiting import wait_for

CRITICAL = {"labels": {"alertname": "SiteDown", "severity": "critical"}}
WARNING = {"labels": {"alertname": "DiskFilling", "severity": "warning"}}
REPEAT_S = REPEAT_MS / 1000


@pytest.mark.deep
@pytest.mark.timeout(3 * REPEAT_S + 300)
def test_critical_alert_rings_through_quiet_hours_and_a_failover_until_it_is_seen(tmp_path: Path) -> None:
    unpacked = debian.unpack(PROGRAM)
    with own_cluster(3) as cluster, PushService() as service:
        leader = cluster.start().leader()
        node = cluster.followers()[0]

        def ask(user: str, request: str, **body: Any) -> Any:
            answer = asked(node, *request.split(), tokens.get(user, ""), body or None)
            assert answer.is_success, answer.text
            return answer.json() if answer.content else None

        tokens = {name: account(node, name) for name in ("ada", "bob", "cleo", "dan")}
        phones = {name: Phone(service) for name in ("bob", "cleo", "dan")}
        ask("", "PUT /team/push", Allowed=[service.url])
        ask("", "PUT /team/groups/oncall", Users=[*phones])
        begin, end = (f"{datetime.now(UTC) + timedelta(hours=hours):%H:%M}" for hours in (-1, 6))
        for name, phone in phones.items():
            ask(name, "POST /me/devices", **phone.subscription)
            ask(name, "PUT /me/settings", QuietFrom=begin, QuietTo=end)
        ask("dan", "PUT /me/settings", UrgentFrom="people")
        ask("ada", "PUT /rooms/ops", Create=True)
        url = ask("ada", "POST /rooms/ops/hooks", UrgentFor="oncall")["URL"]

        def states(message: int) -> list[str]:
            return [each["State"] for each in ask("ada", f"GET /rooms/ops/messages/{message}/urgent")]

        def rings() -> list[int]:
            return [len(phone.pushes) for phone in phones.values()]

        with alertmanager(unpacked, tmp_path, {"webhook_configs": [{"url": url}]}) as monitor:

            def report(alert: dict[str, Any], *, is_resolved: bool = False) -> dict[str, Any]:
                count, ends = len(node.texts("ops")), {"endsAt": datetime.now(UTC).isoformat()} if is_resolved else {}
                monitor.post("/api/v2/alerts", json=[alert | ends]).raise_for_status()
                wait_for("its post", lambda: len(node.texts("ops")) > count, 60, 0.1)
                return node.history("ops")[-1]

            assert "Urgent" not in report(WARNING)
            alarm = report(CRITICAL)
            wait_for("the first ring", lambda: rings() == [1, 1, 0], 30)
            assert states(alarm["ID"]) == ["ringing", "ringing", "refuses"]
            # The group changes while the critical alert fires, and then that one flaps.
            later = [report(WARNING, is_resolved=True), report(CRITICAL, is_resolved=True), report(CRITICAL)]
            later.append(report(CRITICAL, is_resolved=True))
            assert not any("Urgent" in post for post in later)
            assert [post.get("NotUrgent") for post in later] == ["repeated", None, "repeated", None]

        wait_for(
            "the log has the pushes", lambda: all(ask(n, "GET /me/devices")[0]["TriedAt"] for n in ("bob", "cleo"))
        )
        leader.kill()
        wait_for("the new leader's ring", lambda: rings() == [2, 2, 0], REPEAT_S + 60, 1)
        ask("bob", "PUT /me/rooms/ops", ReadID=alarm["ID"])
        assert states(alarm["ID"]) == ["seen", "ringing", "refuses"]
        wait_for("cleo's third ring", lambda: rings()[1] == 3, REPEAT_S + 60, 1)
        assert rings() == [2, 3, 0]
        shown = {(push["notification"]["title"], push["notification"]["tag"]) for push in phones["cleo"].pushes}
        assert shown == {("Urgent: Alertmanager (bot) in #ops", f"message-{alarm['ID']}")}
