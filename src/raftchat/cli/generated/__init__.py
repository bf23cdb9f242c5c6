"""Modules that `make reference` generates from the commands, with `scripts/command_overview.py`."""
