"""With `--domain`, the survivor of `raft-chat recover` keeps serving its own name, which open pages fail over to."""

from __future__ import annotations

import pytest

from tests.support.nodes.internet import DOMAIN, Internet, needs_internet
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.process, pytest.mark.deep, needs_internet]


def test_survivor_keeps_both_certificates_and_is_healthy_once_dns_is_changed() -> None:
    with Internet() as net:
        first, survivor, third = net.three().machines
        issued = net.issued()
        for machine in net.machines:
            machine.node.kill()
        said = survivor.run("recover", "--data-dir", survivor.node.data_dir, "--wait", "0", "--yes")
        for lost in (first, third):
            assert f"Delete {lost.address} from {DOMAIN}.\n- Delete {lost.name}." in said
            net.dns.records[DOMAIN].remove(lost.address)
            del net.dns.records[lost.name]
        survivor.start()
        wait_for("the lost names are dropped", lambda: third.name not in str(survivor.ask("/team/certificates")), 30)
        for name in (DOMAIN, survivor.name):
            wait_for(f"HTTPS at {name}", lambda name=name: net.is_served(survivor, name), 30)
        wait_for("health", lambda: {code for code, _ in survivor.problems()} <= {"disk_low"}, 30)
        assert net.issued() == issued
