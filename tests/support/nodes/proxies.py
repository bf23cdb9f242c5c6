"""Runs nginx in front of real nodes, with the file in deploy/."""

from __future__ import annotations

import re
import ssl
from pathlib import Path
from typing import NamedTuple

from tests.support.nodes.cluster import HOST, Cluster
from tests.support.nodes.third_party import adapted, as_its_unit, write_debians_nginx_conf


class Site(NamedTuple):
    cluster: Cluster
    directory: Path
    port: int
    plain_port: int
    trust: ssl.SSLContext

    @property
    def url(self) -> str:
        return f"https://localhost:{self.port}"

    def adapted(self, name: str, changes: dict[str, str]) -> str:
        folder = "one-server/" if len(self.cluster.nodes) == 1 else ""
        return adapted(folder + name, self.cluster, changes | {"/etc/ssl/chat": str(self.directory)})

    def listening(self, ipv4: str, ipv6: str, word: str) -> dict[str, str]:
        """The changes that move the ports 443 and 80 to loopback. `ipv4`, `ipv6`: what stands before them."""
        return {
            f"{word} {every}{usual}": f"{word} {loopback}:{port}"
            for every, loopback in ((ipv4, HOST), (ipv6, "[::1]"))
            for usual, port in ((443, self.port), (80, self.plain_port))
        }


def nginx(site: Site) -> list[str]:
    """With several nodes, it also serves the chat below /chat/, as the file's comment says."""
    changes = {"chat.example.org": "localhost", "/var/log/nginx": str(site.directory)}
    text = site.adapted("nginx.conf", site.listening("", "[::]:", "listen") | changes)
    if len(site.cluster.nodes) > 1:
        path, rest, prefix = re.findall(r"`([^`]+)`", text)
        (location,) = re.findall(r"    location / \{.*?\n    \}\n", text, re.DOTALL)
        below = re.sub("(proxy_pass .*);", rf"\1{rest};", location).replace("location / {", f"{path} {{ {prefix}")
        text = text.replace(location, location + below)
    (site.directory / "conf.d").mkdir()
    (site.directory / "conf.d/raft-chat.conf").write_text(text)
    write_debians_nginx_conf(site.directory, "nginx.conf" if len(site.cluster.nodes) > 1 else "one-server/nginx.conf")
    return as_its_unit("nginx", "-p", str(site.directory), "-c", "nginx.conf", "-g", "daemon off;")
