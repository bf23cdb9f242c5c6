"""Generators make working clients from a node's `/openapi.json`. `generated_clients/` has their pins and programs."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.packaging.installing import install, run
from tests.support.nodes.cluster import Cluster
from tests.support.repository import ROOT

pytestmark = pytest.mark.deep

TOOLS = Path(__file__).with_name("generated_clients")
PROGRAMS = TOOLS / "openapi_generator"


@pytest.fixture
def cluster(new_cluster: Callable[..., Cluster]) -> Cluster:
    return new_cluster(1).start()


def operations(cluster: Cluster) -> list[str]:
    return re.findall(r'"operationId": "(\w+)"', cluster[1].get("/openapi.json").text)


def test_a_generated_python_client_logs_in_posts_reads_uploads_and_downloads(cluster: Cluster, tmp_path: Path) -> None:
    programs, url = tmp_path / "venv/bin", cluster[1].url
    run(sys.executable, "-m", "venv", "--without-pip", programs.parent)
    run(sys.executable, "-m", "pip", "--python", programs / "python", "install", "-q", "-r", TOOLS / "requirements.txt")
    generate = (programs / "openapi-python-client", "generate", "--url", f"{url}/openapi.json", "--fail-on-warning")
    run(*generate, cwd=tmp_path, PATH=f"{programs}{os.pathsep}{os.environ['PATH']}")
    client = tmp_path / "raft-chat-client"
    modules = {path.stem.replace("_", "") for path in client.glob("*/api/default/[a-z]*.py")}
    assert modules == {name.lower() for name in operations(cluster)}
    run(programs / "python", TOOLS / "chat.py", url, cluster.peers[0], PYTHONPATH=str(client))


def test_a_generated_typescript_client_logs_in_posts_reads_uploads_and_downloads(
    cluster: Cluster, tmp_path: Path
) -> None:
    shutil.copytree(TOOLS, tmp_path, dirs_exist_ok=True)
    programs, url = tmp_path / "node_modules/.bin", cluster[1].url
    run("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", cwd=tmp_path)
    options = ("--default-non-nullable=false", "-o", "schema.d.ts")
    said = run(programs / "openapi-typescript", f"{url}/openapi.json", *options, cwd=tmp_path)
    assert len(said.splitlines()) == 2, "more than its version and the file's name is a warning"
    types = (tmp_path / "schema.d.ts").read_text()
    assert [name for name in operations(cluster) if f'operations["{name}"]' not in types] == []
    run(programs / "tsc", "--strict", "--target", "es2022", "--module", "nodenext", "chat.ts", cwd=tmp_path)
    run("node", "chat.js", url, cwd=tmp_path)


@pytest.fixture(scope="module")
def generator(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The programs of an environment with OpenAPI Generator, and with what its Python clients need."""
    return install(tmp_path_factory.mktemp("generator"), "-r", PROGRAMS / "requirements.txt").parent


def generate(generator: Path, language: str, url: str, folder: Path, *, portable: bool = True) -> None:
    """Run the manual's command for that language."""
    manual = (ROOT / "docs/programs/clients.md").read_text().replace("\\\n", "").replace("http://127.0.0.1:12380", url)
    (command,) = re.findall(rf"^openapi-generator-cli generate -g {language} .*", manual, re.M)
    program, *arguments = shlex.split(command if portable else command.replace("?portable=true", ""))
    # Java's optimising compiler costs more than it saves in so short a run.
    run(generator / program, *arguments, cwd=folder, JDK_JAVA_OPTIONS="-XX:TieredStopAtLevel=1")


def test_openapi_generators_go_client_compiles_posts_and_reads(
    generator: Path, cluster: Cluster, tmp_path: Path
) -> None:
    generate(generator, "go", cluster[1].url, tmp_path)
    shutil.copy(PROGRAMS / "chat.go", tmp_path)
    # Without modules, Go takes the client's one dependency from Debian's package.
    run("go", "run", "chat.go", cluster[1].url, cwd=tmp_path, GO111MODULE="off", GOPATH="/usr/share/gocode")


def test_openapi_generators_typescript_client_compiles_posts_and_reads(
    generator: Path, cluster: Cluster, tmp_path: Path
) -> None:
    generate(generator, "typescript-fetch", cluster[1].url, tmp_path)
    shutil.copy(PROGRAMS / "chat.ts", tmp_path)
    run(ROOT / "node_modules/.bin/tsc", "--strict", "--module", "nodenext", "chat.ts", cwd=tmp_path)
    run("node", "chat.js", cluster[1].url, cwd=tmp_path)


@pytest.mark.parametrize(("portable", "model"), [(True, "MessageInput"), (False, "NewMessage")])
def test_openapi_generators_python_client_posts_and_reads_with_either_document(
    generator: Path, cluster: Cluster, tmp_path: Path, portable: bool, model: str
) -> None:
    generate(generator, "python", cluster[1].url, tmp_path, portable=portable)
    run(generator / "python", PROGRAMS / "chat.py", cluster[1].url, model, PYTHONPATH=str(tmp_path / "client"))
