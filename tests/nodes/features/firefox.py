"""Debian's Firefox, driven by its own protocol Marionette, and a stand-in for Mozilla's push service.

Unlike WebDriver BiDi, Marionette reaches the browser's own windows, such as that of a notification.
"""

from __future__ import annotations

import json
import os
import signal
import socket
import subprocess
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import Any
from uuid import uuid4

import jwt
from cryptography.hazmat.primitives.asymmetric import ec
from websockets.exceptions import ConnectionClosed
from websockets.sync.server import ServerConnection, serve
from websockets.typing import Subprotocol

from raftchat.server.jobs.push.protocol import from_text, to_text
from tests.support.stand_ins.hook_receiver import Received
from tests.support.stand_ins.push_service import PushService
from tests.support.waiting import wait_for

PATIENCE_S = 120
_ELEMENT = "element-6066-11e4-a52e-4f735466cecf"
_PREFERENCES = {
    "marionette.port": 0,
    "dom.push.connection.enabled": True,
    "dom.push.testing.allowInsecureServerURL": True,
    "dom.push.testing.ignorePermission": True,
    "permissions.default.desktop-notification": 1,
    # Firefox draws notifications itself, and works although only loopback is there.
    "alerts.useSystemBackend": False,
    "network.manage-offline-status": False,
}


class MozillaService(PushService):
    """Takes pushes over HTTP, and hands them to Firefox over a WebSocket. It cannot read them."""

    def __init__(self) -> None:
        super().__init__()
        self.keys: dict[str, str] = {}
        """By channel: the VAPID key with which Firefox subscribed."""
        self._browser_id = uuid4().hex
        self._sockets = serve(self._talk, "127.0.0.1", 0, subprotocols=[Subprotocol("push-notification")])
        self.socket_url = f"ws://127.0.0.1:{self._sockets.socket.getsockname()[1]}/"
        threading.Thread(target=self._sockets.serve_forever, daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self._sockets.shutdown()
        super().__exit__()

    def _talk(self, firefox: ServerConnection) -> None:
        self._firefox = firefox
        with suppress(ConnectionClosed):
            for message in map(json.loads, firefox):
                kind, channel = message.get("messageType"), message.get("channelID")
                answer = {"messageType": kind, "status": 200, "channelID": channel}
                if kind == "hello":
                    firefox.send(json.dumps(answer | {"uaid": self._browser_id, "use_webpush": True}))
                elif kind == "register":
                    self.keys[channel] = message.get("key", "")
                    firefox.send(json.dumps(answer | {"pushEndpoint": f"{self.url}/{channel}"}))
                elif kind == "unregister":
                    self.keys.pop(channel, None)
                    firefox.send(json.dumps(answer))

    def end_subscriptions(self) -> None:
        """Firefox connects again, and learns from its new ID that the service has forgotten it."""
        self.keys, self._browser_id = {}, uuid4().hex
        self._firefox.close()

    def deliver(self, push: Received) -> None:
        """Raises unless its token is signed with the key of the subscription."""
        channel = push.path.removeprefix("/")
        token = push.headers["Authorization"].removeprefix("vapid t=").partition(",")[0]
        key = ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), from_text(self.keys[channel].rstrip("=")))
        jwt.decode(token, jwt.Key.load(key, "ES256"), audience=self.url, options={"require": ["exp", "sub"]})
        sealed = {"data": to_text(push.body), "headers": {"encoding": push.headers["Content-Encoding"]}}
        self._firefox.send(
            json.dumps({"messageType": "notification", "channelID": channel, "version": uuid4().hex, **sealed})
        )


class Firefox:
    def __init__(self, connection: socket.socket) -> None:
        self._connection, self._answers = connection, connection.makefile("rb")
        self._receive()
        self.ask("WebDriver:NewSession", acceptInsecureCerts=True)

    def close(self) -> None:
        self._answers.close()

    def _receive(self) -> Any:
        size = b""
        while (byte := self._answers.read(1)) not in b":":
            size += byte
        return json.loads(self._answers.read(int(size)))

    def ask(self, command: str, **parameters: object) -> Any:
        request = json.dumps([0, 1, command, parameters]).encode()
        self._connection.sendall(b"%d:%b" % (len(request), request))
        _, _, error, result = self._receive()
        assert not error, (command, error["message"])
        return result.get("value", result) if isinstance(result, dict) else result

    def run(self, script: str, *arguments: object) -> Any:
        return self.ask("WebDriver:ExecuteScript", script=script, args=arguments)

    def find(self, selector: str) -> str:
        """Waits until it is visible."""
        script = "const found = document.querySelector(arguments[0]); return found?.checkVisibility() ? found : null"
        return wait_for(selector, lambda: self.run(script, selector), PATIENCE_S)[_ELEMENT]

    def click(self, selector: str) -> None:
        self.ask("WebDriver:ElementClick", id=self.find(selector))

    def type(self, selector: str, text: str) -> None:
        self.ask("WebDriver:ElementSendKeys", id=self.find(selector), text=text.replace("\n", "\ue007"))

    @contextmanager
    def own_windows(self) -> Iterator[None]:
        """Meanwhile, commands go to the browser itself instead of a page."""
        self.ask("Marionette:SetContext", value="chrome")
        yield
        self.ask("Marionette:SetContext", value="content")


@contextmanager
def firefox(profile: Path, service: MozillaService) -> Iterator[Firefox]:
    preferences = _PREFERENCES | {"dom.push.serverURL": service.socket_url}
    lines = (f'user_pref("{name}", {json.dumps(value)});\n' for name, value in preferences.items())
    (profile / "user.js").write_text("".join(lines))
    command = ["firefox-esr", "--headless", "--marionette", "--remote-allow-system-access", "--profile", str(profile)]
    with subprocess.Popen(command, env=os.environ | {"HOME": str(profile)}, start_new_session=True) as process:
        try:
            told = profile / "MarionetteActivePort"
            port = int(wait_for("Firefox listens", lambda: told.exists() and told.read_text(), PATIENCE_S))
            with (
                socket.create_connection(("127.0.0.1", port), PATIENCE_S) as connection,
                closing(Firefox(connection)) as driven,
            ):
                yield driven
        finally:
            os.killpg(process.pid, signal.SIGKILL)
