"""Packs raft-chat-VERSION-1.MACHINE.rpm. Its scriptlets are the Debian package's scripts."""

from __future__ import annotations

import time
from pathlib import Path

from .building import progress, run, write
from .tree import HOME, Tree

_RESUME = f"{HOME}/configure"
"""`postinst` is a file here, because RPM has no dpkg-reconfigure. `common/package_manager.py` looks for it."""


def pack(tree: Tree, work: Path, *, is_quick: bool) -> Path:
    """Return the package, which lies below the empty folder `work`. `is_quick`: compress only a little."""
    progress(f"packing the .rpm for {tree.machine}")
    values = {"RESUME": f"/{_RESUME}"}
    tree.copy_with(root := work / "root", {"postinst": _RESUME}, values)
    for name in ("preinst", "prerm", "postrm"):
        values[name.upper()] = tree.script(name, values).removeprefix("#!/bin/sh\n").replace("%", "%%")
    values["DATE"] = time.strftime("%a %b %d %Y")
    write(spec := work / "raft-chat.spec", tree.script("raft-chat.spec", values))
    settings = {"_topdir": work, "tree": root, "_binary_payload": "w1.gzdio" if is_quick else "w6T0.xzdio"}
    defined = [f"--define={name} {value}" for name, value in settings.items()]
    run("rpmbuild", "-bb", f"--target={tree.machine}-linux", *defined, spec)
    (made,) = work.glob("RPMS/*/*.rpm")
    return made
