"""Runs third-party servers on the files in deploy/, with this machine's addresses in place of the examples'."""

from __future__ import annotations

import contextlib
import os
import re
import resource
import shutil
import subprocess
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

import httpx2
import pytest

from tests.support.nodes.cluster import Cluster
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

DEPLOY = ROOT / "deploy"
SYSTEMD_OPEN_FILES = (1024, 524288)
"""The default of a unit: soft and hard."""
AROUND_NGINX = """
daemon off; pid nginx.pid; error_log stderr;
events {{}}
http {{
    access_log access.log;
    client_body_temp_path body; proxy_temp_path proxy;
    fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
    {}
}}
"""
"""What a distribution's own nginx.conf has around the files of conf.d, and where this one may write."""


def require(*programs: str) -> None:
    """Skip the test without them. In CI, fail."""
    if missing := [program for program in programs if shutil.which(program) is None]:
        (pytest.fail if os.environ.get("CI") else pytest.skip)(f"not installed: {', '.join(missing)}")


def adapted(name: str, cluster: Cluster, changes: Mapping[str, str]) -> str:
    text = (DEPLOY / name).read_text()
    nodes = {f"10.0.0.{node.id}:12380": node.url.removeprefix("http://") for node in cluster}
    if name.startswith("one-server/"):
        nodes = {"127.0.0.1:12380": cluster[1].url.removeprefix("http://")}
    for old, new in {**nodes, **changes}.items():
        assert old in text, f"{name} has no {old!r}"
        text = text.replace(old, new)
    assert "10.0.0." not in text
    assert "example.org" not in text
    return text


def as_its_unit(program: str, *arguments: str) -> list[str]:
    """The command, with no more open files than Debian's systemd unit allows it."""
    own = re.search(r"^LimitNOFILE=(\d+)$", Path(f"/lib/systemd/system/{program}.service").read_text(), re.M)
    ours = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    soft, hard = (min(limit, ours) for limit in ([int(own[1])] * 2 if own else SYSTEMD_OPEN_FILES))
    return ["prlimit", f"--nofile={soft}:{hard}", program, *arguments]


def write_debians_nginx_conf(directory: Path, recipe: str) -> None:
    """Debian's main file for one core, edited as the manual says beside `recipe`. Its paths lead into `directory`."""
    text = re.sub(r"/etc/nginx(?!/mime)|/var/log/nginx|/run", str(directory), Path("/etc/nginx/nginx.conf").read_text())
    temporary = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    text = text.replace("worker_processes auto", "worker_processes 1").replace("http {", "http {" + temporary)
    (directory / "nginx.conf").write_text(text)
    (steps,) = re.findall(rf"cp deploy/{recipe} .*?\n(.*?)systemctl", (ROOT / "docs/admin/proxy.md").read_text(), re.S)
    # Twice, because operators repeat steps.
    subprocess.run(["sh", "-ec", 2 * steps.replace("/etc/nginx", str(directory))], cwd=ROOT, check=True)


@contextlib.contextmanager
def running(command: list[str], directory: Path, ask: Callable[[], httpx2.Response]) -> Iterator[None]:
    """The block begins when `ask` gets 200. The program's output goes to `output.log` in `directory`."""
    homes = dict.fromkeys(("HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME"), str(directory))
    log = directory / "output.log"
    with log.open("wb") as output:
        process = subprocess.Popen(command, cwd=directory, env=os.environ | homes, stdout=output, stderr=output)

    def answers() -> bool:
        assert process.poll() is None, f"{command[0]} has ended"
        with contextlib.suppress(httpx2.TransportError):
            return ask().status_code == 200
        return False

    try:
        wait_for(f"{command[0]} answers", answers, 60, 0.1)
        yield
    finally:
        process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(20)
        process.kill()
        process.wait()
        print(log.read_text(errors="replace"))
