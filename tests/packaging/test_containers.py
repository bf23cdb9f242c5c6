"""The image that buildah makes from the Containerfile, run as the compose files say."""

from __future__ import annotations

import os
import re
from contextlib import closing
from pathlib import Path
from signal import SIGKILL, SIGTERM

import pytest

from tests.packaging.containers import Compose
from tests.packaging.image import OF_THIS_MACHINE, PIP_SETTINGS, build
from tests.packaging.roots import Visitor, network
from tests.support.nodes.third_party import DEPLOY
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, pytest.mark.timeout(1800)]


def test_one_node_and_three_by_the_compose_files(tmp_path: Path) -> None:
    image = build(tmp_path / "image")
    assert not [path for name in OF_THIS_MACHINE for path in image.root.glob(name) if path.stat().st_size]
    assert not list(image.root.glob(f"{PIP_SETTINGS[1:]}/*"))
    assert all(pair.startswith(("PATH=", "RAFTCHAT_")) for pair in image.config["Env"])
    assert not list(image.root.glob("usr/bin/*cc"))
    for name in ("compose.yaml", "compose-three.yaml"):
        (tmp_path / name).mkdir()
        with network() as hosts, closing(Compose(DEPLOY / name, image, hosts, tmp_path / name)) as compose:
            check(compose, Visitor(hosts))


def check(compose: Compose, visitor: Visitor) -> None:
    (first, url), *others = compose.urls.items()
    compose.up()
    wait_for("all are ready", lambda: compose.logs().count(" is ready on ") == len(compose.urls), 60)
    assert set(compose.first_process(first).uids()) == {12380}
    compose.check_health(first)
    with pytest.raises(AssertionError, match="refused"):
        compose.check_health(first, "RAFTCHAT_PORT=12381")
    assert visitor.ask(f"{url}/", None, "-o", os.devnull, "-w", "%{http_code}") == 200
    assert visitor.ask(f"{url}/rooms") is None
    visitor.set_up(url, wait_for("the setup link", lambda: re.search(r"#//setup/([\w-]+)\s", compose.logs()), 60)[1])
    visitor.post(url, first)
    assert "leader" in compose.exec(first, "raft-chat", "status")
    assert "alice" in compose.exec(first, "raft-chat", "user", "list")

    # A new member counts only once it has met the others.
    wait_for("all count", lambda: all(not visitor.ask(f"{one}/raft")["Recovery"] for one in compose.urls.values()), 60)
    compose.end(first, SIGKILL)
    for name, other in others:
        visitor.post(other, name)
    compose.up()
    wait_for("it is back with all messages", lambda: visitor.texts(url) == list(compose.urls), 60, 0.2)
    assert {compose.end(name, SIGTERM) for name in compose.urls} == {0}
