"""Soak test: three real nodes under a steady load of posts, with one fault after another (`python -m
tests.sweeps.soak`)."""
