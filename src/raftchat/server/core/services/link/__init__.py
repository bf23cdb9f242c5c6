"""The worker's link to its Raft process: sends proposals and reads, and awaits their outcome."""
