"""Runs a node with limits that have no option: `run_with_limits.py '{"upload_age_ms":1}' ARGUMENTS…`."""

import importlib
import json
import sys
from dataclasses import replace

from raftchat.cli import main
from raftchat.supervisor.supervisor import NodeSettings, run_node

if __name__ == "__main__":
    limits = json.loads(sys.argv.pop(1))

    def with_limits(settings: NodeSettings) -> int:
        return run_node(replace(settings, config=replace(settings.config, **limits)))

    importlib.import_module("raftchat.cli.serve").run_node = with_limits
    main(prog_name="raft-chat")
