"""Small JSON values that a worker caches take little memory. Only the allocator shows it: `sys.getsizeof` does not."""

import tracemalloc
from types import SimpleNamespace

from raftchat.chat.messages.rendering import name_json


def test_an_encoded_name_takes_under_200_bytes():
    people = {number: SimpleNamespace(name=f'Zoë "{number}"') for number in range(1000)}
    state = SimpleNamespace(accounts=SimpleNamespace(by_id=people))
    tracemalloc.start()
    try:
        names = [name_json(state, number) for number in people]
        held_bytes, _ = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert names[7].decode() == r'"Zoë \"7\""'
    assert held_bytes < 200 * len(names)
