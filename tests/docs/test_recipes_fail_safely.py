"""The recipes in `deploy/` do no harm on a system that differs from the manual's."""

import os
import shutil
import subprocess
import sys

import pytest
import yaml

from tests.support.repository import ROOT

LACKS = {
    "the group nogroup": "grep -v nogroup /etc/group >group && mount --bind group /etc/group",
    "curl": "mount --bind /dev/null /usr/bin/curl",
}


def keepalived_log(directory, preparation):
    """Run the recipe for seven seconds on a server of its own, after the shell command `preparation`."""
    if os.geteuid() != 0 or not shutil.which("keepalived"):
        pytest.skip("this needs root and keepalived")
    script = f"""
        ip link set lo up && ip link add eth0 up type veth peer name far && ip link set far up
        ip addr add 10.0.0.1/24 dev eth0
        {preparation}
        timeout 7 keepalived -n -l --vrrp -p "$PWD/pid" -r "$PWD/vrrp.pid" -f "$0"
    """
    own_server = ["unshare", "--net", "--mount", "--pid", "--fork", "--mount-proc"]
    command = [*own_server, "sh", "-ec", script, ROOT / "deploy/keepalived.conf"]
    return subprocess.run(command, cwd=directory, capture_output=True, text=True).stderr


@pytest.mark.deep
@pytest.mark.parametrize("lacking", LACKS)
def test_keepalived_takes_no_address_without_a_node(tmp_path, lacking):
    said = keepalived_log(tmp_path, LACKS[lacking])
    assert ("(ready) failed" in said, "MASTER" in said) == (True, False), said


@pytest.mark.deep
@pytest.mark.parametrize(
    ("ready_by_port", "passes"), [({9121: True}, True), ({12380: True}, True), ({9121: False, 12380: True}, False)]
)
def test_keepalived_checks_port_12380_only_if_nothing_listens_on_9121(tmp_path, ready_by_port, passes):
    servers = [
        f"""mkdir {port}; touch {port}/{"readyz" if is_ready else "other"}
        {sys.executable} -m http.server -b 127.0.0.1 -d {port} {port} &
        curl -s --noproxy '*' --retry 9 --retry-connrefused http://127.0.0.1:{port}/"""
        for port, is_ready in ready_by_port.items()
    ]
    said = keepalived_log(tmp_path, "\n".join(servers))
    assert ("GET /readyz" in said, "(ready) succeeded" in said) == (True, passes), said


def test_a_container_that_trusts_its_gateway_is_published_only_on_loopback():
    (text,) = (text for path in ROOT.glob("deploy/compose*") if "TRUSTED_PROXIES" in (text := path.read_text()))
    recipe = yaml.safe_load(text)
    node, (subnet,) = recipe["services"]["node"], recipe["networks"]["default"]["ipam"]["config"]
    assert (node["ports"], node["environment"]["RAFTCHAT_TRUSTED_PROXIES"]) == (
        ["127.0.0.1:12380:12380"],
        subnet["gateway"],
    )
