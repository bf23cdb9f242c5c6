"""Renders applied messages and their changes once, and writes them to the sockets that watch their rooms."""
