"""What `make reference` writes from the commands; `scripts/command_overview.py` is the generator."""
