"""Follows the log: applies committed entries to the worker's chat state, and hands them to subscribers."""
