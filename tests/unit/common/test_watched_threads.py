"""A watched thread counts as stalled while it hangs and after it has ended, but not while it waits for work."""

import threading

from raftchat.common.watched_threads import WatchedEvent, WatchedThread, note_failure
from tests.support.waiting import wait_for


def test_a_thread_is_stalled_while_it_hangs_and_after_its_end_but_not_while_it_is_idle():
    work, disk = WatchedEvent(), threading.Event()

    def run():
        work.is_set()
        disk.wait()
        note_failure("no access")
        work.wait()

    thread = WatchedThread(target=run, daemon=True)
    thread.start()
    wait_for("the hang", lambda: thread.has_stalled(0))
    assert not thread.has_stalled(3600)
    disk.set()
    wait_for("the wait for work", lambda: not thread.has_stalled(-1))
    work.set()
    thread.join()
    assert (thread.has_stalled(-1), thread.failure) == (True, "no access")
