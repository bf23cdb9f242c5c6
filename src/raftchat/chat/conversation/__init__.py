"""Mentions, threads, reactions and pins."""
