"""Builds the compiled modules, the log and what a worker does for each post, and takes the web client into the package;
everything else is in pyproject.toml.

RAFTCHAT_CHECKED=1 builds the modules with Cython's and the compiler's run-time checks, for tests. -O in CFLAGS counts.
Builds with the same CYTHON_CACHE_DIR share their translations to C.
"""

import os
import sys
from functools import partial
from pathlib import Path

from Cython.Build import cythonize
from setuptools import Extension, setup
from setuptools.command.build_ext import build_ext
from setuptools.command.build_py import build_py
from setuptools.errors import CCompilerError, ExecError, FileError, PlatformError

# The modules do not depend on each other while they are built.
PARALLEL = os.cpu_count() or 1
CHECKED = os.environ.get("RAFTCHAT_CHECKED") == "1"
# Python's own flags ask for debug information, which slows the build down.
OPTIMIZED = [] if "-O" in os.environ.get("CFLAGS", "") else ["-O3", "-g0"]
SOURCES = sorted(Path("src").rglob("*.pyx"))

NOT_COMPILED = """The C modules of raft-chat could not be compiled (above is what the compiler said).
This takes a C compiler and the headers of Python and of the C library. To install them:
  Debian, Ubuntu:  apt-get install gcc libc6-dev python3-dev
  Fedora, RHEL:    dnf install gcc python3-devel
  Alpine:          apk add gcc musl-dev python3-dev
Another Python than the system's needs the headers that belong to it. CC names another compiler."""


def translate(extensions: list[Extension]) -> list[Extension]:
    """To C."""
    make = partial(
        cythonize,
        extensions,
        build_dir="build/checked" if CHECKED else "build",
        include_path=["src"],
        force=CHECKED,
        cache="CYTHON_CACHE_DIR" in os.environ,
        compiler_directives={
            "language_level": 3,
            "boundscheck": CHECKED,
            "wraparound": True,
            "cdivision": not CHECKED,
            "initializedcheck": CHECKED,
        },
    )
    try:
        return make(nthreads=PARALLEL)
    except PermissionError:  # A system without /dev/shm, as some that build packages are: there is one process only.
        return make()


class BuildModules(build_ext):
    """Cython's part belongs here: metadata and sdists are made without it."""

    def run(self) -> None:
        if sys.platform != "linux":
            raise PlatformError("raft-chat runs on Linux; on Windows, in WSL 2")
        for extension, made in zip(self.extensions, translate(self.extensions), strict=True):
            extension.sources = made.sources
        # Not among the options of `setup`: an editable install forgets those.
        self.parallel = self.parallel or PARALLEL
        try:
            super().run()
        except (CCompilerError, ExecError, PlatformError) as error:
            raise CCompilerError(f"{error}\n\n{NOT_COMPILED}") from error


class BuildPackage(build_py):
    """`web/` is installed as `raftchat/web/`."""

    def finalize_options(self) -> None:
        super().finalize_options()
        for folder, _, names in os.walk("web"):
            files = [name for name in names if not name.startswith(".")]
            self.data_files.append(("raftchat", folder, os.path.join(self.build_lib, "raftchat", folder), files))

    def run(self) -> None:
        if not os.path.exists("web/index.html"):
            raise FileError("web/ is missing: it holds the page, without which no node starts")
        super().run()


setup(
    ext_modules=[
        Extension(
            ".".join(source.with_suffix("").parts[1:]),
            [str(source)],
            # A char is signed on x86-64, and would be unsigned on aarch64.
            extra_compile_args=["-fsigned-char", *(["-O1", "-g", "-fsanitize=undefined"] if CHECKED else OPTIMIZED)],
            extra_link_args=["-fsanitize=undefined"] if CHECKED else [],
        )
        for source in SOURCES
    ],
    cmdclass={"build_ext": BuildModules, "build_py": BuildPackage},
)
