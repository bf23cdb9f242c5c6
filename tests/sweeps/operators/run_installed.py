"""`python run_installed.py ROOT ARGUMENTS` is `raft-chat ARGUMENTS` on a server whose /etc and /var are below ROOT.

Its systemd does not run, so the test starts and stops the node.
"""

import os
import pwd
import sys
from pathlib import Path

from raftchat.cli import main, systemd

if __name__ == "__main__":
    root = Path(sys.argv.pop(1))
    for name in ("UNIT_DIRECTORY", "CONFIG", "KEY", "DATA", "BACKUPS"):
        setattr(systemd, name, root / getattr(systemd, name).relative_to("/"))
    systemd.run = lambda *command: ""
    systemd.account = lambda: pwd.getpwuid(os.geteuid())
    systemd.is_running = lambda: False
    os.sync = lambda: None  # It would wait for all disks of the machine.
    from raftchat.cli import service  # Only now, because it reads those paths when it is imported.

    service._require_root_and_systemd = lambda: None
    main(prog_name="raft-chat")
