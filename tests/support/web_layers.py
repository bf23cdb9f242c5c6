"""The layers of the web client, and the features that `main.js` mounts."""

import re

from tests.support.repository import ROOT

WEB = ROOT / "web"
CORE = (
    *("raftchat", "slots", "text", "state", "ui"),
    *("dialogs", "code", "files", "offline", "team", "writing"),
    *("frame", "people", "room", "pages", "route"),
)
"""Folders and top-level modules. Each may import only those before it."""


def features():
    """Return each feature's line in `main.js`, by its folder."""
    main = (WEB / "main.js").read_text()
    folders = dict(re.findall(r'import \{ (\w+) \} from "\./([\w-]+)/index\.js"', main))
    lines = main.partition("// The features.")[2].partition("\n\n")[0].splitlines()[1:]
    return {folders[line.partition("(")[0]]: line for line in lines}
