"""Type-checks the JavaScript sources with `tsc --checkJs`, except the files in `js-exempt.txt`.

tsc has no such list: it checks every file that a checked one imports. So its errors in exempt files are dropped here.
"""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]


def main() -> int:
    exempt = set((ROOT / "scripts/js-exempt.txt").read_text().splitlines())
    command = [str(ROOT / "node_modules/.bin/tsc"), "--pretty", "false"]
    done = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True)
    # An error begins with `path(line,column): `. Its further lines are indented.
    errors = re.findall(r"^\S.*(?:\n .*)*", done.stdout, re.M)
    if done.returncode and not errors:
        print(f"tsc ended with exit code {done.returncode}", file=sys.stderr)
        return 1
    reported = [error for error in errors if error.partition("(")[0] not in exempt]
    print("\n".join(reported) or "tsc: no errors outside the exempt files")
    return 1 if reported else 0


if __name__ == "__main__":
    sys.exit(main())
