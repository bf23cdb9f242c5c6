"""Takes the steps of the Containerfile and of a compose file in root directories, for machines without an engine.

It knows only what these files use, and fails at anything else.
"""

from __future__ import annotations

import contextlib
import json
import re
import shlex
import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from signal import SIGKILL

import psutil
import yaml

from tests.packaging.installing import run
from tests.packaging.roots import ENVIRONMENT, Network, debian, inside
from tests.support.repository import ROOT

OBEYED = {"build", "entrypoint", "command", "environment", "volumes", "ports", "read_only", "depends_on"}
LEFT_TO_AN_ENGINE = {"restart", "stop_grace_period", "cap_drop"}


@dataclass
class Image:
    root: Path
    environment: dict[str, str] = field(default_factory=dict)
    settings: dict[str, str] = field(default_factory=dict)
    """Instruction → its argument."""


def build(directory: Path, put_wheels: Callable[[Path], object]) -> Image:
    """`put_wheels(directory)` stands in for the stage that compiles."""
    text = re.sub(r"^#.*\n|\\\n", "", (ROOT / "Containerfile").read_text(), flags=re.M)
    base, _, final = (stage.strip().splitlines() for stage in text.split("FROM ")[1:])
    assert (base[0], final[0]) == ("docker.io/library/debian:12-slim AS base", "base")
    image = Image(debian("bookworm", directory))
    for line in base[1:] + final[1:]:
        match line.split(" ", 1):
            case ["RUN", script]:
                run(*inside(directory, environment=ENVIRONMENT | image.environment), "sh", "-c", script)
            case ["COPY", "--from=build /wheels /wheels"]:
                put_wheels(directory / "wheels")
            case ["ENV", pairs]:
                image.environment.update(pair.split("=", 1) for pair in shlex.split(pairs))
            case [instruction, argument]:
                assert instruction in ("USER", "VOLUME", "EXPOSE", "HEALTHCHECK", "ENTRYPOINT", "CMD"), line
                image.settings[instruction] = argument
    return image


class Compose:
    def __init__(self, file: Path, image: Image, hosts: Network, directory: Path) -> None:
        self._image, self._hosts, self._directory = image, hosts, directory
        self._services = yaml.safe_load(file.read_text())["services"]
        self._numbers = {name: number for number, name in enumerate(self._services, 1)}
        self._processes: dict[str, subprocess.Popen[bytes]] = {}
        self.urls: dict[str, str] = {}
        """Service → where its published port leads."""
        names = "127.0.0.1 localhost\n"
        for name, service in self._services.items():
            assert service.keys() <= OBEYED | LEFT_TO_AN_ENGINE
            assert file.parent.joinpath(*service["build"].values()).samefile(ROOT / "Containerfile")
            address = hosts.add(self._numbers[name])
            names += f"{address} {name}\n"
            for ports in service.get("ports", ()):
                self.urls[name] = f"http://{address}:{ports.rpartition(':')[2]}"
        (directory / "hosts").write_text(names)

    def _inside(self, name: str) -> list[str]:
        service, image = self._services[name], self._image
        mounts = [(image.root, "/", "ro" if service.get("read_only") else "rw")]
        mounts.append((self._directory / "hosts", "/etc/hosts", "ro"))
        for volume in service["volumes"]:
            source, target, mode = f"{volume}:rw".split(":")[:3]
            if not (self._directory / source).exists():
                run("cp", "-a", f"{image.root}{target}", self._directory / source)
            mounts.append((self._directory / source, target, mode))
        environment = image.environment | service.get("environment", {})
        entered = inside(image.root, user=image.settings["USER"], environment=environment, mounts=mounts)
        return [*self._hosts.on(self._numbers[name]), *entered]

    def up(self) -> None:
        """Start each service that does not run."""
        for name, service in self._services.items():
            for other, how in service.get("depends_on", {}).items():
                assert how == {"condition": "service_completed_successfully"}
                assert self._processes[other].wait(60) == 0
            if name not in self._processes or self._processes[name].poll() is not None:
                entrypoint = service.get("entrypoint") or json.loads(self._image.settings["ENTRYPOINT"])
                command = service.get("command") or json.loads(self._image.settings["CMD"])
                with (self._directory / "log").open("ab") as log:
                    words = [*self._inside(name), *entrypoint, *command]
                    self._processes[name] = subprocess.Popen(words, stdout=log, stderr=log)

    def logs(self) -> str:
        return (self._directory / "log").read_text()

    def check_health(self, name: str) -> None:
        run(*self._inside(name), "sh", "-c", self._image.settings["HEALTHCHECK"].removeprefix("CMD "))

    def end(self, name: str, signal: int) -> int:
        """Signal its process 1, and return the exit code."""
        process = self._processes[name]
        if process.poll() is None:
            with contextlib.suppress(psutil.NoSuchProcess):
                for first in psutil.Process(process.pid).children():
                    first.send_signal(signal)
        return process.wait(60)

    def close(self) -> None:
        for name in self._processes:
            self.end(name, SIGKILL)
        print(self.logs())
