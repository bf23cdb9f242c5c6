"""The administrator's pages, typed as they stand on four new Debian 12 servers with systemd: `make wheels-test`."""

from __future__ import annotations

import json
import re
import shutil
import time
import zipfile
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.packaging.manual import (
    NODES,
    PROXY,
    URL,
    Operator,
    behind_a_proxy,
    blocks,
    grow,
    on,
    on_the_internet,
    start_team,
)
from tests.packaging.servers import Server
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.wheels, pytest.mark.timeout(3600)]


@pytest.fixture
def operator(tmp_path: Path) -> Iterator[Operator]:
    with behind_a_proxy(tmp_path) as operator:
        yield operator


def test_three_servers_with_a_domain_and_tokens(tmp_path: Path) -> None:
    with on_the_internet(tmp_path) as (net, servers):
        start_team(net, first := servers[0])
        assert net.request(net.machines[0], "POST", "/rooms/ops", json={"Message": "on one"}).is_success
        grow(net, servers)
        check_metrics_with_a_domain(first, servers[1])
        first.type(blocks("A lost or damaged directory")[0].partition("\n")[2].partition("# on")[0])
        assert first.type("raft-chat status --wait").count("voter") == 2
        for server, machine in zip(servers, net.machines, strict=True):
            server.shut_down()
            server.boot()
            wait_for("HTTPS after a reboot", lambda machine=machine: net.is_served(machine, machine.name), 90)
            assert "on one" in net.request(machine, "GET", "/rooms/ops").text
            assert net.request(machine, "GET", "/rooms/ops", headers={"Authorization": ""}).status_code == 401
        assert first.type("raft-chat status --wait").count("voter") == 2
        servers[2].type("systemctl start raft-chat-backup\nls /var/backups/raft-chat/latest")

        # A node without a majority holds up neither the boot nor a restart.
        for server in servers:
            server.shut_down()
        first.boot()
        first.type("timeout 120 systemctl start multi-user.target\ntimeout 120 systemctl restart raft-chat")
        assert "raft-chat.service" not in first.type("systemctl show --property After multi-user.target")
        assert "Waiting for a majority" in first.type("systemctl status raft-chat")
        for server in servers[1:]:
            server.boot()
        wait_for(
            "it is ready", lambda: "Serving" in first.type("systemctl show --property StatusText raft-chat"), 120, 1
        )


def test_the_manual_word_for_word(operator: Operator, figure: Callable[[str], None]) -> None:
    servers, visitor = operator.servers, operator.visitor
    began_s = time.monotonic()
    steps = blocks("Files for other programs") + blocks("Three servers behind a proxy")
    url, code = operator.follow(on("each server", "Install the program"), *steps).strip().split("/#//setup/")
    assert url == URL
    wait_for("nginx has reloaded", lambda: visitor.ask(f"{URL}/readyz"), 30, 0.2)
    visitor.set_up(URL, code)
    operator.check_chat("setup")
    figure(f"docs/admin/proxy.md: {time.monotonic() - began_s:.0f} s to the first message, one server after the other")
    assert "leader" in servers[1].type("raft-chat status")

    check_service(operator)
    check_backups(operator)
    check_copies_off_the_machine(operator)
    operator.follow(*blocks("Prometheus"))
    operator.check_chat("Prometheus")
    operator.follow(on("each server", "Upgrades"))
    operator.check_chat("upgrade")
    operator.follow(*blocks("A lost or damaged directory"))
    operator.check_chat("directory")
    watched = f"http://10.0.0.{PROXY}:9090/api/v1/query?query=sum(raftchat_raft_up)==3"
    wait_for("Prometheus sees all", lambda: (found := visitor.ask(watched)) and found["data"]["result"], 90, 1)
    check_restore(operator)

    servers[1].type("raft-chat service uninstall\n! systemctl is-active raft-chat\nls /var/lib/raft-chat/identity")
    assert not list(servers[1].root.glob("etc/systemd/**/raft-chat*"))
    with pytest.raises(AssertionError, match=r"(?s)choose another --port.*could not start"):
        servers[1].type("raft-chat service install --port 22")
    servers[1].type("raft-chat service install --port 12380")
    operator.wait_ready()
    figure(
        f"docs/admin/proxy.md: {time.monotonic() - began_s:.0f} s with backups, monitoring, an upgrade and a restore"
    )


def test_an_imported_server_grows_to_three_closed_and_under_posts(operator: Operator) -> None:
    first, visitor = operator.servers[1], operator.visitor
    firewall, key, _, proxy, *_ = blocks("Three servers behind a proxy")
    operator.follow(on("each server", "Install the program"), *blocks("Files for other programs"))
    first.type(blocks("One server behind a proxy")[0])
    with zipfile.ZipFile(first.home / "export.zip", "w") as export:
        export.writestr("users.json", json.dumps([{"id": "U1", "name": "alice", "is_admin": True}]))
        export.writestr("channels.json", json.dumps([{"id": "C1", "name": "ops", "members": ["U1"]}]))
        message = {"type": "message", "user": "U1", "text": "imported", "ts": "1400000000.000100"}
        export.writestr("ops/2014-05-13.json", json.dumps([message]))
    operator.follow(*blocks("Import on a server"))

    def curl(number: int, path: str, options: str) -> str:
        return operator.servers[number].on_network(
            f"curl -s -m 20 --noproxy '*' http://127.0.0.1:12380{path} {options}"
        )

    def status(number: int, options: str = "") -> str:
        return curl(number, "/rooms/ops", f"-o /dev/null -w '%{{http_code}}' {options} || true")

    code, password = (first.home / "people.csv").read_text().strip().rpartition("/")[2], visitor.ACCOUNT["Password"]
    token = json.loads(curl(1, "/login/reset", f"--json '{json.dumps({'Code': code, 'Password': password})}'"))["Token"]
    announce, start = blocks("Add a node by hand")
    texts, strangers_got = ["imported"], set[str]()
    with ThreadPoolExecutor(1) as pool:
        growing = pool.submit(operator.follow, firewall, key, announce, start)
        while not growing.done():
            texts.append(text := str(len(texts)))
            post = f"--oauth2-bearer {token} -H 'Idempotency-Key: {text}' -d '{json.dumps({'Message': text})}'"
            wait_for("a post", lambda post=post: status(1, post) in ("200", "201"), 90, 0.2)
            strangers_got.update(map(status, NODES))
            time.sleep(0.2)
    assert growing.result().count(" voter ") == 2
    remarks = growing.result().rpartition("LAST CONTACT")[2]
    assert re.findall("--[a-z-]+", remarks) == ["--backup-dir", "--ping-url"], "two hints, and no option is criticised"
    assert strangers_got - {"000", "503"} == set(map(status, NODES)) == {"401"}
    operator.follow(proxy)
    first.shut_down()
    wait_for("the others serve", lambda: visitor.ask(f"{URL}/login", visitor.ACCOUNT), 60, 0.5)
    visitor.log_in(URL)
    assert [each["Message"] for each in visitor.ask(f"{URL}/rooms/ops?limit=1000")] == texts
    first.boot()


def check_metrics_with_a_domain(node: Server, prometheus: Server) -> None:
    """After the manual's steps, the first target in prometheus.yml answers from another server."""
    on_node, on_prometheus = re.split("# on .*\n", blocks("Metrics of nodes with a domain")[0])[1:]
    node.type(on_node)
    recipe = prometheus.type(f"cp -r /usr/share/raft-chat/. deploy\n{on_prometheus}cat deploy/prometheus.yml")
    (target,) = re.findall(r"10\.0\.0\.1:\d+", recipe)
    assert "raftchat_raft_up 1" in prometheus.on_network(f"curl -fsS --noproxy '*' http://{target}/metrics")


def check_service(operator: Operator) -> None:
    """A node survives a reload, and comes back after a crash and after a reboot. So does the firewall."""
    one, two, three = (operator.servers[number] for number in NODES)
    process = one.type("systemctl show --property=MainPID raft-chat\nsystemctl reload raft-chat")
    two.type("systemctl kill --kill-whom=main --signal=KILL raft-chat")
    three.type("nft flush ruleset")  # The test's network outlives the reboot.
    assert operator.visitor.ask("http://10.0.0.3:12380/livez")
    three.shut_down()
    three.boot()
    operator.wait_ready()
    operator.check_chat("reboot")
    assert one.type("systemctl show --property=MainPID raft-chat") == process
    three.type("systemctl is-active raft-chat-backup.timer")
    assert not any(operator.visitor.ask(f"http://10.0.0.{number}:12380/livez") for number in NODES)


def check_backups(operator: Operator) -> None:
    """One by hand; then the timer, set to every few seconds, rotates it away."""
    server = operator.servers[1]
    first, latest = operator.follow(on("10.0.0.1", "Backups")).split()[-2:]
    assert latest == "latest"
    edit = server.root / "etc/systemd/system/raft-chat-backup.timer.d"
    edit.mkdir()
    (edit / "often.conf").write_text("[Timer]\nOnCalendar=*:*:0/3\nRandomizedDelaySec=0\nAccuracySec=1ms\n")
    server.type("systemctl daemon-reload\nsystemctl restart raft-chat-backup.timer")
    folder = server.root / "var/backups/raft-chat"
    wait_for("seven newer ones", lambda: not (folder / first).exists() and len([*folder.glob("*Z")]) == 7, 180, 0.5)
    shutil.rmtree(edit)
    server.type("systemctl daemon-reload\nsystemctl restart raft-chat-backup.timer")


def check_copies_off_the_machine(operator: Operator) -> None:
    """The backup's unit copies to the proxy's server over SSH. Another server fetches that with only the password."""
    server, other = operator.servers[1], operator.servers[2]
    prepare, script, turn_on, fetch = (
        block.replace("copies@", "root@").replace("vault.example.org", f"10.0.0.{PROXY}")
        for block in (*blocks("Copies with restic"), blocks("Replace a lost server")[0])
    )
    for line in prepare.splitlines():  # One at a time, because apt-get needs another network.
        server.type(line)
    (server.root / "etc/raft-chat/offsite.sh").write_text(script)
    server.type(f"systemctl stop raft-chat-backup\n{turn_on}")
    noted = json.loads((server.root / "var/lib/raft-chat/last-offsite").read_text())
    assert (noted["TimeMs"] > 0, noted["Error"]) == (True, "")
    shutil.copy(server.root / "etc/raft-chat/restic/password", other.home)
    for line in fetch.splitlines():
        other.type(line)
    other.type("raft-chat restore ./best --data-dir drill\nrm -r best drill")


def check_restore(operator: Operator) -> None:
    servers = operator.servers
    operator.follow(on("10.0.0.1", "Backups"))
    for number in NODES:
        servers[number].type("scp -r 10.0.0.1:/var/backups/raft-chat/latest/ best")
    (command,) = re.findall("^  (raft-chat restore .*)", operator.follow(*blocks("Restore the servers")), re.M)
    for number in NODES[1:]:
        servers[number].type(command)
    operator.wait_ready()
    wait_for("the proxy has noticed", lambda: operator.visitor.ask(f"{URL}/readyz"), 60, 0.5)
    operator.visitor.log_in(URL)
    operator.check_chat("restore")
