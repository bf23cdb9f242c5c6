"""A C compiler that copies the checkout's object file if that was compiled from the same C, and else compiles.

    CC="python tests/packaging/reusing_cc.py gcc"

Each build names its files relative to its root, so the checkout has them under the same names.
"""

import filecmp
import os
import shutil
import sys
from pathlib import Path

CHECKOUT = Path(__file__).resolve().parents[2]


def reuse(source, target):
    """Return whether the checkout had the object file."""
    translated, compiled = CHECKOUT / source, CHECKOUT / target
    if not (translated.exists() and compiled.exists()) or compiled.stat().st_mtime < translated.stat().st_mtime:
        return False
    return filecmp.cmp(source, translated, shallow=False) and bool(shutil.copy(compiled, target))


def main(command):
    if "-c" not in command or not reuse(*(command[command.index(flag) + 1] for flag in ("-c", "-o"))):
        os.execvp(command[0], command)


if __name__ == "__main__":
    main(sys.argv[1:])
