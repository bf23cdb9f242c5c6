"""The recipes in `deploy/` do no harm on a system that differs from the manual's."""

import os
import shutil
import subprocess

import pytest
import yaml

from tests.support.repository import ROOT

LACKS = {
    "the group nogroup": "grep -v nogroup /etc/group >group && mount --bind group /etc/group",
    "curl": "mount --bind /dev/null /usr/bin/curl",
}


@pytest.mark.deep
@pytest.mark.process
@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("keepalived"), reason="this needs root and keepalived")
@pytest.mark.parametrize("lacking", LACKS)
def test_keepalived_takes_no_address_without_a_node(tmp_path, lacking):
    script = f"""
        {LACKS[lacking]}
        ip link set lo up && ip link add eth0 up type veth peer name far && ip link set far up
        ip addr add 10.0.0.1/24 dev eth0
        timeout 7 keepalived -n -l --vrrp -p "$PWD/pid" -r "$PWD/vrrp.pid" -f "$0"
    """
    command = ["unshare", "--net", "--mount", "sh", "-ec", script, ROOT / "deploy/keepalived.conf"]
    said = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True).stderr
    assert ("(ready) failed" in said, "MASTER" in said) == (True, False), said


def test_a_container_that_trusts_its_gateway_is_published_only_on_loopback():
    (text,) = (text for path in ROOT.glob("deploy/compose*") if "TRUSTED_PROXIES" in (text := path.read_text()))
    recipe = yaml.safe_load(text)
    node, (subnet,) = recipe["services"]["node"], recipe["networks"]["default"]["ipam"]["config"]
    assert (node["ports"], node["environment"]["RAFTCHAT_TRUSTED_PROXIES"]) == (
        ["127.0.0.1:12380:12380"],
        subnet["gateway"],
    )
