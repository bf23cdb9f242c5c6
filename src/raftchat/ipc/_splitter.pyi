class BadFrame(ValueError): ...

class FrameSplitter:
    """Cuts a stream of `u32 size | size bytes` into views. A frame that came in one chunk is not copied."""

    def __init__(self, max_bytes: int) -> None: ...
    def feed(self, chunk: bytes | bytearray | memoryview) -> list[memoryview]:
        """Return the frames that are now complete, without sizes. Raises BadFrame for an empty or oversized one.

        The chunk must be contiguous. The views keep it alive: do not feed a buffer that will be written to again.
        """

class FrameReader:
    """Splits the bytes from an IPC socket into (type, body). The caller checks whether the type is known."""

    def __init__(self, max_bytes: int) -> None: ...
    def feed(self, chunk: bytes) -> list[tuple[int, memoryview]]:
        """Return the frames that are now complete. Raises BadFrame."""
