"""Click parameter types: paths, numbers, sizes, durations, addresses and URLs."""

from __future__ import annotations

import ipaddress
import math
import os
import re
from typing import Any
from urllib.parse import urlsplit

import click

from raftchat.common import text_files
from raftchat.common.units import parse_duration_ms, parse_peer_url, parse_size


def expand_home(path: str) -> str:
    """Expand `~/x` and `~user/x` like a shell, unless the literal path exists.

    Earlier versions created a directory named `~` for `--data-dir=~/x`.
    """
    return path if os.path.lexists(path) else os.path.expanduser(path)


class GivenPath(click.Path):
    """A `click.Path` that expands `~` and explains permission errors.

    An empty path is a usage error: it usually comes from an unset variable, and would mean the current directory.
    """

    def convert(
        self, value: Any, param: click.Parameter | None, ctx: click.Context | None
    ) -> str | bytes | os.PathLike[str]:
        if not isinstance(value, str):
            self.fail(f"{value!r} is not a path; write it as text in quotes", param, ctx)
        if not value:
            self.fail("it is empty: does it come from a variable that is not set?", param, ctx)
        if value.endswith("\r") and not os.path.lexists(value):
            self.fail("it ends with a carriage return: save the file that sets it with Unix line ends", param, ctx)
        try:
            os.fsencode(value)
        except UnicodeEncodeError:
            self.fail("it has a letter that the locale's encoding lacks: set PYTHONUTF8=1", param, ctx)
        path = expand_home(value)
        if self.readable and path != "-" and (error := self._permission_error(path)) is not None:
            self.fail(text_files.explain(path, error), param, ctx)
        return super().convert(path, param, ctx)

    def _permission_error(self, path: str) -> PermissionError | None:
        try:
            os.stat(path)
        except PermissionError as error:
            return error if self.exists else None
        except OSError:
            return None
        return None if os.access(path, os.R_OK) else PermissionError()


class OptionalPath(GivenPath):
    """Converts to an absolute path, or keeps an empty text. The file may be missing: a node must start without it."""

    def __init__(self, *, dir_okay: bool = True) -> None:
        super().__init__(readable=False, dir_okay=dir_okay)

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        return "" if value == "" else os.path.abspath(str(super().convert(value, param, ctx)))


class Number(click.IntRange):
    """A whole number. Fractions and booleans from TOML are refused."""

    name = "number"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        if isinstance(value, bool) or (isinstance(value, float) and not value.is_integer()):
            self.fail(f"{value!r} is not a whole number", param, ctx)
        return super().convert(value, param, ctx)


class Rate(click.FloatRange):
    """A finite number: neither `nan` nor `inf`."""

    name = "number"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> float:
        rate = super().convert(value, param, ctx)
        if not math.isfinite(rate):
            self.fail(f"{value!r} is not a number", param, ctx)
        return rate


class Hosts(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    """Comma-separated addresses, or a list of them in TOML."""

    name = "address,address"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> list[str]:
        hosts = [str(host).strip() for host in (value if isinstance(value, list) else str(value).split(","))]
        if not all(hosts):
            self.fail("an address is empty; write 10.0.0.1,127.0.0.1", param, ctx)
        return hosts


class Networks(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    """Comma-separated IP addresses and networks of proxies, or a list of them in TOML. An empty text means none."""

    name = "address,network"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> tuple[str, ...]:
        given = value if isinstance(value, list | tuple) else str(value).split(",")
        networks = []
        for text in filter(None, (str(entry).strip() for entry in given)):
            try:
                interface = ipaddress.ip_interface(text)
            except ValueError:
                self.fail(f"{text!r} is not an IP address or a network; write 127.0.0.1,::1,10.0.0.0/24", param, ctx)
            network = interface.network
            if not network.prefixlen:
                self.fail(f"with {text}, every client could claim any address; name only your proxies", param, ctx)
            if int(interface.ip) != int(network.network_address):
                self.fail(f"{text} is ambiguous; write {interface.ip} or {network}", param, ctx)
            if isinstance(interface, ipaddress.IPv6Interface) and interface.ip.ipv4_mapped is not None:
                self.fail(f"write {text} in IPv4's own form, such as {interface.ip.ipv4_mapped}", param, ctx)
            networks.append(str(network))
        return tuple(networks)


class Size(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    """Bytes: `1048576`, `64MiB`, `1.5GB`."""

    name = "size"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        try:
            return parse_size(str(value))
        except ValueError as error:
            self.fail(str(error), param, ctx)


class Duration(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    """Milliseconds: `1000`, `500ms`, `2s`."""

    name = "duration"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        try:
            return parse_duration_ms(str(value), "ms")
        except ValueError:
            self.fail(f"{value!r} is not a duration; write 1000 (milliseconds), 500ms or 2s", param, ctx)


class Age(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    """Milliseconds: `30d`, `12h`. The unit is required, because a wrong guess would remove messages."""

    name = "age"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        text = str(value).strip()
        try:
            # `30M` may be meant as months, and would be read as minutes.
            if text.endswith("M") or (text.replace(".", "", 1).isdigit() and float(text)):
                raise ValueError
            return parse_duration_ms(text, "s")
        except ValueError:
            self.fail(f"{value!r} is not an age; write it with its unit: 90s, 15m, 12h or 30d", param, ctx)


class Lifetime(Age):
    """An `Age` as it was typed, for `ExpiresIn`. The API would read `7` as seconds."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        super().convert(value, param, ctx)
        return value


class PositiveSize(Size):
    """A size of at least one byte."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        size_bytes = super().convert(value, param, ctx)
        if size_bytes < 1:
            self.fail("must be at least 1 byte; leave the option out for no limit", param, ctx)
        return size_bytes


class PublicUrls(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    """Comma-separated URLs of nodes' HTTP interfaces as browsers see them: scheme, host and port, nothing else.

    They are normalised like a browser's `Origin` (RFC 6454, section 6.2): lower case, without the default port.
    """

    name = "url,url"
    _ORIGIN = re.compile(r"https?://(?:[A-Za-z0-9.-]+|\[[0-9A-Fa-f:.]+\])(?::[0-9]{1,5})?")

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> tuple[str, ...]:
        given = value if isinstance(value, list | tuple) else str(value).split(",")
        urls = tuple(str(url).strip().rstrip("/") for url in given)
        for url in urls:
            if not self._ORIGIN.fullmatch(url):
                self.fail(f"{url!r} is not a URL like http://chat-1.example.org:12380, without a path", param, ctx)
        return tuple(url.lower().removesuffix(":443" if url.startswith("https:") else ":80") for url in urls)


class PeerUrls(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    """Comma-separated URLs in order of node id; each `http://host:port` or all `https://…`.

    A removed id has an empty string, as in `http://a:1,,http://c:1`. At least one URL is required.
    """

    name = "url,url"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> list[str]:
        given = value if isinstance(value, list) else str(value).split(",")
        try:
            urls = [parse_peer_url(str(url)) if str(url).strip() else "" for url in given]
        except ValueError as error:
            self.fail(str(error), param, ctx)
        named = [url for url in urls if url]
        if not named:
            self.fail("there is no URL in it; write http://10.0.0.1:12379,http://10.0.0.2:12379", param, ctx)
        for url in named:
            if named.count(url) > 1:
                self.fail(
                    f"{url} is there twice; every node needs a peer URL of its own. If it was that of another node "
                    "before, leave the place of a node that was removed empty: URL1,URL2,,URL4",
                    param,
                    ctx,
                )
        if len({urlsplit(url).scheme for url in named}) > 1:
            self.fail("some are https:// and some http://; all nodes must use the same scheme", param, ctx)
        return urls
