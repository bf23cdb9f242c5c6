"""The Containerfile and the compose files, in an empty Debian 12 without a compiler."""

from __future__ import annotations

import os
import re
import sys
from contextlib import closing
from pathlib import Path
from signal import SIGKILL, SIGTERM

import pytest

from tests.packaging.containers import Compose, build
from tests.packaging.installing import run
from tests.packaging.roots import Visitor, network
from tests.support.nodes.third_party import DEPLOY
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.packaging, pytest.mark.deep, pytest.mark.timeout(900)]


@pytest.mark.skipif(sys.version_info[:2] != (3, 11), reason="the image needs a wheel for Python 3.11")
def test_one_node_and_three_by_the_compose_files(request: pytest.FixtureRequest, tmp_path: Path) -> None:
    def put_wheels(directory: Path) -> None:
        # Asked for this late, so that another process builds the wheel while this one makes the root.
        wheel = request.getfixturevalue("packages").wheel
        run(sys.executable, "-m", "pip", "wheel", "-c", ROOT / "constraints.txt", "--wheel-dir", directory, wheel)

    image = build(tmp_path / "image", put_wheels)
    assert not list(image.root.glob("usr/bin/*cc"))
    for name in ("compose.yaml", "compose-three.yaml"):
        (tmp_path / name).mkdir()
        with network() as hosts, closing(Compose(DEPLOY / name, image, hosts, tmp_path / name)) as compose:
            check(compose, Visitor(hosts))


def check(compose: Compose, visitor: Visitor) -> None:
    (first, url), *others = compose.urls.items()
    compose.up()
    wait_for("all are ready", lambda: compose.logs().count(" is ready on ") == len(compose.urls), 60)
    compose.check_health(first)
    assert visitor.ask(f"{url}/", None, "-o", os.devnull, "-w", "%{http_code}") == 200
    assert visitor.ask(f"{url}/rooms") is None
    visitor.set_up(url, wait_for("the setup link", lambda: re.search(r"#//setup/([\w-]+)\s", compose.logs()), 60)[1])
    visitor.post(url, first)

    # A new member counts only once it has met the others.
    wait_for("all count", lambda: all(not visitor.ask(f"{one}/raft")["Recovery"] for one in compose.urls.values()), 60)
    compose.end(first, SIGKILL)
    for name, other in others:
        visitor.post(other, name)
    compose.up()
    wait_for("it is back with all messages", lambda: visitor.texts(url) == list(compose.urls), 60, 0.2)
    assert {compose.end(name, SIGTERM) for name in compose.urls} == {0}
