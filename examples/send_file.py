"""Posts a file, and shows its progress. python send_file.py ROOM PATH URL [URL …]"""

import sys

from common import guest, run, token
from raftchat.client import Client


def show(done: int, total: int) -> None:
    print(f"\r{100 * done // total} %", end="\n" * (done == total), file=sys.stderr)


async def main(room: str, path: str, *urls: str) -> None:
    async with Client(urls, token=token()) as chat:
        file = await chat.upload(path, on_progress=show)
        posted = await chat.post(room, "", user=guest("courier"), files=[file])
        print(f"message {posted.id}: {file.name}, {file.size_bytes} bytes, SHA-256 {file.hash}")


run(main(*sys.argv[1:]))
