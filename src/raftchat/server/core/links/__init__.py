"""Fetches a linked page and its picture, and reads a preview from them. Knows no messages."""
