"""Builds what a user can download, into dist/. Any 64-bit Linux machine builds all of it, for both processors."""
