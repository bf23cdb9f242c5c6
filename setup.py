"""Builds the compiled modules, the log and what a worker does for each post, and takes the web client into the package;
everything else is in pyproject.toml.

RAFTCHAT_CHECKED=1 builds the modules with Cython's and the compiler's run-time checks, for tests. -O in CFLAGS counts.
Builds with the same CYTHON_CACHE_DIR share their translations to C. A build in place compiles only what has changed.
"""

import gc
import itertools
import os
import sys
import zlib
from concurrent.futures import Executor, ProcessPoolExecutor, ThreadPoolExecutor
from pathlib import Path

import Cython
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
# A char is signed on x86-64, and would be unsigned on aarch64.
COMPILER_FLAGS = ["-fsigned-char", *(["-O1", "-g", "-fsanitize=undefined"] if CHECKED else OPTIMIZED)]
LINKER_FLAGS = ["-fsanitize=undefined"] if CHECKED else []
# Cython generates this module. Without it, each of the others has its own copy of Cython's helpers: half of its code.
SHARED = "raftchat._cython"
DIRECTIVES = {
    "language_level": 3,
    "boundscheck": CHECKED,
    "wraparound": True,
    "cdivision": not CHECKED,
    "initializedcheck": CHECKED,
    # Nothing inspects or pickles what is compiled, and the code for that is a quarter of the rest.
    "binding": False,
    "auto_pickle": False,
}
TRANSLATION = {"compiler_directives": DIRECTIVES, "shared_utility_qualified_name": SHARED}
# The largest first, so that no core waits for one of them at the end.
SOURCES = sorted(Path("src").rglob("*.pyx"), key=lambda source: (-source.stat().st_size, source))
DECLARATIONS = sorted(Path("src").rglob("*.pxd"))

NOT_COMPILED = """The C modules of raft-chat could not be compiled (above is what the compiler said).
This takes a C compiler and the headers of Python and of the C library. To install them:
  Debian, Ubuntu:  apt-get install gcc libc6-dev python3-dev
  Fedora, RHEL:    dnf install gcc python3-devel
  Alpine:          apk add gcc musl-dev python3-dev
Another Python than the system's needs the headers that belong to it. CC names another compiler."""


def folder_for(what: str, *settings: object) -> str:
    """Files are rebuilt only if their sources are newer, so other settings need another folder."""
    return f"build/{what}-{zlib.crc32(repr(settings).encode()):08x}"


def changed_ns(path: Path) -> int:
    return path.stat().st_mtime_ns if path.exists() else 0


def start_translators() -> Executor:
    try:
        # Cython makes millions of objects and little garbage.
        pool = ProcessPoolExecutor(PARALLEL, initializer=gc.set_threshold, initargs=(200_000,))
    except PermissionError:  # A system without /dev/shm, as some that build packages are: there is one process only.
        return ThreadPoolExecutor(1)
    pool.submit(int).result()  # Forks now, before the threads of the build exist.
    return pool


class BuildModules(build_ext):
    """Cython's part belongs here: metadata and sdists are made without it."""

    def run(self) -> None:
        if sys.platform != "linux":
            raise PlatformError("raft-chat runs on Linux; on Windows, in WSL 2")
        # Not among the options of `setup`: an editable install forgets those.
        self.parallel = self.parallel or PARALLEL
        given, self._keeps_modules = self.build_lib, self.inplace  # `super().run` unsets `inplace`.
        if self.inplace:
            # An editable install names a temporary folder, in which every module would be compiled again.
            tools = [os.environ.get(name) for name in ("CC", "CFLAGS", "CPPFLAGS", "LDSHARED", "LDFLAGS")]
            versions = sys.version, Cython.__version__
            self.build_lib = folder_for("modules", TRANSLATION, COMPILER_FLAGS, LINKER_FLAGS, tools, versions)
        elif CHECKED:
            self.force = True  # The given folder may hold newer modules without the checks.
        self._finished = itertools.count(1)
        try:
            with start_translators() as self._translators:
                super().run()
        except (CCompilerError, ExecError, PlatformError) as error:
            raise CCompilerError(f"{error}\n\n{NOT_COMPILED}") from error
        finally:
            self.build_lib = given

    def build_extension(self, extension: Extension) -> None:
        """Runs in one of `parallel` threads."""
        module = Path(self.get_ext_fullpath(extension.name))
        built_ns = changed_ns(module)
        # Cython takes seconds to find out which declarations a module uses.
        is_current = built_ns > max(map(changed_ns, [Path(extension.sources[0]), *DECLARATIONS]))
        if self.force or not (self._keeps_modules and is_current):
            extension.sources = self._translate(extension)
            super().build_extension(extension)
        number = next(self._finished)
        if changed_ns(module) != built_ns:
            sys.stdout.write(f"[{number:2}/{len(self.extensions)}] compiled {extension.name}\n")
            sys.stdout.flush()

    def _translate(self, extension: Extension) -> list[str]:
        """Returns the C files."""
        (translated,) = self._translators.submit(
            cythonize,
            [extension],
            build_dir=folder_for("c", TRANSLATION),
            include_path=["src"],
            cache="CYTHON_CACHE_DIR" in os.environ,
            quiet=True,
            **TRANSLATION,
        ).result()
        return translated.sources

    def copy_extensions_to_source(self) -> None:
        # Even over newer files: those may have been built with other settings.
        self.force = True
        super().copy_extensions_to_source()


class BuildPackage(build_py):
    """`web/` is installed as `raftchat/web/`, and the users' guide as `raftchat/web/guide/`."""

    def finalize_options(self) -> None:
        super().finalize_options()
        for folder, _, names in os.walk("web"):
            files = [name for name in names if not name.startswith(".")]
            self.data_files.append(("raftchat", folder, os.path.join(self.build_lib, "raftchat", folder), files))
        guide = [path.name for path in Path("docs/users").glob("*.md")]
        self.data_files.append(("raftchat", "docs/users", os.path.join(self.build_lib, "raftchat/web/guide"), guide))

    def run(self) -> None:
        if not os.path.exists("web/index.html"):
            raise FileError("web/ is missing: it holds the page, without which no node starts")
        if not os.path.exists("docs/users/guide.md"):
            raise FileError("docs/users/ is missing: it holds the guide that the page Help shows")
        super().run()


def extension_of(source: Path) -> Extension:
    name = ".".join(source.with_suffix("").parts[1:])
    return Extension(name, [str(source)], extra_compile_args=COMPILER_FLAGS, extra_link_args=LINKER_FLAGS)


# From Python 3.14 on, the processes that translate import this file.
if __name__ == "__main__":
    setup(
        ext_modules=[extension_of(source) for source in (Path("src", *SHARED.split(".")).with_suffix(".c"), *SOURCES)],
        cmdclass={"build_ext": BuildModules, "build_py": BuildPackage},
    )
