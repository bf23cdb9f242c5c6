"""Turns a raw mail (RFC 5322 and MIME) into a message's Markdown and files."""
