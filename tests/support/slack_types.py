"""Checks JSON against the TypeScript types of Slack's SDKs."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from tests.support.repository import ROOT

_PACKAGES = (("api", "web-api"), ("types", "types"), ("bolt", "bolt"))


def assert_typed(typed: Iterable[tuple[str, Any]], directory: Path) -> None:
    """`typed`: pairs such as `("types.TeamJoinEvent", event)`."""
    lines = [f'import type * as {name} from "{ROOT}/node_modules/@slack/{package}";' for name, package in _PACKAGES]
    # A literal cannot be assigned to an enum of strings.
    lines += ["type Json<T> = unknown extends T ? T : T extends string ? `${T}` : Members<T>;"]
    lines += ["type Members<T> = { readonly [K in keyof T]: Json<T[K]> };"]
    for number, (kind, value) in enumerate(typed):
        lines += [
            f"const sent{number} = {json.dumps(value)} as const;",
            f"const read{number}: Json<{kind}> = sent{number};",
        ]
    (directory / "typed.ts").write_text("\n".join(lines))
    options = "--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext"
    run = subprocess.run(
        [ROOT / "node_modules/.bin/tsc", *options, "typed.ts"], cwd=directory, capture_output=True, text=True
    )
    assert run.returncode == 0, run.stdout
