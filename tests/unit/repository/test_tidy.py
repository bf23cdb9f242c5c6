"""The source follows docs/architecture.md: imports, dead files, links, names, versions."""

from __future__ import annotations

import ast
import re
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

from raftchat import __version__
from raftchat.server.core.feeds.feed import declared_feeds
from raftchat.server.drivers.routing import declared_routes
from tests.sim.mutants.planted import MUTANTS
from tests.support import known_faults
from tests.support.released import RELEASES
from tests.support.repository import ROOT, listed

PACKAGE = ROOT / "src" / "raftchat"

DRIVERS = {"server.routes", "server.websocket", "server.fast_path", "server.hooks", "server.mcp", "server.slack"}
BELOW_DRIVERS = {
    *("chat", "slack_text", "ipc", "server.http", "server.services", "server.access"),
    *("server.actions", "server.views", "server.feeds", "server.bot_endpoints"),
}
# What each package may import of ours, besides itself and `FOR_ALL`. None of it makes a circle.
MAY_IMPORT = {
    "log": set(),
    "_log": {"log"},
    "raft": set(),
    "table": {"log"},
    "chat": {"table"},
    "slack_text": {"chat"},
    "console": set(),
    "config": set(),
    "units": set(),
    "languages": set(),
    "spreadsheet": set(),
    "join_token": set(),
    "way_back": set(),
    "probe_answer": set(),
    "dns_steps": {"chat", "dialling"},
    "public_ports": set(),
    "retry_after": set(),
    "watched_threads": set(),
    "dialling": set(),
    "url_handler": set(),
    "client": set(),
    "ipc": {"console"},
    "datadir": {"table", "_log", "log", "console", "text_files"},
    "text_files": set(),
    "certificates": {"datadir", "text_files"},
    "search": {"watched_threads", "chat", "datadir", "_log", "log"},
    "maintenance": {"table", "chat", "datadir", "_log", "console"},
    "peers": {
        *("raft", "chat", "datadir", "ipc", "maintenance", "certificates", "_log", "console"),
        "text_files",
    },
    "node": {
        *("certificates", "search", "raft", "chat", "datadir", "peers", "maintenance", "ipc", "_log", "console"),
        "watched_threads",
    },
    "supervisor": {"datadir", "peers", "ipc", "certificates", "console"},
    "backup": {"table", "search", "raft", "chat", "datadir", "maintenance", "_log", "log"},
    "import_export": {"backup", "chat", "slack_text", "datadir", "_log", "console", "text_files"},
    "server.http": {"chat", "ipc"},
    "server.monitoring": {"chat", "ipc", "certificates"},
    "server.services": {
        "search",
        "datadir",
        "console",
        "_log",
        "chat",
        "ipc",
        "log",
        "server.http",
        "server.monitoring",
    },
    "server.access": {"chat", "ipc", "server.http", "server.services"},
    "server.files": {"chat", "datadir", "ipc", "server.http", "server.services", "server.access"},
    "server.bot_endpoints": {"chat", "datadir", "server.http", "server.services", "server.files"},
    "server.web_bundle": set(),
    "server.feeds": {"chat", "server.http", "server.services", "server.views"},
    "server.factors": {"chat", "server.http", "server.services", "server.access"},
    "server.actions": BELOW_DRIVERS | {"server.files", "server.factors"},
    "server.views": {"_log", "chat", "ipc", "log", "search", "server.http", "server.services"},
    "server.routes": {
        "dns_steps",
        "server.mcp",
        "server.oauth",
        "server.links",
        "server.bot_endpoints",
        "server.health",
        "server.outage",
        "server.reachability",
        "server.turns",
        "server.domain",
        *("server.actions", "server.views", "server.hooks", "server.outgoing", "server.oidc", "server.push"),
        "server.feeds",
        "server.files",
        "server.factors",
        "server.slack",
        "slack_text",
        "search",
        "chat",
        "ipc",
        "_log",
        "server.http",
        "server.services",
        "server.access",
        "server.web_bundle",
        "server.monitoring",
    },
    "server.outgoing": {
        "_log",
        "chat",
        "certificates",
        "text_files",
        "server.http",
        "server.services",
        "server.access",
    },
    "server.links": {"chat", "server.services", "server.outgoing"},
    "server.oidc": BELOW_DRIVERS | {"server.outgoing", "text_files"},
    "server.push": {
        "chat",
        "search",
        "server.http",
        "server.services",
        "server.access",
        "server.actions",
        "server.views",
        "server.outgoing",
    },
    "server.hooks": BELOW_DRIVERS | {"server.outgoing", "server.slack"},
    "server.slack": BELOW_DRIVERS | {"server.files", "server.websocket", "server.outgoing", "_log"},
    "server.websocket": BELOW_DRIVERS | {"_log"},
    "server.mcp": BELOW_DRIVERS,
    "server.oauth": BELOW_DRIVERS,
    "server.reachability": BELOW_DRIVERS | {"datadir", "server.files", "server.domain"},
    "server.health": BELOW_DRIVERS
    | {"server.hooks", "server.domain", "server.files", "server.reachability", "datadir", "_log"},
    "server.outage": BELOW_DRIVERS
    | {"datadir", "server.files", "server.health", "server.outgoing", "server.push", "server.reachability"},
    "server.turns": BELOW_DRIVERS | {"server.health"},
    "server.timer": BELOW_DRIVERS | {"_log"},
    "server.domain": {"chat", "certificates", "text_files", "server.http", "server.services", "server.access"},
    "server.fast_path": BELOW_DRIVERS | {"log"},
    "server": {
        "server.reachability",
        "server.bot_endpoints",
        "dns_steps",
        *("chat", "datadir", "ipc", "certificates", "_log", "console", "server.http", "server.services"),
        *("server.access", "server.routes", "server.websocket", "server.fast_path", "server.hooks", "server.oauth"),
        *("server.slack", "server.monitoring", "server.outgoing", "server.push", "server.oidc", "search"),
        *("server.files", "server.health", "server.domain", "server.timer", "server.outage", "server.turns"),
    },
    "cli": {
        "dns_steps",
        *("node", "supervisor", "backup", "datadir", "peers", "ipc", "chat", "certificates", "_log", "console"),
        *("import_export", "text_files", "client", "table"),
    },
    "__main__": {"cli"},
    "__init__": set(),
}
FOR_ALL = {
    "languages",
    "config",
    "spreadsheet",
    "units",
    "retry_after",
    "dialling",
    "url_handler",
    "join_token",
    "way_back",
    "probe_answer",
    "public_ports",
}
NEVER_ASYNCIO = {"raft", "chat", "slack_text", "table", "log", "_log", "config", "units"}
ENTRY_POINTS = {"raftchat", "raftchat.__main__", "raftchat.cli", "raftchat.client"}

STATE_AS_TYPE = "if TYPE_CHECKING:\n    from raftchat.chat.state import ChatState\n"


def tracked(*patterns: str) -> list[Path]:
    return [path for path in listed(*patterns) if path.is_file() and not path.is_symlink()]


@cache
def modules() -> dict[str, Path]:
    """Dotted name → file, of everything importable in src."""
    found = {}
    for path in sorted([*PACKAGE.rglob("*.py"), *PACKAGE.rglob("*.pyx")]):
        parts = path.relative_to(PACKAGE.parent).with_suffix("").parts
        found[".".join(parts[:-1] if parts[-1] == "__init__" else parts)] = path
    return found


def statements(node: ast.AST) -> Iterator[ast.AST]:
    """All statements in a node, at any depth. `ast.walk` would also visit every expression."""
    for block in ("body", "orelse", "finalbody", "handlers", "cases"):
        for inner in getattr(node, block, ()):
            yield inner
            yield from statements(inner)


@cache
def import_statements(path: Path) -> list[ast.Import | ast.ImportFrom]:
    """Several tests ask, and parsing all sources takes seconds."""
    nodes = statements(ast.parse(path.read_text(), str(path)))
    return [node for node in nodes if isinstance(node, ast.Import | ast.ImportFrom)]


def imported(path: Path, module: str) -> set[str]:
    """Every module that a file names in an import, absolute. Of Cython, only what Python's grammar can read."""
    names: set[str] = set()
    if path.suffix == ".pyx":
        for line in path.read_text().splitlines():
            if match := re.match(r"\s*(?:from\s+([\w.]+)\s+)?(?:c?import)\s+([\w.]+)", line):
                names.add(match[1] or match[2])
        return names
    package = module if path.name == "__init__.py" else module.rpartition(".")[0]
    for node in import_statements(path):
        if isinstance(node, ast.Import):
            names.update(alias.name for alias in node.names)
        else:
            base = node.module or ""
            if node.level:
                parts = package.split(".")
                base = ".".join([*parts[: len(parts) - node.level + 1], *filter(None, [base])])
            names.add(base)
            names.update(f"{base}.{alias.name}" for alias in node.names)
    return names


@cache
def room(module: str) -> str:
    """The package, or the single module, below `raftchat` that a dotted name is in; those of `server` are its own."""
    parts = [*module.split("."), "__init__"][1:]
    inner = "/".join(parts[:2])
    return ".".join(parts[:2]) if parts[0] == "server" and (PACKAGE / inner).is_dir() else parts[0]


def circles(imports: dict[str, set[str]]) -> list[str]:
    """What cannot be put into an order in which everything comes after what it imports."""
    left = {name: set(others) & imports.keys() - {name} for name, others in imports.items()}
    while free := {name for name, others in left.items() if not others & left.keys()}:
        left = {name: others for name, others in left.items() if name not in free}
    return sorted(left)


def test_no_circles() -> None:
    """Neither between modules nor between packages, types included.

    The one exception: the state lists its parts, and their methods take it. They import it for mypy only.
    """
    known = modules()
    files = {module: imported(path, module) for module, path in known.items()}
    for module, names in files.items():
        # A module that takes another one out of its own package names that package, too.
        names -= {name for name in names if module.startswith(f"{name}.")}
        if module.startswith("raftchat.chat.") and STATE_AS_TYPE in known[module].read_text():
            names.remove("raftchat.chat.state")
    assert not circles(files)
    assert not circles({name: set(others) for name, others in MAY_IMPORT.items()})


def test_imports_point_the_way_the_architecture_says() -> None:
    known, wrong = modules(), []
    for module, path in known.items():
        here = room(module)
        assert here in MAY_IMPORT, f"{module}: say here what it may import"
        for name in imported(path, module):
            if name == "raftchat" or not name.startswith("raftchat."):
                continue
            there = room(name)
            if there in MAY_IMPORT and there not in {here, *FOR_ALL} | MAY_IMPORT[here]:
                wrong.append(f"{module} imports {name}")
    assert not wrong, wrong


def test_no_driver_imports_routes_and_no_action_imports_a_driver() -> None:
    """`test_imports_point_the_way_the_architecture_says` holds the source to the table; this holds the table."""
    assert not [driver for driver in DRIVERS if "server.routes" in MAY_IMPORT[driver]]
    assert not [name for name in BELOW_DRIVERS if MAY_IMPORT[name] & DRIVERS]


def test_actions_know_no_http() -> None:
    """Of `server/core/http/` they take only the errors, and name those by their codes."""
    http = re.compile(r"starlette|uvicorn|websockets|http\b|raftchat\.server\.http(?!\.problems)")
    wrong = []
    for module, path in modules().items():
        if room(module) == "server.actions":
            wrong += [f"{module} imports {name}" for name in imported(path, module) if http.match(name)]
            for node in ast.walk(ast.parse(path.read_text())):
                name = getattr(node, "id", None) or getattr(node, "attr", None) or getattr(node, "arg", None)
                if name in ("scope", "request", "headers", "status"):
                    wrong.append(f"{module} uses {name}")
    assert not wrong, wrong


def test_the_pure_rooms_never_touch_asyncio_threads_clocks_or_sockets() -> None:
    """Of `random` they may name the type that is passed in. The log has a lock, as its syncs are waited for in another
    thread. Of nothing else here anything at all."""
    forbidden = {"asyncio", "threading", "socket", "selectors", "uvloop", "random", "time", "subprocess"}
    wrong = []
    for module, path in modules().items():
        if room(module) in NEVER_ASYNCIO:
            names = imported(path, module)
            if "random.Random" in names:
                names -= {"random", "random.Random"}
            if room(module) in ("log", "_log"):
                names -= {"threading"}
            wrong += [f"{module} imports {name}" for name in names if name.split(".")[0] in forbidden]
    assert not wrong, wrong


def test_every_module_opens_with_what_it_is() -> None:
    silent = []
    for module, path in modules().items():
        if re.match(r'"""[^\s"]', path.read_text()):
            continue
        if path.suffix == ".py":
            tree = ast.parse(path.read_text())
            if tree.body and not ast.get_docstring(tree):
                silent.append(module)
        elif not re.match(r'(#.*\n)*\s*"""', path.read_text()):
            silent.append(module)
    assert not silent, silent


def test_no_module_is_dead() -> None:
    """Each is imported by another, is an entry point, is started as `python -m`, or has a route or a feed."""
    known = modules()
    alive = ENTRY_POINTS | {handler.__module__ for _, handler in declared_routes()}
    alive |= {feed.__module__ for feed in declared_feeds()}
    started = re.compile(r'"(raftchat(?:\.\w+)+)"')
    for module, path in known.items():
        names = imported(path, module) | set(started.findall(path.read_text()))
        alive |= names - {module}
    alive |= {f"{module}.__init__" for module in alive}
    # A package lives if anything below it does; a `__main__` lives if its package is started.
    alive |= {module.rpartition(".")[0] for module in alive}
    dead = [m for m in known if m not in alive and not (m.endswith(".__main__") and m[: -len(".__main__")] in alive)]
    assert not dead, dead


def links(text: str) -> Iterator[str]:
    prose = re.sub(r"```.*?```", "", text, flags=re.S)
    yield from re.findall(r"\[[^\]]*\]\(([^)#\s]+)", prose)


def test_links_in_documents_lead_somewhere() -> None:
    broken = [
        f"{document.relative_to(ROOT)}: {link}"
        for document in tracked("*.md")
        for link in links(document.read_text())
        if not re.match(r"\w+:", link) and not (document.parent / link).exists()
    ]
    assert not broken, broken


def sections(text: str) -> set[str]:
    """The anchors that GitHub gives the headings of a document."""
    headings = re.findall(r"^#+ (.*)$", re.sub(r"```.*?```", "", text, flags=re.S), flags=re.M)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def test_sections_that_documents_link_to_exist() -> None:
    broken = []
    for document in tracked("*.md"):
        for path, section in re.findall(r"\]\(([^)#\s:]*)#([^)\s]+)\)", document.read_text()):
            target = document.parent / path if path else document
            if not target.exists() or section not in sections(target.read_text()):
                broken.append(f"{document.relative_to(ROOT)}: {path}#{section}")
    assert not broken, broken


def test_files_that_documents_name_exist() -> None:
    """`path/name.ext` in backquotes, from the root, from src/raftchat or from the document's own folder."""
    name = re.compile(r"`((?:[\w.-]+/)+[\w.-]*|[\w-]+\.(?:py|pyx|pyi|md|toml))`")
    broken = []
    for document in tracked("*.md"):
        for mentioned in name.findall(re.sub(r"```.*?```", "", document.read_text(), flags=re.S)):
            if mentioned.startswith(("./raft-chat-", "log/", "snapshots/", "incoming/")):  # in a data directory
                continue
            if mentioned == "multipart/form-data" or mentioned.endswith("options.toml"):
                continue
            places = [ROOT, PACKAGE, document.parent]
            if not any((place / mentioned).exists() for place in places):
                broken.append(f"{document.relative_to(ROOT)}: {mentioned}")
    assert not broken, broken


def test_tests_and_planted_bugs_that_documents_name_exist() -> None:
    """Those that `tests/support/known_faults.py` names, too."""
    tests = {name for path in tracked("tests/**/*.py") for name in re.findall(r"def (test_\w+)", path.read_text())}
    tests.add("test_device")  # A call of the client.
    known = {name for fault in known_faults.ALL for name in fault.found_by}
    broken = sorted(
        known - tests - {f"sim:{name}" for name in MUTANTS} - {name for name in known if (ROOT / name).is_file()}
    )
    for document in tracked("*.md"):
        text = document.read_text()
        unknown = {name for name in re.findall(r"`(test_\w+)`", text) if name not in tests}
        unknown |= {name for name in re.findall(r"`sim:([\w-]+)`", text) if name not in MUTANTS}
        broken += [f"{document.relative_to(ROOT)}: {name}" for name in sorted(unknown)]
    assert not broken, broken


def test_marks_are_named_where_they_are_set() -> None:
    """`tests/conftest.py` goes by the text of a file: one that takes its marks from elsewhere would never run."""
    for path in (ROOT / "tests").rglob("test_*.py"):
        text = path.read_text()
        if not re.search(r"pytestmark(?! = \[?pytest\.mark\.)", text):
            continue
        for node in ast.parse(text).body:
            if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == "pytestmark":
                assert "pytest.mark." in ast.unparse(node.value), path


def imports_of_tests(*folders: str) -> Iterator[tuple[Path, Path]]:
    """Each file in these folders with each file below tests/ that it imports. Both are relative to the root."""
    for path in tracked(*(f"{folder}/*.py" for folder in folders)):
        importer = path.relative_to(ROOT)
        for name in imported(path, ".".join(importer.with_suffix("").parts).removesuffix(".__init__")):
            if name.startswith("tests.") and (ROOT / (file := Path(*name.split(".")).with_suffix(".py"))).is_file():
                yield importer, file


def test_helpers_are_in_support_or_in_their_own_folder() -> None:
    """Nothing imports a test file or a conftest.py, and no folder of tests imports the helpers of another."""
    for_all = {"support", "reference_log", "released.py"}
    wrong = []
    for importer, file in imports_of_tests("tests", "bench"):
        is_in_a_folder = importer.parts[0] == "tests" and len(importer.parts) > 2
        is_foreign = is_in_a_folder and file.parts[1] not in {importer.parts[1], *for_all}
        if is_foreign or file.name.startswith("test_") or file.name == "conftest.py":
            wrong.append(f"{importer} imports {file}")
    assert not wrong, wrong


def test_text_speaks_of_the_project_alone() -> None:
    """No path of one machine, and no word about how the text came to be."""
    forbidden = re.compile(
        r"(?<![\w.])(?:/work/|/root/|/tmp/|/home/(?!USER))|/usr/local/lib/python"
        r"|\bissue #?\d|\bTODO\b|\bFIXME\b|\bXXX\b"
    )
    wrong = []
    for path in tracked("*"):
        if path == Path(__file__).resolve() or path.suffix in {".png", ".ico", ".woff2", ".zip"}:
            continue
        for number, line in enumerate(path.read_text(errors="replace").splitlines(), 1):
            if match := forbidden.search(line):
                wrong.append(f"{path.relative_to(ROOT)}:{number}: {match[0]}")
    assert not wrong, wrong


def test_the_version_is_above_every_release_and_leads_the_changelog() -> None:
    """`pip install --upgrade` keeps the old code if the number has not risen."""
    versions = [*(release.version for release in RELEASES), __version__]
    numbers = [tuple(map(int, version.split("."))) for version in versions]
    assert numbers == sorted(set(numbers))
    assert re.findall(r"^## \[(.*)\]", (ROOT / "CHANGELOG.md").read_text(), re.M) == versions[::-1]


def test_versions_agree() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())
    assert project["tool"]["setuptools"]["dynamic"]["version"] == {"attr": "raftchat.__version__"}
    oldest = project["project"]["requires-python"].removeprefix(">=")
    assert project["tool"]["ruff"]["target-version"] == "py" + oldest.replace(".", "")
    assert project["tool"]["mypy"]["python_version"] == oldest


def public(tree: ast.Module) -> set[str]:
    names: set[str] = set()
    for node in tree.body:
        if isinstance(node, ast.ClassDef | ast.FunctionDef):
            names.add(node.name)
        elif isinstance(node, ast.AnnAssign) and isinstance(node.target, ast.Name):
            names.add(node.target.id)
    return {name for name in names if not name.startswith("_")}


@pytest.mark.parametrize("stub", sorted(PACKAGE.rglob("*.pyi")), ids=lambda path: path.name)
def test_what_cython_makes_public_is_in_the_stub_and_the_other_way_round(stub: Path) -> None:
    source = stub.with_suffix(".pyx").read_text()
    defined = set(re.findall(r"^(?:cdef\s+class|class|def|cpdef\s+[\w ]+?)\s+(\w+)", source, re.M))
    promised = public(ast.parse(stub.read_text()))
    assert {name for name in defined if not name.startswith("_")} <= promised
    module = __import__(".".join(stub.relative_to(PACKAGE.parent).with_suffix("").parts), fromlist=["*"])
    missing = {name for name in promised if not hasattr(module, name)} - {"Buffer"}
    assert not missing, missing
    for node in ast.parse(stub.read_text()).body:
        if isinstance(node, ast.ClassDef):
            methods = {item.name for item in node.body if isinstance(item, ast.FunctionDef)}
            assert not [name for name in methods if not hasattr(getattr(module, node.name), name)], node.name


@pytest.mark.parametrize("flag", ["--help", "--version"])
def test_the_installed_command_runs(flag: str) -> None:
    command = Path(sys.executable).with_name("raft-chat")
    done = subprocess.run([command, flag], capture_output=True, text=True, timeout=30)
    assert done.returncode == 0, done.stderr
    assert (__version__ if flag == "--version" else "--cluster") in done.stdout
