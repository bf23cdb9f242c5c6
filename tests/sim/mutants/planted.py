"""The list of planted bugs, each a mistake that real Raft implementations have made. `MUTANTS` maps names to them."""

from __future__ import annotations

from . import Edit, Mutant

_RAFT = "raftchat.raft."

_ALL = (
    Mutant(
        "member-dialled-at-its-former-url",
        (
            Edit(
                "raftchat.peers.address_book:AddressBook.urls",
                "**self._members(), **newer",
                "**newer, **self._members()",
            ),
        ),
    ),
    Mutant(
        "vote-not-durable",  # 3.8
        (
            Edit(
                _RAFT + "state:State.hold",
                "(self.messages if self.hard_is_durable else self.held)",
                "self.messages",
            ),
        ),
    ),
    Mutant(
        "vote-forgotten-on-step-down",  # 3.4
        (
            Edit(
                _RAFT + "roles:become_follower",
                "        s.role = Role.FOLLOWER\n",
                "        s.role = Role.FOLLOWER\n        s.vote = 0\n",
            ),
            # A hard state of its own accord refuses a second vote: here it is found without that.
            Edit("raftchat.datadir.hard_state:HardStateFile.write", "assert term > self.term or", "assert True or"),
        ),
    ),
    Mutant(
        "duplicate-votes-counted",  # 3.4
        (
            Edit(
                _RAFT + "election:receive_vote_reply",
                "s.votes.setdefault(m.sender, m.granted)",
                "s.votes[next((v for v in s.membership.voters if v not in s.votes), m.sender)] = m.granted",
            ),
        ),
    ),
    Mutant(
        "old-term-votes-counted",  # 3.4
        (
            Edit(_RAFT + "election:receive_vote_reply", "or m.term != s.term or", "or"),
            Edit(
                _RAFT + "dispatch:_check_term",
                "return isinstance(m, VoteReply) and m.pre",
                "return isinstance(m, VoteReply)",
            ),
        ),
    ),
    Mutant(
        "last-term-ignored",  # 3.6.1
        (
            Edit(
                _RAFT + "state:State.is_up_to_date",
                "(last_term, last_index) >= (self.log.last_term, self.log.last_index)",
                "last_index >= self.log.last_index",
            ),
        ),
    ),
    Mutant(
        "old-term-committed-by-count",  # 3.6.2, figure 8
        (
            Edit(
                _RAFT + "replication:advance_commit",
                "if index <= s.commit_index or index < lead.term_start_index:",
                "if index <= s.commit_index:",
            ),
        ),
    ),
    Mutant(
        "prev-term-unchecked",  # 3.5
        (
            Edit(
                _RAFT + "append:_matches_prev",
                "return m.prev_index <= s.log.last_index and s.log.term_at(m.prev_index) == m.prev_term",
                "return m.prev_index <= s.log.last_index",
            ),
        ),
    ),
    Mutant(
        "unverified-tail-committed",  # 3.5: commit = min(leaderCommit, last index)
        (
            Edit(
                _RAFT + "append:receive_append_entries",
                "min(m.commit_index, f.verified_index)",
                "min(m.commit_index, s.log.last_index)",
            ),
        ),
    ),
    Mutant(
        "truncation-on-every-append",  # 3.5
        (
            Edit(
                _RAFT + "append:_store",
                "conflict = _first_of_other_term(log, from_index, overlap, batch.term)",
                "conflict = from_index if from_index <= log.last_index else None",
            ),
            Edit(
                _RAFT + "append:_store",
                'raise Contradiction(f"it sends another entry {conflict} than before in the same term")',
                "s.following.verified_index = min(s.following.verified_index, conflict - 1)",
            ),
        ),
    ),
    Mutant(
        "ack-before-fsync",  # 10.2.1
        (
            Edit(
                _RAFT + "state:State.match_index",
                "min(self.following.verified_index, self.durable_index)",
                "self.following.verified_index",
            ),
        ),
    ),
    Mutant(
        "leader-counts-itself-before-fsync",  # 10.2.1
        (
            Edit(
                _RAFT + "replication:advance_commit",
                "durable_on_majority(s, lead, s.durable_index)",
                "durable_on_majority(s, lead, s.log.last_index)",
            ),
        ),
    ),
    Mutant(
        "sync-of-a-cut-tail-believed",  # asynchronous append, ABA
        (
            Edit(
                _RAFT + "durability:receive_persisted",
                "if m.generation == s.log.generation and m.last_index > s.durable_index:",
                "if min(m.last_index, s.log.last_index) > s.durable_index:",
            ),
            Edit(_RAFT + "durability:receive_persisted", "assert m.last_index <= s.log.last_index", "pass"),
            Edit(
                _RAFT + "durability:receive_persisted",
                "s.durable_index = m.last_index",
                "s.durable_index = min(m.last_index, s.log.last_index)",
            ),
        ),
    ),
    Mutant(
        "read-without-a-round",  # 6.4
        (
            Edit(
                _RAFT + "read_index:begin_round",
                "lead.rounds.append((lead.round, s.commit_index, lead.new_reads))",
                "_answer(s, lead.new_reads, s.commit_index)",
            ),
        ),
    ),
    Mutant(
        "read-before-own-term-commit",  # 6.4
        (
            Edit(
                _RAFT + "read_index:begin_round",
                "if lead.new_reads and not under_way and s.commit_index >= lead.term_start_index:",
                "if lead.new_reads and not under_way:",
            ),
        ),
    ),
    Mutant(
        "pre-vote-refusal-keeps-the-term",  # 9.6, liveness
        (
            Edit(
                _RAFT + "dispatch:_check_term",
                "(isinstance(m, VoteReply) and m.pre and m.granted)",
                "(isinstance(m, VoteReply) and m.pre)",
            ),
        ),
    ),
    Mutant(
        "transfer-before-the-target-has-the-tail",  # 3.10
        (Edit(_RAFT + "leader_transfer:proceed", "match_index == s.log.last_index", "match_index >= s.commit_index"),),
    ),
    Mutant(
        "forwards-numbered-alike-in-each-life",
        (Edit("raftchat.node.forward:Forwards.__init__", "self._request = request", "self._request = 0"),),
    ),
    Mutant(
        "sealed-segment-not-synced",  # docs/dev/log-format.md, "The directory"
        (Edit("tests.support.reference_log.directory:Directory.continue_after", "self.active.file.sync()", "pass"),),
    ),
    Mutant(
        "roll-without-directory-sync",  # docs/dev/log-format.md, "The directory"
        (
            Edit(
                "tests.support.reference_log.directory:Directory.continue_after",
                "self._disk.sync_directory(self.path)",
                "pass",
            ),
        ),
    ),
    Mutant(
        "recovered-tail-not-synced",  # docs/dev/log-format.md, "Opening"
        (Edit("tests.support.reference_log.log:Log._open", "active.file.sync()", "pass"),),
    ),
    Mutant(
        "learners-counted",  # 4.2.1
        (Edit(_RAFT + "replication:durable_on_majority", "in s.membership.voters", "in s.membership.members"),),
    ),
    Mutant(
        "change-before-own-term-commit",  # 4.1, the correction of 2015
        (
            Edit(_RAFT + "membership_change:propose", "if s.commit_index < lead.term_start_index:", "if False:"),
            Edit("raftchat.node.membership.requests:MembershipRequests._lead", "if not raft.is_ready or ", "if "),
        ),
    ),
    Mutant(
        "conflicting-suffix-kept-on-snapshot-install",  # Chapter 5, figure 5.3
        (
            Edit(
                _RAFT + "snapshot:holds",
                "(index <= s.log.last_index and s.log.term_at(index) == term)",
                "index <= s.log.last_index",
            ),
        ),
    ),
    Mutant(
        "policies-missing-from-snapshot",  # What else than rooms the state machine must not forget.
        (
            Edit(
                "raftchat.chat.retention.policies:Policies.members", "for key in in_order(self.rooms)", "for key in ()"
            ),
        ),
    ),
    Mutant(
        "sessions-missing-from-snapshot",  # Dissertation 6.3: idempotency keys, which are in the place of sessions.
        (Edit("raftchat.maintenance.maintenance:Maintenance._take", "self._keys(index)", "()"),),
    ),
    Mutant(
        "recovering-member-counted",  # raft/recovery.py
        (Edit(_RAFT + "progress:Progress.counts", "return not (self.recovering or self.lost_entries)", "return True"),),
    ),
    Mutant(
        "recovering-member-votes",  # raft/recovery.py
        (
            Edit(_RAFT + "election:receive_request_vote", "not s.recovering and ", ""),
            Edit(_RAFT + "election:_receive_pre_vote", "not s.recovering and ", ""),
        ),
    ),
    Mutant(
        "acknowledged-message-dropped",  # The checker itself.
        (
            Edit(
                "tests.sim.checkers.history:Histories.history",
                "*log.entries(log.first_index, node.worker.applied_index)",
                "*(e for e in log.entries(log.first_index, node.worker.applied_index) if e.kind < 16 or e.index % 7)",
            ),
        ),
    ),
)

_REWRITE = "raftchat.maintenance.reclaim:Reclaim._rewrite"
_PIECES = "raftchat.chat.state:ChatState._pieces"


def _left_out(member: str) -> tuple[Edit, ...]:
    return (
        Edit("raftchat.chat.part:Part.members", "if self.member and", f"if self.member not in ('', '{member}') and"),
        Edit("raftchat.chat.part:TablePart.members", "if self and", f"if self.member != '{member}' and self and"),
    )


_CHANGES = (
    Mutant(
        "access-missing-from-snapshot",
        _left_out("Private"),
    ),
    Mutant(
        "feature-level-missing-from-snapshot",
        _left_out("Level"),
    ),
    Mutant(
        "my-rooms-missing-from-snapshot",
        _left_out("MyRooms"),
    ),
    Mutant(
        "changes-missing-from-snapshot",
        _left_out("Changes"),
    ),
    Mutant(
        "removed-rooms-missing-from-snapshot",
        _left_out("RemovedRooms"),
    ),
    Mutant(
        "message-gone-with-its-room-acknowledged",
        (Edit("raftchat.chat.rooms.removed_rooms:RemovedRooms.had", "return any(", "return False and any("),),
    ),
    Mutant(
        "deleted-text-kept-by-compaction",
        (
            Edit(
                _REWRITE,
                "kept.changes.ids_between(first_index, last_index)",
                "[n for n in kept.changes.ids_between(first_index, last_index) if not kept.changes.is_deleted(n)]",
            ),
        ),
    ),
    Mutant(
        "shown-edit-dropped-by-compaction",
        (Edit(_REWRITE, "kept.texts_between(first_index, last_index)", "[]"),),
    ),
    Mutant(
        "text-blanked-before-both-snapshots-know",
        (
            Edit(
                "raftchat.maintenance.reclaim:Reclaim.round",
                "older.index, older.kept,",
                "older.index, older.kept._replace(changes=state.changes),",
            ),
        ),
    ),
    Mutant(
        "nobody-looks-for-old-text",
        (Edit("raftchat.maintenance.old_text:OldTextFinder.check", "self._due.add(name)", "pass"),),
    ),
    Mutant(
        "removed-text-never-swept",
        (Edit("raftchat.maintenance.sweep:Sweep._unclean", "unclean.append(name)", "pass"),),
    ),
)
"""Of messages that are changed and rooms that are private."""

_TABLES = "raftchat.maintenance.tables:Tables."
_MAINTENANCE = "raftchat.maintenance.maintenance:Maintenance."

_TABLE = (
    Mutant(
        "merge-drops-removals-above-the-oldest-file",
        (Edit(_TABLES + "_open", "table.file(start, len(runs),", "Table(runs[start:]).file(0, len(runs) - start,"),),
    ),
    Mutant(
        "merge-forgets-files-flushed-meanwhile",
        (Edit(_TABLES + "_advance", "made, *runs[merge.stop :])", "made)"),),
    ),
    Mutant(
        "merged-file-claims-newer-changes",  # Whoever adopts it frees changes that no file has.
        (
            Edit(_TABLES + "_open", "len(runs), newest.last_index,", "len(runs), table.index,"),
            Edit(_TABLES + "_open", "begin_table(newest.last_index,", "begin_table(table.index,"),
        ),
    ),
    Mutant(
        "merged-file-pruned-before-a-snapshot-names-it",
        (Edit(_MAINTENANCE + "_remove", "*(run.path for run in self.state.table.runs), ", ""),),
    ),
    Mutant(
        "file-pruned-while-it-is-merged",
        (Edit(_MAINTENANCE + "_remove", ", *self._tables.temporary", ""),),
    ),
    Mutant(
        "snapshot-leaves-out-removals-in-memory",
        (
            Edit(_PIECES, "    yield dumps(document)", "    yield dumps(document)\n    table = self.table.copy()"),
            Edit(_PIECES, "    rows = self.table.", "    table.use(table.runs if whole else ())\n    rows = table."),
        ),
    ),
)
"""Of the table's upkeep. `tests/sweeps/crash_points/test_crash_points.py` plants those in the writing of its files."""

_AT_START = "raftchat.node.repair.at_start:_Repair."
_REPAIR = (
    Mutant(
        "repair-trusts-entries-above-the-commit-index",
        (Edit(_AT_START + "_fill", "if gap.last_index > self.commit_index:", "if False:"),),
    ),
    Mutant(
        "repair-forgets-a-lost-end-of-the-log",
        (
            Edit(
                _AT_START + "_replace_all", "may_forget = self._is_trusted and last_index is None", "may_forget = False"
            ),
        ),
    ),
    Mutant(
        "repair-takes-a-snapshot-below-acknowledged-entries",
        (Edit(_AT_START + "_replace_all", "last_index or self._stored_commit_index", "self._stored_commit_index"),),
    ),
    Mutant(
        "repair-leaves-out-the-fetched-records",
        (
            Edit(
                "raftchat.node.repair.running:Repairer._repair_segment",
                "[each.records for each in fetched]",
                "[b''] * len(fetched)",
            ),
        ),
    ),
)

MUTANTS = {mutant.name: mutant for mutant in (*_ALL, *_CHANGES, *_TABLE, *_REPAIR)}
