"""Queues outgoing frames, and writes each peer's queue in one call."""

import logging

from raftchat.peers._fast_codec import encode
from raftchat.peers.codec import Forward, Signal
from raftchat.peers.sealed_frames import seal
from raftchat.raft.messages import AppendEntries

log = logging.getLogger("raftchat.peers.transport")


cdef class Writer:
    cdef public object _transport, _tls, _mac
    cdef list queue
    cdef size_t queued_bytes

    def __cinit__(self):
        self.queue = []

    cpdef write(self, list buffers):
        if self._transport is None or self._transport.is_closing():
            return
        if self._mac is not None:
            buffers = seal(self._mac, buffers)
        if self._tls is None:
            self._transport.writelines(buffers)
        else:
            self._tls.send(buffers)
            self._transport.write(self._tls.outgoing())

    @property
    def waiting_bytes(self):
        return self._transport.get_write_buffer_size() if self._transport is not None else 0

    def abort(self):
        if self._transport is not None:
            self._transport.abort()


cdef class SendQueues:
    cdef readonly dict _diallers
    cdef readonly size_t dropped_frames, sent_bytes
    cdef size_t limit_bytes
    cdef list writers                   # the writers that have queued frames
    cdef dict encoded                   # `id(message)` → (message, frame): followers at one index get one object

    def __init__(self, size_t limit_bytes):
        self._diallers, self.writers, self.encoded, self.limit_bytes = {}, [], {}, limit_bytes

    def send(self, to, message):
        dialler = self._diallers.get(to)
        cdef Writer writer = None if dialler is None else dialler.connection
        if writer is None:
            self.dropped_frames += 1
            return False
        cdef list frame = self.frame_of(message)
        cdef size_t size = 0, waiting = <size_t>writer.waiting_bytes + writer.queued_bytes
        for buffer in frame:
            size += len(buffer)
        if waiting + size > self.limit_bytes and isinstance(message, (AppendEntries, Forward, Signal)):
            self.dropped_frames += 1
            return False
        if waiting + size > 2 * self.limit_bytes:
            self.dropped_frames += 1
            log.warning("Cutting off a peer that does not read", extra={"peer": to, "waiting_bytes": waiting})
            writer.abort()
            return False
        if not writer.queue:
            self.writers.append(writer)
        writer.queue += frame
        writer.queued_bytes += size
        return True

    def flush(self):
        cdef Writer writer
        self.encoded.clear()
        writers, self.writers = self.writers, []
        for writer in writers:
            self.sent_bytes += writer.queued_bytes
            queue, writer.queue, writer.queued_bytes = writer.queue, [], 0
            writer.write(queue)

    cdef list frame_of(self, message):
        if type(message) is not AppendEntries:
            return encode(message)
        address = <size_t><void *>message
        if (encoded := self.encoded.get(address)) is None:
            encoded = self.encoded[address] = message, encode(message)
        return encoded[1]
