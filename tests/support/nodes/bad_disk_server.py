"""A FUSE file system of one file, a disk image with bad blocks: `python bad_disk_server.py FUSE_FD IMAGE STATES`.

STATES has one byte for each block of the image. The few requests of a loop device need no library (fuse(4)).
"""

import errno
import os
import stat
import struct
import sys

BLOCK_BYTES = 4096
GOOD, BAD, BAD_UNTIL_WRITTEN = b"\0", b"\1", b"\2"
_GETATTR, _OPEN, _READ, _WRITE, _INIT = 3, 14, 15, 16, 26
_UNANSWERED = (2, 36, 42)  # FORGET, INTERRUPT, BATCH_FORGET
_HEADER_BYTES = _WRITE_HEADER_BYTES = 40
_WRITE_MAX_BYTES = 128 * 1024
_DIRECT_IO = 1


def answer(operation: int, body: bytes, image: int, states: int) -> bytes:
    """Return the reply's body, or raise the OSError that the kernel is to get."""
    if operation == _INIT:
        return struct.pack("=4I2HI40x", 7, 31, 0, 0, 0, 0, _WRITE_MAX_BYTES)
    if operation == _GETATTR:
        return struct.pack("=Q8x2Q44x2I20x", 3600, 1, os.fstat(image).st_size, stat.S_IFREG | 0o600, 1)
    if operation == _OPEN:
        return struct.pack("=QI4x", 0, _DIRECT_IO)
    if operation not in (_READ, _WRITE):
        raise OSError(errno.ENOSYS, "not needed")
    offset, size = struct.unpack_from("=8xQI", body)
    first = offset // BLOCK_BYTES
    found = os.pread(states, (offset + size - 1) // BLOCK_BYTES - first + 1, first)
    if operation == _READ:
        if any(found):
            raise OSError(errno.EIO, "a bad block")
        return os.pread(image, size, offset)
    if BAD_UNTIL_WRITTEN in found:
        os.pwrite(states, found.replace(BAD_UNTIL_WRITTEN, GOOD), first)
    return struct.pack("=I4x", os.pwrite(image, body[_WRITE_HEADER_BYTES:], offset))


def serve(fuse: int, image: int, states: int) -> None:
    while True:
        try:
            request = os.read(fuse, 2 * _WRITE_MAX_BYTES)
        except OSError:
            return  # It was unmounted.
        operation, number = struct.unpack_from("=4xIQ", request)
        if operation in _UNANSWERED:
            continue
        try:
            code, reply = 0, answer(operation, request[_HEADER_BYTES:], image, states)
        except OSError as error:
            code, reply = error.errno or errno.EIO, b""
        os.write(fuse, struct.pack("=IiQ", 16 + len(reply), -code, number) + reply)


if __name__ == "__main__":
    serve(int(sys.argv[1]), *(os.open(path, os.O_RDWR) for path in sys.argv[2:]))
