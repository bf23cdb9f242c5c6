"""The clients' wheel and npm package are built and installed outside the checkout, and run the scenarios and the
manual's bots."""

from __future__ import annotations

import json
import re
import shutil
import socket
import subprocess
import sys
from pathlib import Path

import httpx2
import pytest

from scripts.client_packages import WS_VERSION
from tests.packaging.installing import ENVIRONMENT, PINS, Packages, install, run, unpack
from tests.support import released
from tests.support.clients.playing import SCENARIOS, player
from tests.support.nodes.cluster import Cluster
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

pytestmark = pytest.mark.deep

WHERE = "from raftchat.client.values import File; import raftchat.client as c; assert c.File is File; print(c)"
MISTAKES = """import { Problem, RaftChat } from "raft-chat-client";
import type { Message } from "raft-chat-client/protocol";

const chat = new RaftChat({ nodes: "http://a:1" });
export const messages: Message[] = (await chat.messages("a")).messages;
export const code: string = new Problem("a").code;
// @ts-expect-error
new RaftChat({ nodes: "http://a:1", tokn: "" });
// @ts-expect-error
chat.send({ room: "a" });
// @ts-expect-error
chat.on("message", (_, message) => message.Text);
// @ts-expect-error
chat.deleteScheduled("1");
// @ts-expect-error
(await chat.health()).Verdikt;
"""


@pytest.fixture(scope="module")
def dist(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Builds from unpacked sources, with no Python package, and no program but Node.js and a shell."""
    sources, programs = tmp_path_factory.mktemp("sources") / "Zoë and me", tmp_path_factory.mktemp("programs")
    unpack(sources)
    for name in ("node", "npm", "sh"):
        (programs / name).symlink_to(shutil.which(name))
    python = (sys.executable, "-S", "-X", "warn_default_encoding", "-W", "error")
    run(*python, "scripts/client_packages.py", cwd=sources, PATH=str(programs))
    return sources / "dist"


@pytest.fixture
def wheel(dist: Path) -> Path:
    return next(dist.glob("*.whl"))


@pytest.mark.parametrize("is_old", [False, True], ids=["this version", "last release"])
@pytest.mark.parametrize("language", ["python", "javascript"])
def test_the_installed_package_plays_the_scenarios(dist: Path, tmp_path: Path, language: str, is_old: bool) -> None:
    if language == "python":
        runner = install(tmp_path / "venv", "--only-binary=:all:", *dist.glob("*.whl")).with_name("python"), "runner.py"
    else:
        install_npm_package(dist, tmp_path)
        runner = "node", "runner.mjs"
    with (
        Cluster(1, command=released.LATEST.command() if is_old else None) as cluster,
        player(*runner, tmp_path, cluster.start()[1].url, ENVIRONMENT) as playing,
    ):
        for scenario in SCENARIOS:
            if not (is_old and scenario.endswith("(unreleased)")):
                playing.play(scenario)


def install_npm_package(dist: Path, folder: Path, *more: str) -> None:
    (folder / "package.json").write_text("{}")
    options = "--ignore-scripts", "--no-audit", "--no-fund"
    run("npm", "install", *options, *dist.glob("*.tgz"), f"ws@{WS_VERSION}", *more, cwd=folder)


def manuals_bot(language: str) -> str:
    blocks = re.findall(rf"```{language}\n(.*?)```", (ROOT / "docs/programs/clients.md").read_text(), re.S)
    (bot,) = [block for block in blocks if "!ping" in block]
    assert len(bot.splitlines()) <= 10
    return bot


def require_pong(node, name: str, *command: object, cwd: Path) -> None:
    """Run a bot as a new account until it answers. The first of its two URLs refuses connections."""
    credentials = {"User": name, "Password": "correct horse battery"}
    httpx2.post(f"{node.url}/users", json=credentials).raise_for_status()
    token = httpx2.post(f"{node.url}/login", json=credentials).json()["Token"]
    with socket.socket() as dead:
        dead.bind(("127.0.0.1", 0))
        given = {"RAFTCHAT_URL": f"http://127.0.0.1:{dead.getsockname()[1]},{node.url}", "RAFTCHAT_TOKEN": token}
        with subprocess.Popen(command, cwd=cwd, env=ENVIRONMENT | given) as bot:

            def ping() -> list:
                """A bot hears only what is posted after it has connected."""
                assert bot.poll() is None, "the bot has ended"
                node.must_post("pings", "!ping")
                return [each for each in node.get("/rooms/pings").json() if "ReplyTo" in each]

            try:
                answers = wait_for("an answer", ping, 90, 0.2)
            finally:
                bot.kill()
    assert (answers[0]["User"], answers[0]["Message"]) == (name, "pong")


def test_the_manuals_python_bot_runs_on_the_wheel_and_passes_strict_mypy(wheel: Path, node, tmp_path: Path) -> None:
    python = install(tmp_path / "venv", "--only-binary=:all:", wheel).with_name("python")
    (tmp_path / "bot.py").write_text(manuals_bot("python"))
    require_pong(node, "pybot", python, "bot.py", cwd=tmp_path)
    # Strict mypy reports this comment unless it finds the mistake.
    (tmp_path / "wrong.py").write_text('from bot import chat\nchat.post("a", 1)  # type: ignore[arg-type]\n')
    run(sys.executable, "-m", "mypy", "--strict", "--python-executable", python, "bot.py", "wrong.py", cwd=tmp_path)


@pytest.mark.parametrize(("system", "tag"), [("win32", "win_amd64"), ("darwin", "macosx_11_0_arm64")])
def test_the_wheel_needs_nothing_that_windows_or_macos_lacks(
    wheel: Path, tmp_path: Path, system: str, tag: str
) -> None:
    """pip finds its dependencies as wheels for that system, and mypy knows what the standard library has there."""
    options = ("--only-binary=:all:", "--no-compile", "--platform", tag, "--target", tmp_path)
    run(sys.executable, "-m", "pip", "install", "-q", *PINS, *options, wheel)
    run(sys.executable, "-m", "mypy", "--strict", "--platform", system, "raftchat", cwd=tmp_path / "raft-chat-client")


def test_the_wheel_works_where_python_reads_no_pth_file(wheel: Path, tmp_path: Path) -> None:
    run(sys.executable, "-m", "pip", "install", "-q", "--no-compile", *PINS, "--target", tmp_path, wheel)
    for first in (
        "pass",
        "from raftchat import client; client.Client",
        "import raftchat.client; raftchat.client.Client",
    ):
        assert str(tmp_path / "raft-chat-client") in run(sys.executable, "-S", "-c", f"{first}; {WHERE}", cwd=tmp_path)


def test_installing_or_removing_one_wheel_leaves_the_other_working(
    wheel: Path, packages: Packages, tmp_path: Path
) -> None:
    server = install(tmp_path / "venv", packages.wheel)
    python = server.with_name("python")
    for step, has_server in (
        (("install", wheel), True),
        (("uninstall", "-y", "raft-chat"), False),
        (("install", "--no-compile", packages.wheel), True),
        (("uninstall", "-y", "raft-chat-client"), True),
    ):
        run(sys.executable, "-m", "pip", "--python", python, *step)
        assert ("site-packages/raftchat/client/" in run(python, "-c", WHERE, cwd=tmp_path)) == has_server, step
        if has_server:
            assert "--key" in run(server, "post", "--help")


def test_the_manuals_javascript_bot_runs_on_the_npm_package_and_passes_strict_tsc(
    dist: Path, node, tmp_path: Path
) -> None:
    pins = json.loads((ROOT / "package-lock.json").read_text())["packages"]
    install_npm_package(dist, tmp_path, f"@types/node@{pins['node_modules/@types/node']['version']}")
    assert "raft-chat-client" in run("npm", "explain", "ws", cwd=tmp_path)
    for name in ("bot.mjs", "typed.mts"):
        (tmp_path / name).write_text(manuals_bot("js"))
    require_pong(node, "jsbot", "node", "bot.mjs", cwd=tmp_path)

    (tmp_path / "mistakes.mts").write_text(MISTAKES)
    tsc = (ROOT / "node_modules/.bin/tsc", "--strict", "--noEmit", "mistakes.mts")
    run(*tsc, "typed.mts", "--module", "nodenext", "--lib", "es2022", "--types", "node", cwd=tmp_path)
    run(*tsc, "--module", "preserve", "--lib", "es2022,dom", cwd=tmp_path)
