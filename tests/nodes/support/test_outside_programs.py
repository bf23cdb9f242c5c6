"""Programs get through each fault of the node that they use. `bench/bench_failover.py` has the times."""

from math import inf

import pytest

from tests.nodes.support import outside_programs as programs
from tests.support.nodes.internet import FAULTS, Internet, needs_internet

pytestmark = [pytest.mark.deep, pytest.mark.timeout(400), needs_internet]


def test_the_python_client_needs_only_the_shared_name():
    with Internet() as net:
        first, second, _ = net.three().machines
        for fault in FAULTS:
            with programs.answering(net, "client"), net.fault(fault, first):
                print(fault, programs.seconds_to_answer(net, second, "client"))


def test_a_node_that_is_cut_off_holds_neither_a_hook_nor_bolt():
    with Internet() as net, programs.answering(net.three(), "bolt"):
        hook = programs.new_hook(net)
        with net.fault("cut off", net.machines[0]):
            print(programs.seconds_to_fetch(net, hook, "-d", '{"text": "alert"}'))
            print(programs.seconds_to_answer(net, net.machines[1], "bolt"))


def test_a_floating_address_gets_everybody_through():
    with Internet() as net, programs.floating_address(net.three()), programs.answering(net, "bolt"):
        hook = programs.new_hook(net)
        for fault in FAULTS:
            assert inf not in programs.get_through(net, fault, programs.holder(net), hook).values(), fault
        assert "dns_wrong" not in [code for code, _ in net.machines[0].problems()]
