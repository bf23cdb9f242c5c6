"""Has a child process read the text of a stored file (`file_text/`), so that no file can stall a worker."""

from __future__ import annotations

import asyncio
import hashlib
import signal
import tempfile
from contextlib import ExitStack, suppress
from typing import IO

from raftchat.chat.files.attachments import Attachment
from raftchat.config import Config
from raftchat.file_text import output
from raftchat.server.core.files.reading import FileReader
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.services.confined_child import ConfinedChild
from raftchat.server.core.services.services import Services

_WALL_TIMES_CPU = 12
"""The child has a low priority, so on a busy server it may take this many times its CPU time."""


class Interrupted(OSError):
    """The child was ended from outside, as on a server that lacks time or memory. The file may be sound."""

    def __init__(self, text: output.Text) -> None:
        super().__init__("the reading process was ended before it had finished")
        self.text = text
        """The text that the child had written until then."""


class ReaderNotStarted(OSError):
    """The child ended before it had begun to read, as on a server that lacks memory or a library."""


async def text_of(services: Services, file: Attachment) -> output.Text:
    """Return a stored file's text, as far as the limits allow. Raises Problem or OSError if the server is at fault."""
    with ExitStack() as stack:
        return await read_in_child(services.config, await _opened(services, file, stack))


async def read_in_child(config: Config, source: IO[bytes]) -> output.Text:
    """Return the text of an open file, as far as the limits allow. Raises Interrupted, ReaderNotStarted or OSError."""
    limits = config.file_text_max_bytes, config.file_read_cpu_max_s, config.file_read_memory_max_bytes
    async with ConfinedChild("raftchat.file_text", source, *limits) as child:
        deadline = asyncio.get_running_loop().call_later(_WALL_TIMES_CPU * config.file_read_cpu_max_s, child.kill)
        try:
            data = await child.read(config.file_text_max_bytes)
            status = await child.status()
        finally:
            deadline.cancel()
        if (text := output.parse(data)) is None:
            raise ReaderNotStarted(f"the reading process ended with status {status}: {data.decode(errors='replace')}")
        if status in (-signal.SIGKILL, -signal.SIGTERM, -signal.SIGINT):
            raise Interrupted(text)
        return text


async def _opened(services: Services, file: Attachment, stack: ExitStack) -> IO[bytes]:
    """Open this node's copy if it is intact, or else fetch the file from a peer or the bucket into a temporary one."""
    files = WorkerFiles.of(services)
    source: IO[bytes]
    with suppress(OSError):
        source = own = stack.enter_context(open(files.store.path(file["Hash"]), "rb", buffering=0))  # noqa: ASYNC230, SIM115
        if (await asyncio.to_thread(hashlib.file_digest, own, "sha256")).hexdigest() == file["Hash"]:
            source.seek(0)
            return source
    files.store.require_space(file["Size"])
    source, reader = stack.enter_context(tempfile.TemporaryFile(dir=files.data_dir)), FileReader(services, file)  # noqa: SIM115
    while wanted := range(source.tell(), file["Size"]):
        await asyncio.to_thread(source.write, await reader.read(wanted))
    source.seek(0)
    return source
