"""The parts of `bench/bench_sweep.py`."""
