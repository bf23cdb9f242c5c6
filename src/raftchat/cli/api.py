"""REST requests, shared options and error messages for the subcommands that talk to a running node."""

from __future__ import annotations

import json
import os
import re
import socket
import ssl
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any, NamedTuple
from urllib.parse import quote, urlsplit

import click

from raftchat import __version__
from raftchat.cli import admin_sockets, local_nodes, output
from raftchat.cli.node_options import DEFAULT_PORT
from raftchat.cli.param_types import expand_home
from raftchat.cli.settings import Setting
from raftchat.common import text_files
from raftchat.console.exits import RUNTIME
from raftchat.datadir.admin_handshake import CLOSED, NotAdmitted
from raftchat.net import blocking_http

DEFAULT_URL = f"http://127.0.0.1:{DEFAULT_PORT}"
"""The URL of a node that was started without --port."""
TIMEOUT_S = 30.0
PROBE_TIMEOUT_S = 3.0
ANSWER_SIZE_MAX = 1000
"""Bytes read when probing a server that may not be a node."""
SHOWN_MAX = 3
CHANGE_TIMEOUT_S = 180.0
"""For membership changes. It is long because the node has its own limit, which depends on its election timeout."""
WHO_ADMINISTERS = (
    "Root on a server needs no token. Elsewhere, and with --url, RAFTCHAT_TOKEN_FILE names the file of an "
    "administrator's token (`raft-chat token login`)."
)
"""A paragraph for the help of administrative commands."""
_LOG_IN = "`raft-chat token login NAME --out FILE`, then `export RAFTCHAT_TOKEN_FILE=FILE`"
_NEEDS_RIGHTS = (
    "login_required",
    "token_invalid",
    "loopback_only",
    "admin_only",
    "api_token",
    "factor_required",
    "registration_closed",
)
"""The refusals that a request through the admin socket would not get."""
_OF_A_PERSON = re.compile(r"/(me|login|logout|search)\b")
"""The paths that need an account, so that the admin socket does not help there."""


class RequestFailed(Exception):
    """The message is for the user. `code` is the API's error code, or empty. `detail` and `values` are the node's."""

    def __init__(self, message: str, code: str = "", detail: str = "", values: Mapping[str, Any] = {}) -> None:
        super().__init__(message)
        self.code = code
        self.detail = detail or message
        self.values = values


class StatusByDefault(click.Group):
    """The group itself takes no --url, which `calls --url … set` would then accept and ignore."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        lacks_command = not args or (args[0].startswith("-") and args[0] not in ctx.help_option_names)
        return super().parse_args(ctx, ["status", *args] if lacks_command and not ctx.resilient_parsing else args)


class _Request(NamedTuple):
    method: str
    path: str
    body: bytes | None
    headers: dict[str, str]


class _DiscoveredUrl(str):
    """The URL of a node on this machine, chosen because --url was not given."""

    notice = ""
    """Printed once, before the first request."""
    allows_socket = True
    """Whether requests without a token go by the node's admin socket."""
    ignores_token = False
    """Whether requests go by the admin socket even if the environment has a token."""


def node_of(data_dir: str) -> str | None:
    """The URL of the node that runs on this directory. Requests to it use the admin socket, and never a token.

    None if that node is stopped, or has not opened its socket yet.
    """
    if (node := admin_sockets.node_of(data_dir)) is None:
        return None
    url = _DiscoveredUrl(node.url)
    url.ignores_token = True
    return url


def over_http(url: str) -> str:
    """`url` for a command that acts as a guest if it has no token, even for root."""
    if not isinstance(url, _DiscoveredUrl):
        return url
    copy = _DiscoveredUrl(url)
    copy.notice, copy.allows_socket = url.notice, False
    return copy


def example(*lines: str) -> str:
    """Format examples as a help epilog that click does not rewrap."""
    return "\n".join(["\b", "Example:" if len(lines) == 1 else "Examples:", *(f"  {line}" for line in lines)])


json_array_option = click.option("--json", "as_json", is_flag=True, help="Print the result as a JSON array.")


def url_option(function: Any) -> Any:
    return click.option(
        "--url",
        cls=Setting,
        envvar="RAFTCHAT_URL",
        metavar="URL",
        callback=lambda ctx, param, url: _discover() if url is None else checked_url(ctx, param, url),
        help=f"HTTP API of any node. By default, the command tries port {DEFAULT_PORT} of this machine. If no node "
        "answers there, it uses and names a node of this machine that is run by root, a system account or you.  "
        "[default: RAFTCHAT_URL, else the node on this machine]",
    )(function)


def checked_url(ctx: click.Context, param: click.Parameter, url: str) -> str:
    url = url.strip()
    try:
        parts = urlsplit(url)
        is_url = parts.scheme in ("http", "https") and parts.hostname and parts.port != 0
    except ValueError:
        is_url = False
    if is_url:
        return url.rstrip("/")
    raise click.BadParameter(f"{url!r} is not a URL; write it as http://127.0.0.1:12380", ctx, param)


def _discover() -> _DiscoveredUrl:
    """Choose a node on this machine. Raises ClickException.

    The default port wins if a node is there. Otherwise the first trusted node is used, if all trusted nodes belong to
    one cluster. Nodes that serve no loopback address count only if there is no other. Among several clusters,
    RAFTCHAT_DATA_DIR chooses, because --url would bypass the admin socket.
    """
    nodes = local_nodes.running()
    if not any(node.is_trusted for node in nodes):
        nodes += [node for node in admin_sockets.running() if node.is_trusted]
    trusted = [node for node in nodes if node.is_trusted]
    has_choice = len({node.cluster for node in trusted}) > 1
    if has_choice and (data_dir := os.environ.get("RAFTCHAT_DATA_DIR")):
        if (chosen := admin_sockets.node_of(expand_home(data_dir))) is None:
            raise click.ClickException(f"no node that you may administer runs on {data_dir} (RAFTCHAT_DATA_DIR)")
        return _DiscoveredUrl(chosen.url)
    if not nodes or any(node.url == DEFAULT_URL for node in trusted) or _is_node(DEFAULT_URL):
        return _DiscoveredUrl(DEFAULT_URL)
    others = [f"{node.url} (user {node.uid})" for node in nodes if not node.is_trusted]
    left_out = ", ".join(others[:SHOWN_MAX]) + ", …" * (len(others) > SHOWN_MAX)
    if not trusted:
        raise click.ClickException(f"only other users run nodes on this machine; choose one with --url: {left_out}")
    if has_choice:
        places = ", ".join(node.url for node in trusted)
        raise click.UsageError(
            f"nodes of several clusters run on this machine; choose one with --url: {places}. "
            "To administer one without a token, name its data directory in RAFTCHAT_DATA_DIR instead"
        )
    found = _DiscoveredUrl(trusted[0].url)
    found.notice = f"Asking node {trusted[0].id}, which runs on this machine: {found}"
    if others:
        found.notice += f". Not asked without --url, as other users run them: {left_out}"
    return found


def local_cluster() -> list[str]:
    """The node that `_discover` chooses, then the other trusted nodes of its cluster on this machine.

    Raises RequestFailed if there is no node, so that nobody waits for one.
    """
    first = _discover()
    trusted = [node for node in local_nodes.running() if node.is_trusted]
    clusters = {node.cluster for node in trusted if node.url == first}
    if not clusters:
        ask(first, "/livez", as_guest=True)
    elif first.notice:
        output.echo(first.notice, err=True)
    return [first, *(_DiscoveredUrl(node.url) for node in trusted if node.cluster in clusters and node.url != first)]


def _is_node(url: str) -> bool:
    """Whether raft-chat answers at `url`. A timeout counts as yes, so that a busy node is not skipped."""
    try:
        sock = blocking_http.connect(url, PROBE_TIMEOUT_S)
        response = blocking_http.request(sock, "GET", f"{url}/livez", size_max_bytes=ANSWER_SIZE_MAX)
        return bool(json.loads(response.body) == {"Live": True})
    except (OSError, ValueError) as error:
        return isinstance(error, TimeoutError)


def token_headers() -> dict[str, str]:
    """The Authorization header, if there is a token. Raises RequestFailed."""
    return {} if (found := token()) is None else {"Authorization": f"Bearer {found}"}


def token() -> str | None:
    """The token from RAFTCHAT_TOKEN or RAFTCHAT_TOKEN_FILE, if one is set. Raises RequestFailed.

    There is no flag for the token, because every user of the machine can read a command line.
    """
    token, source = os.environ.get("RAFTCHAT_TOKEN"), "RAFTCHAT_TOKEN"
    path = os.environ.get("RAFTCHAT_TOKEN_FILE")
    if token is None and path is not None:
        token, source = _read_token(path), f"{path} (RAFTCHAT_TOKEN_FILE)"
    if token is None:
        return None
    token = token.strip().lstrip("\ufeff")
    if not token:
        raise RequestFailed(f"{source} is empty; get a token with `raft-chat token login NAME`, or unset it")
    if not token.isascii() or not token.isprintable():
        raise RequestFailed(f"{source} contains no token; a token is one word: rct_…")
    return token


def _read_token(path: str) -> str:
    """Read the file only once per command, because it may be a pipe. Raises RequestFailed."""
    context = click.get_current_context(silent=True)
    known: dict[str, str] = {} if context is None else context.meta.setdefault("raftchat.tokens", {})
    if path not in known:
        try:
            known[path] = text_files.read(expand_home(path))
        except text_files.Unreadable as error:
            raise RequestFailed(f"the token's file {error}") from None
    return known[path]


@contextmanager
def exit_on_error() -> Iterator[None]:
    """Turn `RequestFailed` into one line on stderr and an exit code."""
    try:
        yield
    except RequestFailed as error:
        output.echo(f"Error: {error}", err=True, is_bad=True)
        raise SystemExit(RUNTIME) from None


def ask(
    url: str,
    path: str,
    method: str = "GET",
    body: bytes | None = None,
    timeout_s: float = TIMEOUT_S,
    *,
    as_guest: bool = False,
) -> Any:
    """Send a request and return the JSON answer, or None if it is empty. `as_guest`: send no token. Raises
    RequestFailed."""
    return _answer(url, path, method, body, timeout_s, as_guest=as_guest)[0]


def send(
    url: str,
    path: str,
    method: str,
    body: dict[str, Any] | None = None,
    *,
    as_guest: bool = False,
    timeout_s: float = TIMEOUT_S,
) -> Any:
    """Like `ask`, with a JSON body."""
    return ask(url, path, method, b"" if body is None else json.dumps(body).encode(), timeout_s, as_guest=as_guest)


def user_path(name: str) -> str:
    return f"/users/{quote(name, safe='')}"


def ask_page(url: str, path: str) -> tuple[Any, bool]:
    """The JSON of one page, and whether its Link header says that there is another. Raises RequestFailed."""
    page, link = _answer(url, path)
    return page, 'rel="next"' in link


def ask_pages(url: str, path: str) -> Iterator[Any]:
    """The JSON of a page, and of those that follow by its Link header. Raises RequestFailed."""
    while path:
        page, link = _answer(url, path)
        yield page
        path = following[1] if (following := re.search(r'<(/[^>]*)>; rel="next"', link)) else ""


def require_object(url: str, answer: Any, *members: str) -> dict[str, Any]:
    """Return `answer` if it is an object with these members. Otherwise raise RequestFailed."""
    if not isinstance(answer, dict) or not answer.keys() >= set(members):
        raise RequestFailed(f"the server at {url} is not raft-chat")
    return answer


def require_objects(url: str, answer: Any, *members: str) -> list[dict[str, Any]]:
    """Return `answer` if it is a list of objects with these members. Otherwise raise RequestFailed."""
    return [require_object(url, item, *members) for item in (answer if isinstance(answer, list) else [None])]


def _answer(
    url: str,
    path: str,
    method: str = "GET",
    body: bytes | None = None,
    timeout_s: float = TIMEOUT_S,
    *,
    as_guest: bool = False,
) -> tuple[Any, str]:
    if isinstance(url, _DiscoveredUrl) and url.notice:
        output.echo(url.notice, err=True)
        url.notice = ""
    sends_token = not as_guest and not (isinstance(url, _DiscoveredUrl) and url.ignores_token)
    # The User-Agent becomes the label of a login session.
    headers = {"User-Agent": f"raft-chat {__version__}"} | (token_headers() if sends_token else {})
    request = _Request(method, path, body, headers)
    try:
        if isinstance(url, _DiscoveredUrl) and url.allows_socket and not as_guest and "Authorization" not in headers:
            return _exchange_without_token(url, request, timeout_s)
        if as_guest or "Authorization" in headers:
            return _exchange(url, request, timeout_s)
        return _exchange_at_given_url(url, request, timeout_s)
    except (OSError, ValueError) as error:
        raise RequestFailed(_no_answer(url, error)) from None


def _exchange_at_given_url(url: str, request: _Request, timeout_s: float) -> tuple[Any, str]:
    """Ask over HTTP. Before the setup no token can exist, so a node of this machine is then asked by its socket."""
    try:
        return _exchange(url, request, timeout_s)
    except RequestFailed as error:
        local_url = url.replace("//localhost:", "//127.0.0.1:")
        if error.code != "loopback_only" or (sock := _admin_connection(local_url, timeout_s)[0]) is None:
            raise
    return _exchange(url, request, timeout_s, sock)


def _exchange_without_token(url: str, request: _Request, timeout_s: float) -> tuple[Any, str]:
    """Use the node's admin socket. If it has none or does not admit this process, ask as a guest over HTTP."""
    sock, refusal = _admin_connection(url, timeout_s)
    if sock is None:
        try:
            return _exchange(url, request, timeout_s, refusal=refusal)
        except RequestFailed as error:
            # A starting node opens its port before its admin socket.
            if error.code not in _NEEDS_RIGHTS or (sock := _admin_connection(url, timeout_s)[0]) is None:
                raise
    try:
        return _exchange(url, request, timeout_s, sock)
    except ConnectionResetError:  # Over TCP, this would be taken for a port that expects TLS.
        raise ConnectionAbortedError(CLOSED) from None


def _admin_connection(url: str, timeout_s: float) -> tuple[socket.socket | None, str]:
    """A connection to the admin socket or None, and the reason if its handshake failed. Raises OSError."""
    try:
        return admin_sockets.connect(url, timeout_s), ""
    except NotAdmitted as error:
        return None, str(error)
    except ConnectionResetError:
        raise ConnectionAbortedError(CLOSED) from None


def _exchange(
    url: str, request: _Request, timeout_s: float, sock: socket.socket | None = None, *, refusal: str = ""
) -> tuple[Any, str]:
    """Send the request over the admin socket `sock`, or else to `url`. Return the JSON and the Link header."""
    connection = sock or blocking_http.connect(url, timeout_s, tls_context(url))
    response = blocking_http.request(connection, request.method, url + request.path, request.headers, request.body)
    if response.status // 100 == 2:
        return json.loads(response.body) if response.body else None, response.headers.get("link", "")
    # Following it would turn a POST into a GET that seems to succeed, and could send the token to another host.
    if response.status // 100 == 3 and (place := response.headers.get("location")):
        raise RequestFailed(f"{url} answers {response.status}: it redirects to {place}; use that as --url")
    problem = _problem(response)
    detail, code = with_remedy(*problem), problem.code
    if code == "login_required" and sock is not None:
        raise RequestFailed(_needs_a_person(request.path), code)
    # Only a leader can tell that a token has expired, so without one `status` would recommend itself.
    lacks_rights = code in _NEEDS_RIGHTS or (code == "no_leader" and request.path == "/raft")
    if lacks_rights and sock is None and (advice := _way_without_token(url, request.path, refusal)):
        detail = f"{detail.rstrip('.')}. {advice}"
    raise RequestFailed(f"{url} answers {response.status}: {detail}", code, problem.detail, problem.values)


def _needs_a_person(path: str) -> str:
    """The error for root, who has no account, at a path that needs one."""
    if path.startswith(("/me/tokens", "/me/sessions", "/me/grants")):
        how = "as an argument" if path.startswith("/me/grants") else "with --user"
        return f"root has no account here. Name one {how}, or log in: {_LOG_IN}"
    return f"root has no account here, and only a person can do this. Log in: {_LOG_IN}"


def _way_without_token(url: str, path: str, refusal: str) -> str:
    """Advice on how to reach the admin socket. Empty if that would not help, or this machine has none."""
    if refusal:
        return f"Or run this where the node runs, such as in its container. The admin socket failed here: {refusal}."
    if _OF_A_PERSON.match(path):
        return ""
    nodes = [node for node, _ in admin_sockets.find() if node.is_trusted or node.url == DEFAULT_URL]
    has_choice = len({node.cluster for node in nodes}) > 1
    # A public name may lead to this machine's node. Another port of this machine does not.
    if (asked := urlsplit(url)).hostname in ("localhost", "127.0.0.1", "::1"):
        nodes = [node for node in nodes if urlsplit(node.url).port == asked.port]
    if not nodes:
        return ""
    steps = [] if any(map(admin_sockets.may_use, nodes)) else ["with sudo"]
    context = click.get_current_context(silent=True)
    if context is not None and context.get_parameter_source("url") is click.core.ParameterSource.COMMANDLINE:
        steps.append("without --url")
    if names := [name for name in ("RAFTCHAT_URL", "RAFTCHAT_TOKEN", "RAFTCHAT_TOKEN_FILE") if os.environ.get(name)]:
        steps.append(f"after `unset {' '.join(names)}`")
    if has_choice and steps:
        steps.append("with its data directory in RAFTCHAT_DATA_DIR")
    return f"Or administer this machine's node without a token: run this {', '.join(steps)}." if steps else ""


def _no_answer(url: str, reason: Exception) -> str:
    """Describe a failed connection and its remedy."""
    if isinstance(reason, ssl.SSLCertVerificationError):
        remedy = "to trust your own certificate authority, set SSL_CERT_FILE=ca.pem"
        if "mismatch" in reason.verify_message:
            remedy = "use --url with a host that the certificate names"
        return f"the certificate at {url} is not accepted ({reason.verify_message}); {remedy}"
    if isinstance(reason, ssl.SSLError) and url.startswith("https:"):
        return f"{url} does not speak HTTPS: use --url http:{url.partition(':')[2]}"
    if isinstance(reason, ConnectionResetError) and url.startswith("http:"):
        return f"{url} ends the connection; if that node has a certificate, use --url https:{url.partition(':')[2]}"
    detail = getattr(reason, "strerror", None) or reason
    if isinstance(url, _DiscoveredUrl) and isinstance(reason, ConnectionRefusedError) and _has_service():
        return "this server's node is not running. `journalctl -e -u raft-chat` says why"
    if isinstance(url, _DiscoveredUrl) and url == DEFAULT_URL:
        return f"no node runs on this machine, nor answers at {url} ({detail}); name a node with --url"
    return f"no node answers at {url} ({detail}); set --url to the URL that a node printed when it started"


def _has_service() -> bool:
    from raftchat.cli import systemd  # It imports asyncio, which would delay every command.

    return (systemd.UNIT_DIRECTORY / systemd.NODE).exists()


def tls_context(url: str) -> ssl.SSLContext | None:
    """The TLS context for `url`; None for the default one.

    The certificate of a discovered node is not verified, because certificates rarely cover loopback addresses. The
    kernel has already identified the node's user (`local_nodes.py`).
    """
    return blocking_http.unverified_context() if isinstance(url, _DiscoveredUrl) and url.startswith("https:") else None


class _Problem(NamedTuple):
    detail: str
    code: str = ""
    values: Mapping[str, Any] = {}
    retryable: bool = False


def _problem(response: blocking_http.Response) -> _Problem:
    """Parse a problem document. Any other answer gets the detail that the client gives it."""
    try:
        sent = json.loads(response.body)
        code, values = str(sent.get("code", "")), {**sent.get("values", {})}
        return _Problem(str(sent["detail"]), code, values, bool(sent.get("retryable")))
    except ValueError, KeyError, TypeError, AttributeError:
        from raftchat.client.errors import parse_problem  # Imported late, because it would delay every command.

        content_type = response.headers.get("content-type", "")
        return _Problem(parse_problem(response.status, response.reason, content_type, response.body).detail)


def with_remedy(detail: str, code: str, values: Mapping[str, Any], retryable: bool = False) -> str:
    """A problem's detail, with advice for the command line in place of that for programs."""
    if "how_to_log_in" in values:
        return detail.replace(str(values["how_to_log_in"]), f"{_LOG_IN}.")
    if code in ("login_required", "token_invalid") and values.get("cause") != "bot_token":
        return f"{detail.rstrip('.')}: {_LOG_IN}"
    if code == "code_required":
        return "This account has a second factor: give --code. With only a passkey, get a code in the web client."
    if code == "login_failed":
        detail += " An administrator can make a link that sets a new one: `raft-chat user reset-link NAME`."
    if code == "factor_required":
        detail += " Or run `raft-chat factor add-app`."
    if code == "access_ended":
        detail += " Run `raft-chat user role NAME external --until DAY`."
    if code == "no_leader":
        detail += " `raft-chat status` shows which nodes are missing."
    return f"{detail} This may be tried again." if retryable else detail
