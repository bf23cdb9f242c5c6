"""Configurations of the manual's proxies for a node on the same machine, with and without headers that reveal them."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path

from tests.support.nodes.third_party import AROUND_NGINX

Configure = Callable[[Path, int, str], list[str]]
"""Writes the configuration for a directory, a port and the node's `host:port`. Returns the command."""


def nginx(directives: str = "", user: str = "www-data") -> Configure:
    def configure(directory: Path, port: int, node: str) -> list[str]:
        server = f"server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass http://{node}; {directives} }} }}"
        (directory / "nginx.conf").write_text(f"user {user};{AROUND_NGINX.format(server)}")
        return ["nginx", "-p", str(directory), "-c", "nginx.conf"]

    return configure


def caddy(directives: str = "") -> Configure:
    def configure(directory: Path, port: int, node: str) -> list[str]:
        site = f":{port} {{\nbind 127.0.0.1\nreverse_proxy {node} {{\n{directives}\n}}\n}}\n"
        (directory / "Caddyfile").write_text(f"{{\nadmin off\n}}\n{site}")
        shutil.chown(directory, "caddy")
        return ["setpriv", "--reuid=caddy", "--regid=caddy", "--init-groups", shutil.which("caddy") or "caddy", "run"]

    return configure


def haproxy(directives: str) -> Configure:
    def configure(directory: Path, port: int, node: str) -> list[str]:
        timeouts = "".join(f"timeout {what} 30s\n" for what in ("connect", "client", "server"))
        listen = f"listen chat\nbind 127.0.0.1:{port}\n{timeouts}{directives}\nserver node {node}\n"
        (directory / "haproxy.cfg").write_text(f"global\nuser haproxy\ngroup haproxy\nmaxconn 100\n{listen}")
        return ["haproxy", "-W", "-db", "-f", "haproxy.cfg"]

    return configure


def apache(directives: str = "") -> Configure:
    def configure(directory: Path, port: int, node: str) -> list[str]:
        modules = ("mpm_event", "authz_core", "proxy", "proxy_http")
        lines = [f"LoadModule {name}_module /usr/lib/apache2/modules/mod_{name}.so" for name in modules]
        lines += ["ServerName localhost", "User www-data", "Group www-data", "PidFile pid", "ErrorLog error.log"]
        lines += ["DefaultRuntimeDir .", f"Listen 127.0.0.1:{port}", f"ProxyPass / http://{node}/", directives]
        (directory / "apache.conf").write_text("\n".join(lines) + "\n")
        # Apache signals its whole process group when it ends.
        return ["setsid", "apache2", "-d", str(directory), "-f", "apache.conf", "-DFOREGROUND"]

    return configure


WEBSOCKET_SNIPPET = """
    proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection "upgrade";
    proxy_set_header Host $host;
"""
APPENDS = "proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;"
SILENT = {
    "nginx bare": nginx(),
    "nginx with the WebSocket snippet": nginx(WEBSOCKET_SNIPPET),
    "caddy without headers": caddy("\n".join(f"header_up -X-Forwarded-{name}" for name in ("For", "Proto", "Host"))),
    "haproxy bare": haproxy("mode http"),
    "haproxy in TCP mode": haproxy("mode tcp"),
    "apache2 without headers": apache("ProxyAddHeaders Off"),
}
TELLING = {
    "nginx with X-Forwarded-For": nginx(APPENDS),
    "nginx as root with X-Forwarded-For": nginx(APPENDS, "root"),
    "caddy bare": caddy(),
    "haproxy with forwardfor": haproxy("mode http\noption forwardfor"),
    "apache2 bare": apache(),
}
PROXIES = SILENT | TELLING
