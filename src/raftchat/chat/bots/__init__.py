"""Bots: their tokens, slash commands, short-lived URLs and event cursors."""
