"""Counts the real nodes that this process starts, for the record of what each test costs."""

import subprocess

count = 0


def start_node(command, **options):
    """Run a node's command as `subprocess.Popen` does, and count it."""
    global count
    count += 1
    return subprocess.Popen(command, **options)
