"""Turns the web client's source files into the few files that a browser loads. Does not know HTTP."""
