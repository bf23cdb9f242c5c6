"""The team as a whole: its name, and the links by which people get in."""
