"""Runs the assistants on MCP's official clients, which `oauth_assistant.mjs` describes."""

import contextlib
import subprocess
import sys
from pathlib import Path

from tests.support.nodejs import NODEJS

HERE = Path(__file__).parent
PROGRAMS = {
    "Python": [sys.executable, HERE / "oauth_assistant.py"],
    "TypeScript": [NODEJS, HERE / "oauth_assistant.mjs"],
}


@contextlib.contextmanager
def assistant(language, *arguments):
    command = [*PROGRAMS[language], *arguments]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as program:
        try:
            yield program
        finally:
            program.kill()


def tell(programs, line):
    """Give all programs this line at once, and return their answers."""
    for program in programs:
        print(line, file=program.stdin, flush=True)
    return [program.stdout.readline().strip() for program in programs]
