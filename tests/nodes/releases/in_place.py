"""Upgrades as pip makes them: the files are replaced under the running node."""

import shutil
import subprocess
import sys

from tests.support.nodes.cluster import START_TIMEOUT_S


def install(package, site):
    """Replace the installed package, removing all old files, and return the command of a Python that uses it."""
    # Bytecode is copied too, to save time.
    new = shutil.copytree(package, site / "new", ignore=shutil.ignore_patterns("*.c", "*.pyx", "web"))
    shutil.copytree(package.parents[1] / "web", new / "web")
    if (site / "raftchat").exists():
        (site / "raftchat").rename(site / "removed")
    new.rename(site / "raftchat")
    shutil.rmtree(site / "removed", ignore_errors=True)
    return ["env", f"PYTHONPATH={site}", sys.executable]


def restart_in_place(node, python):
    restart = [*python, "-m", "raftchat", "restart", "--data-dir", node.data_dir]
    return subprocess.run(restart, capture_output=True, text=True, timeout=2 * START_TIMEOUT_S)
