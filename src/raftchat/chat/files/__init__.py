"""What the log says about files: who uploaded them, and which messages and pictures show them.

A file is named by the SHA-256 of its bytes, in hexadecimal: its *digest*. Does not know where the bytes are.
"""
