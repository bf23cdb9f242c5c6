"""Runs `raft-chat` commands in forks of one interpreter: a new one for each would take ten times the CPU time.

Each line of stdin has the arguments and more environment variables, and is answered by the exit code. The command's
streams are the files `stdin`, `stdout` and `stderr` of the working directory.
"""

import gc
import importlib
import json
import os
import sys

import click

from raftchat.cli import main

if __name__ == "__main__":
    for name in main.list_commands(context := click.Context(main)):
        main.get_command(context, name)
    importlib.import_module("raftchat.client.sync")  # `post` and `tail` would each import it.
    gc.freeze()
    while line := sys.stdin.readline():
        if pid := os.fork():
            print(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), flush=True)
            continue
        arguments, environment = json.loads(line)
        os.environ.update(environment)
        for number, (name, mode) in enumerate({"stdin": "r", "stdout": "w", "stderr": "w"}.items()):
            with open(name, mode) as file:
                os.dup2(file.fileno(), number)
        try:
            main(arguments, prog_name="raft-chat")
        except SystemExit as end:
            sys.stdout.flush()
            sys.stderr.flush()
            os._exit(end.code or 0)  # Freeing each object would copy the shared memory.
