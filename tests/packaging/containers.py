"""Runs the services of a compose file from a built image, in namespaces, for machines without a container engine.

It knows only what these files use, and fails at anything else.
"""

from __future__ import annotations

import contextlib
import subprocess
from pathlib import Path
from signal import SIGKILL

import psutil
import yaml

from tests.packaging.image import Image
from tests.packaging.installing import run
from tests.packaging.roots import Network, inside
from tests.support.repository import ROOT

OBEYED = {"build", "entrypoint", "command", "environment", "volumes", "ports", "read_only", "depends_on"}
LEFT_TO_AN_ENGINE = {"restart", "stop_grace_period", "cap_drop"}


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

    def _environment(self, name: str) -> dict[str, str]:
        of_image = dict(pair.split("=", 1) for pair in self._image.config["Env"])
        return {**of_image, **self._services[name].get("environment", {})}

    def _inside(self, name: str) -> list[str]:
        service, image = self._services[name], self._image
        mounts = [(image.root, "/", "ro" if service.get("read_only") else "rw")]
        mounts.append((self._directory / "hosts", "/etc/hosts", "ro"))
        for volume in service["volumes"]:
            source, target, mode = f"{volume}:rw".split(":")[:3]
            if not (self._directory / source).exists():
                run("cp", "-a", f"{image.root}{target}", self._directory / source)
            mounts.append((self._directory / source, target, mode))
        entered = inside(image.root, user=image.config["User"], environment=self._environment(name), mounts=mounts)
        return [*self._hosts.on(self._numbers[name]), *entered]

    def up(self) -> None:
        """Start each service that does not run."""
        for name, service in self._services.items():
            for other, how in service.get("depends_on", {}).items():
                assert how == {"condition": "service_completed_successfully"}
                assert self._processes[other].wait(60) == 0
            if name not in self._processes or self._processes[name].poll() is not None:
                entrypoint = service.get("entrypoint") or self._image.config["Entrypoint"]
                command = service.get("command") or self._image.config["Cmd"]
                with (self._directory / "log").open("ab") as log:
                    words = [*self._inside(name), *entrypoint, *command]
                    self._processes[name] = subprocess.Popen(words, stdout=log, stderr=log)

    def logs(self) -> str:
        return (self._directory / "log").read_text()

    def first_process(self, name: str) -> psutil.Process:
        (first,) = psutil.Process(self._processes[name].pid).children()
        return first

    def exec(self, name: str, *command: str) -> str:
        """Run a command in a running service, as `docker compose exec` does."""
        user, group = self._image.config["User"].split(":")
        return run(
            *("nsenter", f"--target={self.first_process(name).pid}", "--mount", "--pid", "--net", "--root", "--wd"),
            *(f"--setuid={user}", f"--setgid={group}", "/usr/bin/env", "-i"),
            *(f"{variable}={value}" for variable, value in self._environment(name).items()),
            *command,
        )

    def check_health(self, name: str, *variables: str) -> None:
        """Run the image's health check, with further `NAME=VALUE`s. Raises AssertionError if it fails."""
        kind, script = self._image.config["Healthcheck"]["Test"]
        assert kind == "CMD-SHELL"
        self.exec(name, *variables, "sh", "-c", script)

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
