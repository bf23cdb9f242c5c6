"""Known faults of chat servers, Raft implementations and this program, and the tests that detect each.

An entry names a test, a file of tests, or a bug that is planted into the simulator (`sim:`, see `tests/sim/mutants`).
`tests/unit/repository/test_documents.py` checks that each of them exists. Tests refer to the numbers in `SYSTEMS`.
"""

from __future__ import annotations

from typing import NamedTuple


class Fault(NamedTuple):
    what: str
    found_by: tuple[str, ...]
    seen_in: str = ""
    """Where to read about it, as owner/repository#number or a publication; or which kind of test found it here."""


SYSTEMS = {
    1: Fault(
        "a node votes twice in a term; vote or term not durable before the reply",
        ("tests/unit/raft/test_durability.py", "sim:vote-not-durable"),
        "camunda#5356",
    ),
    2: Fault(
        "a vote is forgotten on step-down within a term",
        ("test_stepping_down_within_a_term_keeps_the_vote", "sim:vote-forgotten-on-step-down"),
        "akka-raft#56",
    ),
    3: Fault(
        "duplicate or old-term votes are counted",
        ("test_repeated_votes_count_once", "sim:duplicate-votes-counted", "sim:old-term-votes-counted"),
        "akka-raft#45, #46",
    ),
    4: Fault(
        "PreVote disturbs the real vote, or a node of a low term blocks elections",
        ("tests/unit/raft/test_pre_vote.py", "sim:pre-vote-refusal-keeps-the-term"),
        "canonical/raft#196, #279",
    ),
    5: Fault(
        "a removed or returning node inflates the term",
        ("test_a_removed_node_disturbs_nobody", "tests/sweeps/test_random_faults.py"),
        "hashicorp/raft#524; dissertation 4.2.3, 9.6",
    ),
    6: Fault(
        "partial and one-way partitions: endless elections, a leader that hears nothing stays",
        (
            "tests/nodes/faults/test_partitions.py",
            "test_check_quorum",
            "test_a_leader_that_hears_nothing_gives_way",
            "tests/unit/raft/test_silent_leader.py",
        ),
        "Cloudflare, November 2020",
    ),
    7: Fault(
        "a stale log is elected",
        ("test_only_a_log_as_up_to_date_as_the_voters_gets_a_vote", "sim:last-term-ignored"),
        "dissertation 3.6.1",
    ),
    8: Fault(
        "an entry of an earlier term is committed by counting",
        ("test_why_counting_earlier_terms_would_lose_them", "sim:old-term-committed-by-count"),
        "dissertation 3.6.2",
    ),
    9: Fault(
        "a heartbeat commits an unmatched tail",
        ("test_a_heartbeat_commits_nothing_it_has_not_verified", "sim:unverified-tail-committed"),
        "copycat#265",
    ),
    10: Fault(
        "a batch with a gap; a late append deletes committed entries",
        ("test_a_batch_behind_a_gap_is_refused", "sim:prev-term-unchecked", "sim:truncation-on-every-append"),
        "LogCabin#160, openraft#511",
    ),
    11: Fault(
        "an append is acknowledged after the term has changed (ABA)",
        ("test_a_sync_begun_before_a_cut_vouches_for_nothing_written_after_it", "sim:sync-of-a-cut-tail-believed"),
        "etcd-io/raft, `async_storage_writes_append_aba_race.txt`",
    ),
    12: Fault(
        "a configuration is not rolled back when its entry is cut off",
        ("test_a_change_is_rolled_back_with_its_entry", "test_several_changes_are_rolled_back_to_the_right_one"),
        "rafter#34, canonical/raft#323",
    ),
    13: Fault(
        "acknowledged before fsync, with one node too",
        (
            "sim:ack-before-fsync",
            "sim:leader-counts-itself-before-fsync",
            "tests/sweeps/crash_points/test_crash_points.py",
        ),
        "etcd#14370, NATS#7564",
    ),
    14: Fault(
        "a deposed leader serves a read; ReadIndex races a change of the leader",
        (
            "test_a_leader_that_stood_still_for_2_s_never_reads_stale",
            "test_a_refusal_of_an_earlier_leadership_confirms_no_round_of_this_one",
            "sim:read-without-a-round",
            "sim:read-before-own-term-commit",
        ),
        "Consul#54, etcd#20418",
    ),
    15: Fault(
        "read leases trust a wrong clock (there are no leases here; the simulator's clocks drift and leap)",
        ("tests/sim/faults/clocks.py",),
        "tikv#964",
    ),
    16: Fault(
        "a reader sees an entry that is cut off later",
        ("test_a_planted_anomaly_is_named", "tests/nodes/faults/test_kills.py"),
        "Redpanda PR#16475",
    ),
    17: Fault(
        "the single-server membership bug",
        ("test_the_single_server_bug_of_2015", "sim:change-before-own-term-commit"),
        "raft-dev 2015; copycat#23",
    ),
    18: Fault(
        "removing the leader stalls the cluster; a promoted learner does not vote",
        ("test_from_one_node_to_five_and_back_under_posts", "test_a_promoted_learner_votes_before_it_knows"),
        "redisraft#3, etcd#10998",
    ),
    19: Fault(
        "a node returns with an empty disk, after its removal, or with an old copy of its directory",
        (
            "tests/nodes/faults/test_recovery.py",
            "tests/nodes/operations/test_node_identity.py",
            "tests/sweeps/test_random_faults.py",
            "tests/unit/datadir/test_incarnation.py",
            "tests/unit/raft/test_rolled_back.py",
            "tests/sim/test_rolled_back.py",
            "sim:recovering-member-counted",
        ),
        "etcd#3504, #13509; RethinkDB 2.2.3",
    ),
    20: Fault(
        "a snapshot keeps a conflicting suffix; the receiver restarts in the middle",
        (
            "test_a_conflicting_suffix_does_not_survive",
            "test_a_receiver_that_ended_in_the_middle_goes_on_where_it_was",
            "sim:conflicting-suffix-kept-on-snapshot-install",
        ),
        "hashicorp/raft#697, LogCabin#174",
    ),
    21: Fault(
        "the applied index is saved apart from the data it describes",
        ("test_killed_at_each_system_call_the_store_opens_again_and_comes_to_the_same",),
        "etcd 3.5 post-mortem",
    ),
    22: Fault(
        "a crash during compaction or retention deletes a live segment",
        ("tests/sweeps/crash_points/test_crash_points.py", "test_wherever_power_is_lost_nothing_that_lives_is_missing"),
        "rabbitmq/ra PR#589",
    ),
    23: Fault(
        "a torn tail blocks the start; rot in the middle is cut off as if it were a tail",
        ("test_the_last_segment_cut_at_every_byte", "test_each_bit_of_a_durable_record_is_rot"),
        'etcd#6378, NATS#7549; FAST\'18, "Protocol-Aware Recovery"',
    ),
    24: Fault(
        "bad metadata makes a node delete its own data",
        ("tests/unit/datadir/test_corruption.py", "tests/nodes/faults/test_leader_corruption.py"),
        "NATS#7556",
    ),
    25: Fault(
        "a misdirected or stale block passes the checksum",
        (
            "test_zeroed_and_swapped_blocks_between_segments_are_found",
            "test_a_record_of_another_segment_does_not_count",
        ),
        "TigerBeetle, `storage.zig`",
    ),
    26: Fault(
        "fsync is tried again after it failed; rename or roll without flushing the directory",
        (
            "test_a_failed_fdatasync_ends_the_node_unacknowledged",
            "sim:roll-without-directory-sync",
            "sim:sealed-segment-not-synced",
        ),
        'ATC\'20, "Can Applications Recover from fsync Failures?"; etcd#6368, braft#254',
    ),
    27: Fault(
        "a full disk ends the process by SIGBUS, blocks it, or keeps it from starting",
        (
            "tests/nodes/faults/test_disk_full.py",
            "tests/unit/maintenance/test_ballast.py",
            "tests/unit/raft/test_full_disk.py",
            "tests/sim/faults/full_disk.py",
        ),
        "dqlite#309",
    ),
    28: Fault("a mapped file shrinks under a reader", ("test_eight_processes_read_while_tails_are_cut",), "reth#24411"),
    29: Fault(
        "a repeated post appears twice; a time-out is taken for a failure",
        (
            "tests/nodes/faults/test_exactly_once.py",
            "tests/unit/node/test_keyed_posts.py",
            "test_an_unknown_outcome_does_not_ask_to_be_retried",
            "test_what_was_cut_is_forgotten_although_what_took_its_place_is_committed_already",
            "sim:sessions-missing-from-snapshot",
        ),
        "Redpanda#3039, summitdb#5",
    ),
    30: Fault(
        "a slow follower or sockets that never read eat memory",
        (
            "tests/nodes/faults/test_slow_follower.py",
            "test_a_reader_that_never_reads_is_cut_off",
            "tests/unit/server/drivers/websocket/test_slow_socket_readers.py",
        ),
        "NATS PR#7853, aiohttp#1367",
    ),
    31: Fault(
        "times in the future stop retention, or make it remove too much",
        (
            "tests/nodes/faults/test_clock_jumps.py",
            "tests/unit/chat/test_retention_clock.py",
            "tests/unit/chat/test_retention_clock_model.py",
            "tests/unit/node/test_log_clock.py",
        ),
        "KAFKA-6482",
    ),
    32: Fault(
        "a restored backup starts at term 0, or rewinds ids under live clients",
        ("test_the_new_cluster_is_another_one", "test_an_id_of_another_life_is_told", "tests/browser/test_restore.py"),
        "camunda#14509, etcd#16028",
    ),
    33: Fault(
        "an old binary skips an entry of a type it does not know",
        (
            "test_an_entry_of_an_unknown_kind_ends_the_worker_and_is_named",
            "test_what_a_newer_version_wrote_is_told_from_nonsense",
        ),
        "LogCabin#125",
    ),
    34: Fault(
        "children outlive the supervisor and hold the port; two processes on one directory",
        (
            "test_a_killed_supervisor_leaves_no_orphan_and_its_port_is_free_at_once",
            "test_one_directory_is_not_started_twice",
        ),
        "LightRAG PR#3494",
    ),
    35: Fault(
        "a worker dies in the middle of a post; a busy worker is killed as dead",
        (
            "test_a_killed_worker_is_restarted_and_costs_no_message",
            "test_a_worker_that_stands_still_is_not_killed_and_catches_up",
        ),
        "uvicorn#2506",
    ),
    36: Fault(
        "reads are empty or stale while a node replays its log",
        ("test_while_it_replays_a_worker_answers_nothing_empty_or_old",),
        "redisraft#18",
    ),
}
"""In systems that are in use."""

CHANGES = (
    Fault(
        "a snapshot, or a node that installed one, lacks the members of a private room, or edits and deletions",
        ("sim:access-missing-from-snapshot", "sim:changes-missing-from-snapshot", "tests/sim/test_digest.py"),
    ),
    Fault(
        "the old text of an edited or deleted message stays in a file",
        (
            "sim:deleted-text-kept-by-compaction",
            "sim:nobody-looks-for-old-text",
            "test_the_old_text_is_in_no_file_of_any_node_and_copies_show_what_is_left",
        ),
    ),
    Fault(
        "the text of a removed room, or expired text, stays in a segment that is mostly live",
        ("sim:removed-text-never-swept", "test_removed_text_leaves_an_idle_node_by_the_deadline"),
    ),
    Fault(
        "compaction removes a text that is still shown, or that a node at the older snapshot still shows",
        ("sim:shown-edit-dropped-by-compaction", "sim:text-blanked-before-both-snapshots-know"),
    ),
    Fault(
        "an edit or deletion happens twice, or is lost after it was acknowledged",
        ("tests/sim/checkers/keys.py", "tests/sim/checkers/messages.py"),
    ),
    Fault(
        "a former member of a private room still reads it on some node, or after a change of leader",
        ("tests/nodes/features/test_private_rooms.py",),
    ),
)
"""Of edited messages and private rooms."""

STRANGERS = (
    Fault(
        "the peer port gets random bytes, forged frames, another key, another cluster, terms of 2⁶³",
        (
            "tests/unit/peers/test_unauthenticated_peers.py",
            "test_random_and_forged_frames_change_nothing_and_cost_a_line_each",
        ),
    ),
    Fault(
        "a recorded handshake or connection is replayed; frames are changed, repeated, dropped or swapped on the way",
        (
            "test_a_session_that_was_recorded_cannot_be_had_again",
            "test_frames_of_somebody_in_between_end_the_connection",
            "tests/unit/peers/test_sealed_frames.py",
        ),
    ),
    Fault("a forged answer tells a node that it was removed", ("test_nobody_can_send_a_node_away_without_the_key",)),
    Fault("a file is changed while a snapshot travels", ("test_not_one_piece_that_was_changed_on_the_way_is_kept",)),
    Fault(
        "connections that never finish their handshake take all places",
        ("test_strangers_who_stay_do_not_keep_a_member_out",),
    ),
    Fault(
        "a peer has a certificate of another authority or host, none at all, or speaks plain text",
        ("tests/unit/peers/test_tls.py", "tests/nodes/network/test_peer_tls.py"),
    ),
    Fault(
        "a thousand clients send one byte a second each",
        ("test_a_thousand_dribbling_connections_are_closed_while_others_are_served",),
    ),
    Fault(
        "one address exceeds its connections or posts; one account posts too much from many addresses",
        ("tests/unit/server/core/http/test_limits.py",),
    ),
    Fault(
        "passwords are guessed, on one node or all, in parallel, across a change of leader",
        (
            "tests/unit/chat/test_attempts.py",
            "tests/unit/node/test_login_attempts.py",
            "test_ten_wrong_passwords_a_minute_whichever_nodes_are_asked_and_whoever_leads",
        ),
    ),
    Fault("the duration of a login tells which names exist", ("test_unknown_names_cost_what_wrong_passwords_do",)),
    Fault("tokens are forged, expired, revoked, or of another cluster", ("test_no_worthless_token_is_accepted",)),
    Fault(
        "a token is used after its logout, with the leader killed in between",
        (
            "test_the_leader_may_die_between_any_two_steps",
            "test_a_revoked_token_is_soon_refused_by_every_node",
        ),
    ),
    Fault(
        "passwords or tokens are in files, logs, metrics or process lists",
        ("test_no_secret_is_in_any_file_line_metric_or_process_list",),
    ),
    Fault(
        "pages of other origins, or forms, use a browser's cookie", ("tests/unit/server/core/access/test_origins.py",)
    ),
    Fault(
        "paths lead elsewhere; bodies and heads are too large or have a wrong length",
        ("tests/nodes/features/test_bad_input.py",),
    ),
)
"""What clients or peers may try."""

OWN = (
    Fault("a name server does not answer", ("tests/nodes/network/test_dns_timeouts.py",)),
    Fault(
        "compaction removed an edit that the older snapshot still shows, after its message was gone",
        ("test_a_kept_snapshot_finds_the_edits_it_shows_although_their_messages_are_gone_since",),
        "simulator",
    ),
    Fault(
        "a leader whose removal was committed went on to change the members",
        ("test_a_leader_whose_end_is_committed_serves_no_change_any_more", "test_a_change_waits_for_the_one_before_it"),
        "simulator",
    ),
    Fault(
        "a segment that could not be sealed on a full disk was retried without a pause",
        ("test_a_segment_that_cannot_be_sealed_is_not_tried_again_and_again",),
        "simulator",
    ),
    Fault(
        "old text that stayed while the disk was full stayed for ever on a quiet node",
        ("test_old_text_that_stayed_while_the_disk_was_full_goes_once_there_is_room",),
        "simulator",
    ),
    Fault(
        "leadership moved between nodes for ever after all clocks had leapt",
        ("test_leadership_that_was_given_back_stays",),
        "soak",
    ),
    Fault(
        "a received file whose flush had failed was believed after a second flush",
        ("test_what_could_not_be_flushed_is_got_again_whatever_a_second_flush_says",),
        "crash points",
    ),
    Fault(
        "a half-installed snapshot was taken for corruption",
        ("test_a_snapshot_that_was_only_half_put_in_place_is_no_fault",),
        "crash points",
    ),
    Fault(
        "a host name that was found unknown too late ended the node; a pending look-up kept it from stopping",
        ("tests/nodes/network/test_dns_timeouts.py",),
        "fuzzed requests",
    ),
    Fault(
        "an age slightly below zero was taken for zero",
        ("test_an_age_a_hair_below_zero_is_not_taken_for_zero",),
        "fuzzed requests",
    ),
    Fault(
        "a slow worker was told to start from a snapshot that was already deleted",
        ("test_a_worker_that_takes_long_to_start_begins_with_the_snapshot_that_is_there_by_then",),
        "real processes",
    ),
    Fault(
        "flushes wrote up to 2 MiB for 6 KiB, and posts became five times slower",
        ("test_a_flush_writes_what_came_and_not_megabytes_around_it",),
        "a rate that fell",
    ),
    Fault(
        "a follower closed the leader's connection on a status with a snapshot's progress or a held-back removal",
        ("test_objects_in_a_view_arrive_and_version_0_1_0_can_read_the_frame",),
        "real processes",
    ),
    Fault(
        "disks that were replaced one at a time lost most files, because a node without them said it had recovered",
        ("test_a_member_that_calls_itself_complete_too_early_is_found", "tests/nodes/faults/test_replaced_disks.py"),
        "real processes",
    ),
    Fault(
        "a plain copy of a busy node restored messages without their files",
        ("test_a_restore_ends_before_the_first_late_file",),
        "real processes",
    ),
)
"""Of this program, before these tests held it off."""

ALL = (*SYSTEMS.values(), *CHANGES, *STRANGERS, *OWN)
