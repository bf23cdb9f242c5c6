"""Packs raft-chat_VERSION_ARCHITECTURE.deb, for Debian and Ubuntu."""

from __future__ import annotations

import email.utils
import gzip
from pathlib import Path

from raftchat import __version__

from .building import MACHINES, checksums, progress, run, write
from .tree import DOCUMENTS, Tree, maintainer

_CONTROL_FILES = ("control", "conffiles", "preinst", "postinst", "prerm", "postrm")
_PLACES = {
    "needrestart.conf": "etc/needrestart/conf.d/raft-chat.conf",
    "lintian-overrides": "usr/share/lintian/overrides/raft-chat",
    **{name: f"DEBIAN/{name}" for name in _CONTROL_FILES},
}


def pack(tree: Tree, work: Path, *, is_quick: bool) -> Path:
    """Return the package, which lies in the empty folder `work`. `is_quick`: compress only a little."""
    architecture = MACHINES[tree.machine]
    progress(f"packing the .deb for {architecture}")
    values = {
        "ARCHITECTURE": architecture,
        "SIZE": run("du", "-sk", tree.root).split()[0],
        "RESUME": "dpkg-reconfigure raft-chat",
    }
    tree.copy_with(root := work / "root", _PLACES, values)
    entry = f"raft-chat ({__version__}) unstable; urgency=medium\n\n  * NEWS.gz lists the changes.\n\n"
    entry += f" -- {maintainer()}  {email.utils.formatdate(localtime=True)}\n"
    write(root / DOCUMENTS / "changelog.gz", gzip.compress(entry.encode(), mtime=0))
    listed = [line for line in checksums(root, "md5").splitlines(keepends=True) if "  DEBIAN/" not in line]
    write(root / "DEBIAN/md5sums", "".join(listed))
    run("dpkg-deb", "--root-owner-group", *(["-Zgzip", "-z1"] if is_quick else ["-Zxz"]), "--build", root, work)
    (made,) = work.glob("*.deb")
    return made
