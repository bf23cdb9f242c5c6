"""Makes the checkout's JavaScript client importable as its npm package, without npm."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

from scripts.client_packages import npm_manifest, npm_sources


def copy_npm_package(folder: Path) -> None:
    """The WebSocket of the tests' Node.js stands in for the package `ws`."""
    package, ws = folder / "node_modules/raft-chat-client", folder / "node_modules/ws"
    for each, manifest in ((package, npm_manifest()), (ws, {"type": "module", "exports": "./index.js"})):
        each.mkdir(parents=True)
        (each / "package.json").write_text(json.dumps(manifest))
    (ws / "index.js").write_text("export default WebSocket;")
    for source in npm_sources():
        shutil.copy(source, package)
