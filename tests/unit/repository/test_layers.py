"""The imports follow the layers of docs/dev/architecture.md."""

from __future__ import annotations

import ast
import re

import pytest

from tests.support.repository import ROOT
from tests.unit.repository.sources import imported, modules

ANY = {"common", "config", "languages", "net"}
"""The packages that every package may import, unless that makes a cycle."""
PACKAGES = {
    "common": "",
    "config": "",
    "languages": "",
    "console": "",
    "log": "",
    "_log": "log",
    "table": "log",
    "datadir": "table _log log console",
    "raft": "",
    "chat": "table",
    "slack_text": "chat",
    "mail_text": "chat slack_text",
    "file_text": "",
    "search": "chat datadir _log log",
    "personal_data": "chat search _log",
    "transcript": "chat search _log",
    "net": "chat datadir",
    "ipc": "console",
    "bucket": "chat ipc net",
    "maintenance": "table chat datadir _log console",
    "peers": "raft chat datadir ipc maintenance _log console",
    "node": "bucket search raft chat datadir peers maintenance ipc _log console",
    "server": "chat slack_text mail_text file_text search personal_data transcript datadir ipc _log log console",
    "supervisor": "datadir peers ipc console",
    "backup": "table search raft chat datadir maintenance _log log",
    "import_export": "bucket backup personal_data transcript chat slack_text datadir ipc _log console",
    "client": "",
    "cli": "bucket node supervisor backup datadir peers ipc chat _log console import_export transcript client table",
    "__main__": "cli",
    "__init__": "",
}
"""What each package of `raftchat` may import besides `ANY`."""
SERVER_LAYERS = ("core", "jobs", "drivers")
"""The folders of `server/`. Each may import only those before it. The modules beside them assemble a worker."""
CORE = {
    "http": "",
    "http_client": "",
    "monitoring": "",
    "services": "http monitoring",
    "access": "http services",
    "views": "http services",
    "links": "services http_client",
    "feeds": "http services views",
    "files": "http services access",
    "factors": "http services access",
    "bot_endpoints": "http services files",
    "mail": "http http_client services access bot_endpoints",
    "actions": "http services access views feeds files factors bot_endpoints",
    "calls": "http services access bot_endpoints actions",
    "__init__": "",
}
"""What each part of `server/core/` may import of the others."""
PURE = {"raft", "chat", "slack_text", "table", "log", "_log", "config", "common.units"}

STATE_AS_TYPE = "if TYPE_CHECKING:\n    from raftchat.chat.state import ChatState\n"


def is_in(module: str, *packages: str) -> bool:
    return any(f"{module}.".startswith(f"raftchat.{package}.") for package in packages)


def imports_between_parts(package: str) -> dict[tuple[str, str], str]:
    """Return one example of an import for each ordered pair of the package's folders and modules."""
    known, found = modules(), {}

    def part(module: str) -> str:
        return [*module.split("."), "__init__"][package.count(".") + 1]

    for module, path in known.items():
        if f"{module}.".startswith(f"{package}."):
            for name in imported(path, module):
                while name and name not in known:  # It is a name inside a module, or not ours.
                    name = name.rpartition(".")[0]
                if name.startswith(f"{package}.") and part(name) != part(module):
                    found[part(module), part(name)] = f"{module} imports {name}"
    assert found
    return found


def cycles(imports: dict[str, set[str]]) -> list[str]:
    """Return what cannot be put into an order in which everything comes after what it imports."""
    left = {name: set(others) & imports.keys() - {name} for name, others in imports.items()}
    while free := {name for name, others in left.items() if not others & left.keys()}:
        left = {name: others for name, others in left.items() if name not in free}
    return sorted(left)


def test_modules_have_no_import_cycle() -> None:
    """The one exception: the state lists its parts, and their methods take it. They import it for mypy only."""
    known = modules()
    files = {module: imported(path, module) for module, path in known.items()}
    for module, names in files.items():
        # A module that takes another one out of its own package names that package, too.
        names -= {name for name in names if module.startswith(f"{name}.")}
        if module.startswith("raftchat.chat.") and STATE_AS_TYPE in known[module].read_text():
            names.remove("raftchat.chat.state")
    assert not cycles(files)


@pytest.mark.parametrize("package", ["raftchat", "raftchat.server.jobs", "raftchat.server.drivers"])
def test_folders_have_no_import_cycle(package: str) -> None:
    pairs = imports_between_parts(package)
    assert not cycles({part: {there for here, there in pairs if here == part} for part, _ in pairs})


def test_packages_import_only_what_the_architecture_allows() -> None:
    pairs = imports_between_parts("raftchat")
    assert not [each for (here, there), each in pairs.items() if there not in ANY | {*PACKAGES[here].split()}]


def test_architecture_page_lists_each_package_in_or_above_the_layers_that_it_imports() -> None:
    table = (ROOT / "docs/dev/architecture.md").read_text().partition("| layer | package |")[2].partition("\n\n")[0]
    depth, depths = 0, {}
    for layer, packages in re.findall(r"^\|([^|]*)\| (`[^|]*)\|", table, re.M):
        depth += bool(layer.strip())
        depths |= dict.fromkeys(re.findall(r"`(\w+)", packages), depth)
    assert depths.keys() == PACKAGES.keys() - {"__main__", "__init__"}
    pairs = imports_between_parts("raftchat")
    assert not [each for (here, there), each in pairs.items() if depths.get(here, 0) > depths[there]]


def test_server_imports_point_from_drivers_to_jobs_to_the_core() -> None:
    folders = {module.split(".")[2] for module in modules() if is_in(module, "server") and module.count(".") > 2}
    assert folders == set(SERVER_LAYERS)

    def height(part: str) -> int:
        return SERVER_LAYERS.index(part) if part in SERVER_LAYERS else len(SERVER_LAYERS)

    pairs = imports_between_parts("raftchat.server")
    assert not [each for (here, there), each in pairs.items() if height(here) < height(there)]


def test_parts_of_the_servers_core_import_only_those_below_them() -> None:
    pairs = imports_between_parts("raftchat.server.core")
    assert not [each for (here, there), each in pairs.items() if there not in CORE[here].split()]


def test_no_other_protocol_imports_the_rest_routes() -> None:
    pairs = imports_between_parts("raftchat.server.drivers")
    assert {here for here, there in pairs if there == "routes"} <= {"admission", "openapi"}


def test_actions_know_no_http() -> None:
    """Of `server/core/http/` they take only the errors, and name those by their codes."""
    http = re.compile(r"starlette|uvicorn|websockets|http\b|raftchat\.server\.core\.http(?!\.problems|\.unknown_names)")
    wrong = []
    for module, path in modules().items():
        if is_in(module, "server.core.actions"):
            wrong += [f"{module} imports {name}" for name in imported(path, module) if http.match(name)]
            for node in ast.walk(ast.parse(path.read_text())):
                name = getattr(node, "id", None) or getattr(node, "attr", None) or getattr(node, "arg", None)
                if name in ("scope", "request", "headers", "status"):
                    wrong.append(f"{module} uses {name}")
    assert not wrong, wrong


def test_the_pure_packages_never_touch_asyncio_threads_clocks_or_sockets() -> None:
    """Of `random` they may name the type that is passed in. The log has a lock, as its syncs are waited for in another
    thread. Of nothing else here anything at all."""
    forbidden = {"asyncio", "threading", "socket", "selectors", "uvloop", "random", "time", "subprocess"}
    wrong = []
    for module, path in modules().items():
        if is_in(module, *PURE):
            names = imported(path, module)
            if "random.Random" in names:
                names -= {"random", "random.Random"}
            if is_in(module, "log", "_log"):
                names -= {"threading"}
            wrong += [f"{module} imports {name}" for name in names if name.split(".")[0] in forbidden]
    assert not wrong, wrong
