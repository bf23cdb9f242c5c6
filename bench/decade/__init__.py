"""Ten years of a team of 5,000, for `bench/bench_decade.py`."""
