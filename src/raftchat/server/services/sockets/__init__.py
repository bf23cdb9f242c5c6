"""Keeps each socket's login and rooms current, and tells sockets of changes that are no messages."""
