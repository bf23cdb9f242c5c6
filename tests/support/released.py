"""Builds released versions from this repository's history, for tests and benchmarks that run them beside this one.

The build uses the packages installed in this environment.
"""

from __future__ import annotations

import fcntl
import os
import shutil
import subprocess
import sys
from importlib.machinery import EXTENSION_SUFFIXES
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
SETUP = """import gc, multiprocessing, runpy
gc.set_threshold(200_000)  # Collections would take a sixth of Cython's time.
multiprocessing.set_start_method("fork")  # Otherwise each child would run the first releases' setup.py again.
runpy.run_path("setup.py", run_name="__main__")
"""


class Release(NamedTuple):
    version: str
    """As the changelog names it."""
    commit: str
    feature_level: int

    def build(self, *, optimized: bool = False) -> Path:
        """The folder that has `raftchat` in it. Other processes wait for the first build.

        That takes up to a minute, or several if `optimized`, which only benchmarks need.
        """
        home = ROOT / "build" / "released" / (self.commit if optimized else f"{self.commit}-unoptimized")
        home.mkdir(parents=True, exist_ok=True)
        with (home / "lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not (home / "built").exists():
                self._unpack(home / "source")
                if not optimized:
                    take_unchanged_modules(ROOT, home / "source")
                # Not `pip install`: it would take the place of the program under test.
                command = [sys.executable, "-c", SETUP, "-q", "build_ext", "--inplace"]
                flags = {} if optimized else {"CFLAGS": "-O0 -g0"}
                done = subprocess.run(command, cwd=home / "source", env=os.environ | flags, capture_output=True)
                assert done.returncode == 0, done.stderr.decode(errors="replace")
                (home / "built").touch()
        return home / "source" / "src"

    def command(self, *, optimized: bool = False) -> list[str]:
        """`raft-chat` of this release."""
        path = f"{self.build(optimized=optimized)}{os.pathsep}{os.environ.get('PYTHONPATH', '')}"
        return ["env", f"PYTHONPATH={path}", sys.executable, "-m", "raftchat"]

    def _unpack(self, directory: Path) -> None:
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
        names = "src", "web", "setup.py", "pyproject.toml", "README.md", "LICENSE"
        archive = subprocess.run(["git", "archive", self.commit, *names], cwd=ROOT, stdout=subprocess.PIPE)
        assert archive.returncode == 0, f"this checkout has no commit {self.commit}: fetch its whole history"
        subprocess.run(["tar", "-x", "-C", directory], input=archive.stdout, check=True)


def take_unchanged_modules(checkout: Path, release: Path) -> None:
    """Replace each `.pyx` file of a release by the checkout's module, if that was compiled from the same sources."""
    # Not at the top: many tests import this module, and Cython is slow to load.
    from Cython.Build.Dependencies import DependencyTree
    from Cython.Compiler.Main import CompilationOptions, Context, default_options

    def is_built_from(module: Path, theirs: Path) -> bool:
        ours = checkout / theirs.relative_to(release)
        is_same = ours.exists() and ours.read_bytes() == theirs.read_bytes()
        return is_same and module.stat().st_mtime >= ours.stat().st_mtime

    tree = DependencyTree(Context([str(release / "src")], {}, options=CompilationOptions(default_options)), quiet=True)
    for source in list(release.glob("src/**/*.pyx")):
        module = (checkout / source.relative_to(release)).with_suffix(EXTENSION_SUFFIXES[0])
        used = [release / "setup.py", *(Path(path).absolute() for path in tree.all_dependencies(str(source)))]
        if module.exists() and all(is_built_from(module, path) for path in used if path.is_relative_to(release)):
            shutil.copy(module, source.parent)
            source.unlink()


RELEASES = (
    Release("0.1.0", "2bee769", feature_level=1),
    Release("0.2.0", "78a7450", feature_level=2),
    Release("0.3.0", "6a5be12", feature_level=3),
    Release("0.4.0", "75fe09e", feature_level=4),
    Release("0.5.0", "8aab677c", feature_level=5),
    Release("0.6.0", "94cd0c53", feature_level=6),
)
FOURTH = RELEASES[3]
"""Only for tests that need a node at feature level 4."""
FIFTH = RELEASES[4]
"""Only for tests that need a node at feature level 5, or its search index."""
LATEST = RELEASES[-1]
