"""The image under Podman, by itself and by the compose files. A visitor comes from another host."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.packaging import image
from tests.packaging.containers import Engine, podman
from tests.packaging.installing import run
from tests.packaging.roots import Network, Visitor, network, require_root
from tests.support.released import LATEST
from tests.support.waiting import wait_for

pytestmark = pytest.mark.timeout(2400)
NODE = "raft-chat-node-1"
"""The container of compose.yaml and compose-proxy.yaml."""


@pytest.fixture(scope="module")
def hosts() -> Iterator[Network]:
    require_root()
    with network() as made:
        yield made


@pytest.fixture(scope="module")
def empty_engine(hosts: Network, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Engine]:
    with podman(hosts, directory := tmp_path_factory.mktemp("engine")) as made:
        yield made
    run("rm", "-rf", directory)


@pytest.fixture(scope="module")
def released(empty_engine: Engine) -> str:
    """The id of the release's image."""
    image.load(empty_engine)
    return empty_engine.inspect("raft-chat")["Id"]


@pytest.fixture
def engine(empty_engine: Engine) -> Iterator[Engine]:
    yield empty_engine
    empty_engine.clear()


@pytest.fixture
def visitor(hosts: Network, engine: Engine) -> Iterator[Visitor]:
    yield Visitor(hosts)
    run("ip", "-n", hosts.spaces[-1], "link", "del", "eth0")
    run("ip", "netns", "del", hosts.spaces.pop())


def set_up(engine: Engine, container: str, visitor: Visitor, url: str) -> None:
    link = r"Open http\S+/#//setup/([\w-]+)\s"
    visitor.set_up(url, wait_for("the setup link", lambda: re.search(link, engine.podman("logs", container)), 90, 1)[1])


@pytest.mark.deep
def test_a_build_from_the_sources_takes_over_the_volumes_of_the_last_release(
    engine: Engine, visitor: Visitor, tmp_path: Path
) -> None:
    image.build(engine, "built", tmp_path)
    root = engine.podman("image", "mount", "built")
    names = engine.on_host("find", root, "-type", "f", "-size", "+0", "-printf", "%P\n").splitlines()
    assert not {*image.OF_THIS_MACHINE, f"{image.PIP_SETTINGS[1:]}/pip.conf"} & {*names}
    assert not [name for name in names if re.fullmatch(r"usr/bin/.*gcc.*", name)]
    assert all(pair.startswith(("PATH=", "RAFTCHAT_")) for pair in engine.inspect("built")["Config"]["Env"])

    url = f"http://{engine.address}:12380"
    image.build_last_release(engine, "built", "raft-chat", tmp_path)
    engine.compose("compose.yaml", "up", "--detach")
    set_up(engine, NODE, visitor, url)
    assert LATEST.version in engine.podman("exec", NODE, "raft-chat", "--version")
    visitor.post(url, "old")
    engine.podman("tag", "built", "raft-chat")
    engine.compose("compose.yaml", "up", "--detach")
    engine.wait_until_ready(NODE)
    assert engine.inspect(NODE)["Image"] == engine.inspect("built")["Id"]
    visitor.post(url, "new")
    assert visitor.texts(url) == ["old", "new"]
    assert engine.is_healthy(NODE)
    assert engine.stop(NODE) == 0


@pytest.mark.wheels
def test_one_container_keeps_a_post_across_a_restart_and_a_new_image(
    engine: Engine, released: str, visitor: Visitor
) -> None:
    url = f"http://{engine.address}:12380"
    engine.compose("compose.yaml", "up", "--detach")
    set_up(engine, NODE, visitor, url)
    assert visitor.ask(f"{url}/", None, "-o", os.devnull, "-w", "%{http_code}") == 200
    visitor.post(url, "first")
    assert "alice" in engine.compose("compose.yaml", "exec", "-T", "node", "raft-chat", "user", "list")
    assert engine.is_healthy(NODE)
    # Hooks, pushes and ACME need the authorities.
    engine.podman("exec", NODE, "python3", "-c", "import ssl; assert ssl.create_default_context().get_ca_certs()")
    backups = ("exec", NODE, "ls", "/var/backups/raft-chat")
    wait_for("the first backup", lambda: "latest" in engine.podman(*backups), 90, 1)

    orphan = engine.podman("exec", NODE, "sh", "-c", "sleep 0.2 >/dev/null 2>&1 & echo $!")
    wait_for("the orphan is reaped", lambda: orphan not in engine.podman("exec", NODE, "ls", "/proc").split(), 30, 1)

    engine.podman("exec", NODE, "raft-chat", "restart", "--data-dir", "/var/lib/raft-chat")
    # An upload that never ends must not make the stop miss the engine's limit.
    stall = "exec 3<>/dev/tcp/127.0.0.1/12380; printf 'POST /login HTTP/1.1\\r\\nHost: a\\r\\n"
    engine.podman("exec", "--detach", NODE, "bash", "-c", f"{stall}Content-Length: 9\\r\\n\\r\\n{{' >&3; sleep 60")
    assert engine.is_healthy(NODE)
    assert engine.stop(NODE) == 0
    engine.podman("start", NODE)
    engine.wait_until_ready(NODE, starts=3)
    visitor.post(url, "restarted")

    engine.podman("commit", "--format=docker", "--change=LABEL newer=yes", "--pause=false", NODE, "raft-chat")
    engine.compose("compose.yaml", "up", "--detach")
    assert engine.inspect(NODE)["Image"] != released
    engine.wait_until_ready(NODE)
    assert visitor.texts(url) == ["first", "restarted"]


@pytest.mark.wheels
@pytest.mark.usefixtures("released")
def test_three_containers_outlive_the_death_of_one_and_its_return_at_a_new_address(
    engine: Engine, visitor: Visitor
) -> None:
    urls = {number: f"http://{engine.address}:{number}2380" for number in (1, 2, 3)}
    names = {number: f"raft-chat-three-node{number}-1" for number in urls}

    def address(number: int) -> str:
        return engine.inspect(names[number])["NetworkSettings"]["Networks"]["raft-chat-three_default"]["IPAddress"]

    def leader() -> int:
        # A new member counts only once it has met the others.
        views = [visitor.ask(f"{url}/raft") for url in urls.values()]
        return all(view and not view["Recovery"] for view in views) and views[0]["Leader"]

    engine.compose("compose-three.yaml", "up", "--detach")
    set_up(engine, names[1], visitor, urls[1])
    dead = wait_for("a leader", leader, 90, 1)
    before, (one, other) = address(dead), urls.keys() - {dead}
    engine.podman("rm", "--force", "--time=0", names[dead])
    visitor.post(urls[one], "without")
    engine.compose("compose-three.yaml", "up", "--detach")
    assert address(dead) != before
    wait_for("it is back", lambda: visitor.texts(urls[dead]) == ["without"], 90, 1)

    stopped = wait_for("a leader", leader, 90, 1)
    assert engine.stop(names[stopped]) == 0
    assert "Handing leadership over" in engine.podman("logs", names[stopped])
    one, other = urls.keys() - {stopped}
    visitor.post(urls[one], "handover")
    engine.stop(names[one])
    assert engine.is_healthy(names[other]), "a restart would not bring the majority back"

    engine.compose("compose-three.yaml", "down")
    engine.compose("compose-three.yaml", "up", "--detach")
    wait_for("all are back", lambda: visitor.texts(urls[stopped]) == ["without", "handover"], 90, 1)


@pytest.mark.wheels
@pytest.mark.usefixtures("released")
def test_only_the_proxy_on_the_host_reaches_the_node_and_is_believed(engine: Engine, visitor: Visitor) -> None:
    engine.compose("compose-proxy.yaml", "up", "--detach")
    link = r"https://chat.example.org/#//setup/([\w-]+)\s"
    code = wait_for("the setup link", lambda: re.search(link, engine.podman("logs", NODE)), 90, 1)[1]
    assert visitor.ask(f"http://{engine.address}:12380/livez") is None
    as_proxy = ("curl", "-fsS", "--noproxy", "*", "-H", "X-Forwarded-For: 203.0.113.7")
    account = f'{{"User": "alice", "Password": "correct horse", "Setup": "{code}"}}'
    engine.on_host(*as_proxy, "--json", account, "http://127.0.0.1:12380/users")
    login = engine.on_host(*as_proxy, "--json", json.dumps(Visitor.ACCOUNT), "http://127.0.0.1:12380/login")
    token = f"Authorization: Bearer {json.loads(login)['Token']}"
    assert "203.0.113.7" in engine.on_host(*as_proxy, "-H", token, "http://127.0.0.1:12380/audit")


@pytest.mark.wheels
@pytest.mark.usefixtures("released")
@pytest.mark.parametrize(
    "options",
    [
        "--port 8443 --tls-cert /tls/cert.pem --tls-key /tls/key.pem",
        "--domain chat.example.org --acme-directory https://127.0.0.1:14000/dir",
    ],
    ids=["own certificate and port", "domain"],
)
def test_the_health_check_follows_the_options_and_sees_a_hang(engine: Engine, options: str, tmp_path: Path) -> None:
    new_key = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "key.pem")
    run("openssl", "req", "-x509", *new_key, "-subj", "/CN=chat.example.org", "-out", "cert.pem", cwd=tmp_path)
    run("chown", "-R", "12380", tmp_path)
    engine.podman(
        *("run", "--detach", "--name=chat", "--cap-drop=all", "--read-only", "--read-only-tmpfs=false", "--cpus=0.5"),
        *("--sysctl=net.ipv4.ip_unprivileged_port_start=0", f"--volume={tmp_path}:/tls:ro", "raft-chat"),
        *options.split(),
    )
    engine.wait_until_ready("chat")
    assert engine.is_healthy("chat")
    (worker,) = re.findall(r"^(\d+) +raftchat\.server", engine.podman("top", "chat", "pid", "args"), re.MULTILINE)
    engine.podman("exec", "chat", "sh", "-c", f"kill -STOP {worker}")
    assert not engine.is_healthy("chat")
