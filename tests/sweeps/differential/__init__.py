"""Differential fuzzing: what C parses is also given to Python, and the results must be equal (docs/dev/testing.md)."""
