"""Shared memory mappings of files."""

class Descriptor:
    """A file descriptor that is closed with its last reference."""

class Mapping:
    """A mapped file as a buffer. Any memoryview of it keeps it mapped."""

def map_read_only(fd: int) -> memoryview:
    """Map a whole file, which must not be empty, for as long as the result is referenced. Raises OSError."""
