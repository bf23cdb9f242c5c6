"""Fixtures for the packaging tests: the sources as downloaded, and the packages, which are built once."""

from __future__ import annotations

import fcntl
import os
import shlex
import shutil
import sys
import tomllib
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.packaging.installing import PINS, Packages, run, unpack
from tests.support.fresh import FRESH
from tests.support.repository import ROOT


@pytest.fixture(scope="session")
def packages(tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest) -> Packages:
    """What `python -m build` makes: an sdist, and a wheel from that. Whichever of pytest's processes needs them first
    builds them."""
    shared = tmp_path_factory.getbasetemp()
    if "PYTEST_XDIST_WORKER" in os.environ:
        shared = shared.parent
    done = shared / "packages"
    # The deep tests build in other environments too. A lone wheel takes this one's Cython, and what that has built.
    has_own_tools = FRESH or any(item.get_closest_marker("deep") for item in request.session.items)
    reuse = {
        # Cython's cache works for one installation of it only. So all builds share the tools; "0" turns isolation off.
        "PYTHONPATH": str(shared / "tools"),
        "PIP_NO_BUILD_ISOLATION": "0",
        "CYTHON_CACHE_DIR": str(shared / "translated" if has_own_tools else ROOT / "build/translated"),
    }
    compiler = os.environ.get("CC", "gcc")
    if not has_own_tools:
        reuse["CC"] = f"{shlex.join([sys.executable, '-S', str(ROOT / 'tests/packaging/reusing_cc.py')])} {compiler}"
    elif shutil.which("ccache"):
        reuse |= {"CC": f"ccache {compiler}", "CCACHE_DIR": str(shared / "compiled")}
    with (shared / "packages.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not done.exists():
            sources, made = tmp_path_factory.mktemp("sources"), shared / "made"
            unpack(sources)
            if has_own_tools:
                tools = tomllib.loads((sources / "pyproject.toml").read_text())["build-system"]["requires"]
                run(sys.executable, "-m", "pip", "install", "-q", "--target", shared / "tools", *PINS, *tools)
            run(sys.executable, "-m", "build", "--no-isolation", "--outdir", made, sources, **reuse)
            shutil.rmtree(sources)
            made.rename(done)
    (sdist,), (wheel,) = done.glob("*.tar.gz"), done.glob("*.whl")
    return Packages(sdist, wheel, reuse)


@pytest.fixture(autouse=True)
def nothing_left(tmp_path: Path) -> Iterator[None]:
    """Environments are large, and pytest would keep those of three runs."""
    yield
    shutil.rmtree(tmp_path)
