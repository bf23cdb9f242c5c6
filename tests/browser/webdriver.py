"""Debian's Firefox and WebKit, driven by WebDriver commands.

Playwright drives only its own builds of them, and Selenium needs geckodriver, which Debian lacks. Firefox takes the
same commands over its Marionette protocol.
"""

from __future__ import annotations

import base64
import json
import os
import shutil
import socket
import subprocess
from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import httpx2
import psutil
import pytest

from tests.support.nodes.cluster import free_port
from tests.support.waiting import wait_for

ENTER, ESCAPE = "\ue007", "\ue00c"
TIMEOUT_S = 90
WINDOW = {"width": 1280, "height": 800}
_ELEMENT = "element-6066-11e4-a52e-4f735466cecf"
_COMMANDS = {
    "NewSession": "",
    "SetWindowRect": "/window/rect",
    "Navigate": "/url",
    "ExecuteScript": "/execute/sync",
    "ElementClick": "/element/{id}/click",
    "ElementSendKeys": "/element/{id}/value",
    "TakeScreenshot": "/screenshot",
}
"""Marionette's name of a command, and its path below a session."""
_SHOWN = """
const [selector, text] = arguments;
const isShown = (each) => each.type === "file" || each.getClientRects().length;
return [...document.querySelectorAll(selector)].find((each) => isShown(each) && each.textContent.includes(text));
"""
_WATCH = """
const note = (text) => (document.documentElement.dataset.errors += `${text}\\n`);
document.documentElement.dataset.errors ??= "";
addEventListener("error", (event) => note(event.message));
addEventListener("unhandledrejection", (event) => note(event.reason));
addEventListener("securitypolicyviolation", (event) => note(`${event.violatedDirective} ${event.blockedURI}`));
"""


class DriverError(Exception):
    pass


class Browser(ABC):
    @abstractmethod
    def send(self, command: str, **parameters: object) -> Any: ...

    def run(self, script: str, *arguments: object) -> Any:
        return self.send("ExecuteScript", script=script, args=arguments)

    def visit(self, url: str) -> None:
        """Load the page anew, and note its errors from then on."""
        self.send("Navigate", url="about:blank")
        self.send("Navigate", url=url)
        self.watch()

    def watch(self) -> None:
        self.run(_WATCH)

    def errors(self) -> list[str]:
        return str(self.run("return document.documentElement.dataset.errors")).splitlines()

    def screenshot(self) -> bytes:
        return base64.b64decode(self.send("TakeScreenshot"))

    def until(self, script: str, *arguments: object) -> Any:
        try:
            return wait_for(f"{script} {arguments}", lambda: self.run(script, *arguments), TIMEOUT_S / 2)
        except BaseException as error:
            error.add_note(f"Errors: {self.errors()}\nThe page says: {self.run('return document.body.innerText')}")
            raise

    def see(self, selector: str, text: str = "") -> str:
        """Wait for a shown element that contains the text. Returns its ID."""
        return str(self.until(_SHOWN, selector, text)[_ELEMENT])

    def click(self, selector: str, text: str = "") -> None:
        self.send("ElementClick", id=self.see(selector, text))

    def type(self, selector: str, keys: str) -> None:
        self.send("ElementSendKeys", id=self.see(selector), text=keys)


class _Firefox(Browser):
    def __init__(self, connection: socket.socket) -> None:
        self._stream = connection.makefile("rwb")
        self._receive()  # the greeting

    def _receive(self) -> Any:
        size = b""
        while (digit := self._stream.read(1)) not in (b":", b""):
            size += digit
        return json.loads(self._stream.read(int(size)))

    def send(self, command: str, **parameters: object) -> Any:
        if command == "ExecuteScript":
            parameters["sandbox"] = None  # the page's own globals, as in WebDriver
        body = json.dumps([0, 1, f"WebDriver:{command}", parameters]).encode()
        self._stream.write(b"%d:%s" % (len(body), body))
        self._stream.flush()
        _, _, error, result = self._receive()
        if error:
            raise DriverError(error["error"], error["message"])
        return result and result.get("value")


class _WebKit(Browser):
    def __init__(self, client: httpx2.Client) -> None:
        self._client = client
        self._session = "/session"

    def send(self, command: str, **parameters: object) -> Any:
        path = self._session + _COMMANDS[command].format(**parameters)
        answer = self._client.get(path) if command == "TakeScreenshot" else self._client.post(path, json=parameters)
        result = answer.json()["value"]
        if answer.is_error:
            raise DriverError(result["error"], result["message"])
        if command == "NewSession":
            self._session += f"/{result['sessionId']}"
        return result


def _program(name: str) -> str:
    return shutil.which(name) or pytest.skip(f"{name} is not installed")


@contextmanager
def _running(command: list[str], home: Path, **environment: str) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen(
        command, env={"PATH": os.environ["PATH"], "HOME": str(home), **environment}, stdout=subprocess.PIPE
    ) as process:
        try:
            yield process
        finally:
            for each in [*psutil.Process(process.pid).children(recursive=True), process]:
                with suppress(psutil.NoSuchProcess):
                    each.terminate()


def _connect(port: int) -> socket.socket:
    def attempt() -> socket.socket | None:
        with suppress(ConnectionRefusedError):
            return socket.create_connection(("127.0.0.1", port), TIMEOUT_S)
        return None

    return wait_for("the browser's driver", attempt, TIMEOUT_S)


@contextmanager
def display(home: Path, inside: Sequence[str] = ()) -> Iterator[str]:
    """Yields the name of a new X display."""
    with _running([*inside, _program("Xvfb"), "-displayfd", "1", "-screen", "0", "1440x900x24"], home) as screen:
        assert screen.stdout
        yield f":{int(screen.stdout.readline())}"


@contextmanager
def firefox(
    home: Path, inside: Sequence[str] = (), more: Mapping[str, object] | None = None, shown_on: str = ""
) -> Iterator[Browser]:
    """`RAFTCHAT_TEST_FIREFOX` names another one than Debian's, such as the oldest that should work.

    `inside`: the prefix for a network namespace with a DNS of its own, which the calling thread has entered.
    `more`: further preferences. `shown_on`: a `display`; without one it is headless.
    """
    program, port = _program(os.environ.get("RAFTCHAT_TEST_FIREFOX", "firefox-esr")), free_port()
    preferences = {
        "marionette.port": port,
        "network.dns.disabled": not inside,  # It reaches the node, and none of Mozilla's services.
        "ui.primaryPointerCapabilities": 6,  # a mouse: fine, and able to hover
        "ui.allPointerCapabilities": 6,
        **(more or {}),
    }
    lines = [f'user_pref("{name}", {json.dumps(value)});\n' for name, value in preferences.items()]
    (home / "user.js").write_text("".join(lines))
    command = [
        *inside,
        program,
        *([] if shown_on else ["--headless"]),
        "--marionette",
        "--no-remote",
        "--profile",
        str(home),
    ]
    with _running(command, home, **({"DISPLAY": shown_on} if shown_on else {})), _connect(port) as connection:
        browser = _Firefox(connection)
        browser.send("NewSession")
        browser.send("SetWindowRect", **WINDOW)
        yield browser


@contextmanager
def webkit(home: Path) -> Iterator[Browser]:
    """WebKitGTK has Safari's engine. It cannot run without a display."""
    driver, port = _program("WebKitWebDriver"), free_port()
    with (
        display(home) as shown_on,
        _running([driver, f"--port={port}"], home, DISPLAY=shown_on, WEBKIT_DISABLE_COMPOSITING_MODE="1"),
        httpx2.Client(base_url=f"http://127.0.0.1:{port}", timeout=TIMEOUT_S) as client,
    ):
        _connect(port).close()
        browser = _WebKit(client)
        browser.send("NewSession", capabilities={})
        yield browser
