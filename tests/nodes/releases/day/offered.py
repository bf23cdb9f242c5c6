"""Lists what a release offers, from its own node, source and reference. Each item is named as the day names it."""

import re
import subprocess

from tests.support.released import ROOT


def offered_by(release, day):
    """Return each item with the pattern that a step of `day.succeeded` must match."""
    files = (release.build() / "raftchat/server").rglob("*.py")
    source = "\n".join(file.read_text() for file in files if file.name != "api.py")  # It has an example route.
    paths = day.openapi["paths"]
    routes = {f"{method.upper()} {path}" for path in paths for method in paths[path] if method != "parameters"}
    routes |= set(re.findall(r'(?m)^ *@api\.Route\(\s*"([A-Z]+ /[^"]*)"', source))  # OpenAPI leaves some out.
    sections = re.split(r"(?m)^## ", _reference(release, "websocket"))
    commands = re.findall(r"(?m)^#+ `(raft-chat(?: [a-z][a-z-]*)+)[ `]", _reference(release, "commands"))
    kinds = [
        [f"/ws?{parameter['name']}" for parameter in paths["/ws"]["get"]["parameters"]],
        [f"a node's {name}" for name in _frames(sections, "Frames from the node")],
        [f"a client's {name}" for name in _frames(sections, "Frames from the client")],
        [f"Slack's {name}" for name in re.findall(r'(?m)^@method\(\s*"([\w.]+)"', source)],
        [f"MCP's {name}" for name in day.tools],
    ]
    assert all([routes, commands, *kinds]), (
        "found no routes, commands, flags, frames, methods or tools: has their format changed?"
    )
    return (
        {name: re.escape(name) for names in kinds for name in names}
        | {name: f"{name}( .*)?" for name in commands}
        | {route: _pattern_of(route, routes) for route in routes}
    )


def _pattern_of(route, routes):
    """Return a pattern for the requests to this route, except those that a route without parameters takes."""
    pattern = re.sub(r"\\{\w+\\}", "[^/]+", re.sub(r"\\{\w+:path\\}", ".+", re.escape(route)))
    return "".join(f"(?!{re.escape(other)}$)" for other in routes if "{" not in other and other != route) + pattern


def _frames(sections, title):
    (section,) = (each for each in sections if each.startswith(title))
    return re.findall(r'(?m)^\| `\{(?:"RoomName":…,)?"(\w+)"', section)


def _reference(release, page):
    return subprocess.check_output(["git", "show", f"{release.commit}:docs/reference/{page}.md"], cwd=ROOT, text=True)
