"""The options and tunable limits of a node, and the constraints between them. Each name ends with its unit.

`cli/` sets the values from flags, environment and TOML. Limits that decide the effect of a committed command are not
settings, because all nodes must agree on them. They are constants in their noun's module in `chat/`.
A limit that concerns only one module, such as the size of a cache, is a constant there.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

KIB = 1024
MIB = 1024 * KIB
BUCKET_OBJECT_MAX_BYTES = 5 * 1024 * MIB
"""What one request to an S3 store can put."""
AUTH_MODES = ("open", "optional", "required")
NAME_SIZE_MAX_BYTES = 255
"""The longest name that can be compared with others (chat/accounts/names.py)."""
EMPTY_ROOM_AGE_DEFAULT_MS = 3_600_000
"""For a retention policy that does not say."""
SEGMENT_HEADER_BYTES = 64
SEGMENT_SIZE_END_BYTES = 1 << 35
"""A segment is smaller: record offsets have 32 bits, in units of 8 bytes (docs/dev/log-format.md, "Segment")."""
REQUEST_ELECTIONS_MIN = 4
"""The shortest `--request-timeout`, in election timeouts. An election takes up to two (dissertation 9.3), and half the
time is for finding a leader."""

CRASH_LOOP_MIN = 3
"""The number of crashes within `crash_window_ms` that count as a crash loop."""
FEATURE_LEVEL_FIRST = 1
"""The level at which every log begins. Its entries replay by the rules of the level that they were written at."""
FEATURE_LEVEL_OLDEST = 6
"""The level of the oldest release that runs beside this one. A leader raises a lower one at once."""
RELEASE_OLDEST = "0.6.0"
FEATURE_LEVEL = 7
"""The highest feature level that this program understands.

Level 1 is the first release. Each kind of command declares its level (`chat/part.py`).
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Config:
    """The limits of one node, fixed at start."""

    # Log (docs/dev/log-format.md)
    segment_size_bytes: int = 64 * MIB
    """Size of one file of the log. A multiple of 8, at least 4 KiB."""
    record_size_max_bytes: int = 256 * KIB
    """Size of one entry, header and body. It must fit into a segment."""

    # Raft (dissertation 3.4, 6.4, 10.2.1)
    election_timeout_ms: int = 1000
    """A follower starts an election after this long without a leader, plus a random delay. At least three heartbeat
    intervals."""
    election_spread_percent: int = 30
    """Longest random delay, in percent of the election timeout: 1 to 100. The default replaces a silent leader within
    two timeouts. That includes the vote, and a third of a timeout in which TCP still delivers after the return path
    broke."""
    heartbeat_interval_ms: int = 100
    """The leader sends heartbeats this often."""
    append_size_max_bytes: int = 512 * KIB
    """Log bytes in one AppendEntries. At least one record."""
    inflight_max_bytes: int = 4 * MIB
    """Log bytes sent to one follower and not yet acknowledged. At least one append."""
    inflight_max_messages: int = 256
    """Messages sent to one follower and not yet acknowledged."""
    uncommitted_max_bytes: int = 64 * MIB
    """The leader refuses proposals when more than this waits for a majority."""

    # Idempotency keys
    key_size_max_bytes: int = 255
    """Size of a key."""
    key_age_ms: int = 24 * 3_600_000
    """A key is known for this long after its post, by log time."""
    keys_max: int = 4_000_000
    """Beyond this number, the oldest keys are forgotten earlier. One takes about 50 bytes of memory in the Raft
    process."""
    key_age_min_ms: int = 600_000
    """No key is forgotten earlier than this, however much is posted. At most `key_age_ms`."""

    # Between processes and nodes
    proposal_batch_max_bytes: int = 1 * MIB
    """Records in one frame from a worker, or in one forward to the leader."""
    post_gather_max_ms: int = 4
    """While posts are in flight, a worker holds a new post at most this long to batch it with others."""
    post_return_max_ms: int = 3
    """After an answer to many posts, a batch waits this long for the next posts of the same clients."""
    post_return_min_posts: int = 8
    """This many posts answered together count as many for `post_return_max_ms`."""
    group_commit_max_ms: int = 2
    """After committing large batches of several workers or nodes, a leader waits this long for all of them."""
    read_return_max_ms: int = 4
    """After an answer to linearizable reads, the next round waits this long for the same clients."""
    ipc_frame_max_bytes: int = 4 * MIB
    """Size of a frame between the processes of a node."""
    commit_notice_interval_ms: int = 10
    """An idle worker gets the commit index this often. Each notice costs it an iteration of its loop. New entries carry
    the index too, so this is longer than a batch of posts takes under load. A voter that the majority does not need
    gets entries this often."""
    worker_active_ms: int = 1000
    """A worker that sent a request within this time gets each new commit index at once."""
    gc_threshold_objects: int = 20_000
    """New containers between two collections of Python's youngest generation. Few of ours are in reference cycles."""
    peer_frame_max_bytes: int = 4 * MIB
    """Size of a frame between nodes."""
    peer_send_buffer_max_bytes: int = 16 * MIB
    """Bytes that wait for a peer that does not read. Further frames are dropped, and Raft sends again."""
    peer_redial_min_ms: int = 50
    """Shortest time between two attempts to connect to a peer."""
    peer_redial_max_ms: int = 1000
    """Longest time between two attempts to connect to a peer."""
    peer_handshake_timeout_ms: int = 3_000
    """Time for a handshake between nodes, connecting included."""
    peer_handshakes_max: int = 64
    """Connections to the peer port that have not finished their handshake. More are closed at once."""
    transfer_chunk_bytes: int = 1 * MIB
    """A snapshot's files are read and written in pieces of this size."""
    transfer_rate_max_bytes_per_s: int = 1024 * MIB
    """Highest rate at which a snapshot is sent to one member."""
    transfer_rate_min_bytes_per_s: int = 64 * MIB
    """Lowest rate at which a snapshot is sent, however long posts wait for the disk.
    `maintenance/io_throttle.py` has another bound for that."""
    transfer_timeout_ms: int = 10_000
    """A transfer that stalls for this long is interrupted, and resumed later."""
    transfer_retry_ms: int = 500
    """Time before a transfer is continued."""
    transfer_attempts_max: int = 10
    """A member gets no snapshot after this many attempts."""
    leader_wait_max_ms: int = 0
    """Posts and linearizable reads wait this long for a leader; then 503 `no_leader`. 0: 3 s, or three election
    timeouts if that is longer, but at most half of the request timeout."""
    leader_wait_max_bytes: int = 16 * MIB
    """Records that wait for a leader in one process. More are refused as `overloaded`."""
    commit_hint_idle_ms: int = 50
    """The commit index is written to the hard state once nothing was appended for this long."""

    # Search (search/)
    search_step_bytes: int = 4 * MIB
    """The log is indexed in steps of this size. In a quiet log, a search scans at most a sixteenth of one."""
    search_limit_default: int = 20
    """Results on a page of a search."""
    search_limit_max: int = 100
    """Results on a page of a search, at most."""
    search_time_max_ms: int = 2_000
    """After this time a search answers with what it has, and with a link to the rest. Sooner if others wait."""
    searches_max: int = 64
    """Searches that wait in one worker. More are refused as `search_busy`."""
    lists_max: int = 1024
    """Requests for lists of rooms or accounts that wait in one worker. More are refused as `lists_busy`."""
    read_wait_max_ms: int = 5_000
    """A search or list that has waited this long is refused. Once one has waited half as long, so are new ones."""

    # The store (maintenance/)
    delete_grace_ms: int = 3_600_000
    """Replaced and removed files stay on disk this long, for copies in progress. Younger segments are not compacted,
    for members that were away."""
    store_interval_ms: int = 200
    """Maintenance looks at new entries at most this often, except in an empty log and while the leader vacuums."""
    store_retry_ms: int = 10_000
    """A failed write is retried after this time."""
    full_disk_retry_ms: int = 1_000
    """A node with a full disk looks for free space this often."""
    ballast_segments: int = 3
    """Segments of disk space reserved for a full disk, once a segment is sealed; 0: none. Freeing space needs two new
    segments, and the size of a third for snapshots and rewritten data."""
    store_pause_ms: int = 1
    """Maintenance pauses this long between two slices of entries, so that other threads run."""
    retention_interval_ms: int = 5_000
    """The leader applies the retention policies this often. At least `store_interval_ms`."""
    retention_rooms_max: int = 1_000
    """Rooms that one decision of retention changes. The next decision has the rest."""
    retention_messages_max: int = 50_000
    """Messages that one decision removes, once the table has files. Requests wait while their edits are counted."""
    vacuum_step_rows: int = 1_500
    """Rows of removed messages and accounts that go in one entry. Requests wait meanwhile."""
    clock_leap_max_ms: int = 60_000
    """A wall clock that differs by more than this from the machine's monotonic clock is not trusted."""
    clock_settle_ms: int = 600_000
    """A new leader whose wall clock is more than this ahead of its log removes nothing by age for this long. After a
    clock leap, a leader's timestamps ignore the leap for this long."""
    compaction_live_max_percent: int = 50
    """A sealed segment is rewritten once less than this share of it is live: 1 to 99."""
    compaction_rate_max_bytes_per_s: int = 64 * MIB
    """Highest rate of compaction, so that posts find the disk free."""
    compaction_rate_min_bytes_per_s: int = 4 * MIB
    """Lowest rate of compaction, however long posts wait for the disk. At least 1 MiB/s."""
    compaction_turn_ms: int = 10_000
    """Members compact in turns of this length, not all at the same time."""
    unlink_rate_max_bytes_per_s: int = 128 * MIB
    """Files are deleted at most at this rate: to free 64 MiB keeps the system busy for 20 ms."""
    roll_interval_ms: int = 60_000
    """After removals, a segment is sealed early at most this often; nor more often than each `delete_grace_ms`, unless
    much was removed."""
    table_memory_max_bytes: int = 256 * KIB
    """Recent changes of edits, reactions, threads and the like that a snapshot holds itself. More become a file."""
    table_changes_max: int = 65_536
    """After this many changed rows, a segment is sealed early for a snapshot. That bounds memory and the start."""
    table_merge_step_bytes: int = 8 * MIB
    """A merge of these files writes this much in each `store_interval_ms`."""

    # Repair (node/repair/)
    unreadable_retry_ms: int = 60_000
    """How often a worker may try an unreadable page again. A failing disk can block it for seconds each time."""
    disk_failing_ms: int = 14 * 86_400_000
    """How long a disk counts as failing after a read has failed. The scrub reads every file twice in that time."""
    scrub_period_ms: int = 7 * 24 * 3_600_000
    """A node reads and checks each of its files once in this time."""
    scrub_rate_max_bytes_per_s: int = 8 * MIB
    """It reads at most this fast, and down to an eighth of that while posts wait for the disk."""
    repair_patience_ms: int = 600_000
    """A node that cannot run with a damaged file tries for this long to repair it from the others. Then it ends."""

    # Health (server/jobs/health/)
    restart_turn_ms: int = 90_000
    """A node that is not ready this long after it took the turn to restart loses the turn."""
    health_interval_ms: int = 15_000
    """The leader checks the cluster's health this often."""
    health_delay_ms: int = 300_000
    """Administrators are told of a problem that has lasted this long. For two voters, and for versions that differ, it
    is six times as long, because these are steps of planned work."""
    health_reminder_ms: int = 24 * 3_600_000
    """They are told again after this time."""
    alarm_delay_ms: int = 120_000
    """A node that has taken no posts for this long pushes and mails straight to the administrators."""
    mail_delay_ms: int = 900_000
    """A mention or a direct message is mailed once it has been unread for this long. While more follow, the mail waits
    for them, at most as long again."""
    mail_retry_ms: int = 60_000
    """The first pause after a mail server has deferred a mail. It doubles with each attempt, up to 32 times this."""
    mail_timeout_ms: int = 60_000
    """The time for a mail server to take a login, and again to take a mail."""
    clock_sync_interval_ms: int = 600_000
    """How often a node asks the kernel whether its clock is synchronized. Health hints at it after six failures."""
    reachability_interval_ms: int = 15_000
    """How often the nodes probe the chat's public addresses and URLs."""
    ping_interval_ms: int = 60_000
    """A node that takes posts requests its `--ping-url` this often."""
    member_lag_max_ms: int = 30_000
    """A member is behind if it lacks an entry of this age."""
    clock_skew_max_ms: int = 10_000
    """A member's clock may differ from the others' by this much."""
    disk_free_min_percent: int = 10
    """A disk with less free space is nearly full."""
    disk_sample_interval_ms: int = 3_600_000
    """A node notes its free disk space this often. After 24 samples, it can predict a full disk."""
    warning_period_ms: int = 14 * 86_400_000
    """A disk that will be full, or a certificate that will expire, within this time is a problem."""

    # Backups
    backup_dir: str = ""
    """The folder of the node's daily backups. Empty: it makes none."""
    backup_keep: int = 7
    """Backups that stay in that folder."""
    backup_interval_ms: int = 24 * 3_600_000
    """Time between two backups in `--backup-dir`."""
    backup_overdue_ms: int = 50 * 3_600_000
    """A cluster whose newest backup is older has a problem; 0: no limit."""
    after_backup: str = ""
    """The shell command that copies each good backup off the machine. Empty: there is none."""
    after_backup_timeout_ms: int = 6 * 3_600_000
    """The command of `--after-backup` is killed after this time."""

    # Files
    upload_max_bytes: int = 100 * MIB
    """One upload, or all files of one form."""
    picture_max_bytes: int = 512 * KIB
    """An avatar, or the team's logo."""
    upload_age_ms: int = 24 * 3_600_000
    """An upload can be posted for this long. Then it is deleted, unless it was posted."""
    upload_rate_min_bytes_per_s: int = 4 * KIB
    """An upload that falls `request_header_timeout_ms` behind this rate gets 408."""
    uploads_max: int = 64
    """Uploads that one worker receives at once; half of them from one account or address. Each takes up to 3 MiB."""
    unposted_max: int = 1000
    """Uploads that one account has not posted yet. All guests count as one account."""
    unposted_max_bytes: int = 4096 * MIB
    """Their size, or `upload_max_bytes` if that is more."""
    file_reserve_segments: int = 2
    """Files leave this many segments of disk space free, so that they cannot stop posts."""
    file_answer_age_ms: int = 3_000
    """A member's answer that it stores a file counts for this long. It keeps the file one request timeout longer."""
    file_request_timeout_ms: int = 3_600_000
    """A worker waits at most this long for a majority to fetch a file. Stalled transfers fail much earlier."""
    file_scan_interval_ms: int = 3_600_000
    """A node compares all its files with the state this often. It follows changes at once."""
    files_bucket: str = ""
    """The URL of the bucket and prefix that files move into. Empty: every node keeps every file."""
    files_bucket_keys: str = ""
    """The file with the bucket's keys. Empty: the environment has them."""
    files_cache_bytes: int = 20 * 1024 * MIB
    """A node keeps this much of the files that the bucket has."""
    files_keep_ms: int = 8 * 86_400_000
    """A deleted file stays in the bucket for this long, for the backups, and at most an eighth longer."""
    files_keep_follows_backups: bool = False
    """It stays for longer if this node's backups need that. So it is without `--files-keep`."""
    bucket_heartbeat_ms: int = 60_000
    """Each node reads the bucket's marker this often."""
    bucket_timeout_ms: int = 20_000
    """A request to the bucket fails if the store is silent for this long."""

    # The first policy of a new cluster
    initial_max_age_ms: int | None = None
    """Messages older than this are removed. None: no limit."""
    initial_max_messages: int | None = None
    """Messages in all rooms. None: no limit."""
    initial_max_bytes: int | None = None
    """Size of all messages. None: no limit."""
    initial_max_rooms: int | None = None
    """Rooms. None: no limit."""
    initial_empty_room_age_ms: int | None = None
    """Rooms without messages are removed after this time. None: 1 h."""
    changed_limits: tuple[tuple[str, int | None], ...] = ()
    """The fields of `Policy` whose options have changed since the last start, each with the value then in force."""

    # Workers
    worker_restart_min_ms: int = 100
    """Shortest time before a failed worker is started again."""
    worker_restart_max_ms: int = 5_000
    """Longest time before a failed worker is started again."""
    leader_wait_ms: int = 0
    """A node that finds no leader for this long tells systemd that it has started anyway. 0: never."""
    worker_stall_ms: int = 60_000
    """A worker whose event loop stands still for this long is killed, and started again."""
    thread_stall_ms: int = 120_000
    """A background thread that gives no sign of life for this long is a health problem."""
    crash_window_ms: int = 3_600_000
    """Three crashes of a node's processes within this time are a health problem."""
    worker_failures_max: int = 5
    """The node stops if its workers fail this often without ever having served."""

    # Chat
    message_size_max_bytes: int = 32 * KIB
    """Text of one message, in UTF-8."""
    name_size_max_bytes: int = NAME_SIZE_MAX_BYTES
    """Name of a room or user, in UTF-8. At most 255."""
    body_size_max_bytes: int = 128 * KIB
    """Body of a request. JSON may write one byte of text as six (\\u00XX)."""
    hook_body_size_max_bytes: int = 4 * MIB
    """A Slack payload, sent to an incoming hook or by a bot. Its text is shortened to the size of a message."""
    mail_size_max_bytes: int = 50 * MIB
    """A mail to an incoming hook, unless `upload_max_bytes` is less."""
    mail_read_cpu_max_s: int = 10
    """A mail that takes more CPU time to read is posted only with its beginning and its original."""
    mail_read_memory_max_bytes: int = 512 * MIB
    """The same for memory, of which a mail also gets at most 3/4 of what is free. A worker reads one at a time."""
    file_text_max_bytes: int = 192 * KIB
    """Text of one file that search knows. Two thirds are its beginning, and the rest its further words, each once."""
    file_read_cpu_max_s: int = 10
    """Of a file that takes more CPU time to read, search knows only what was read by then."""
    file_read_memory_max_bytes: int = 192 * MIB
    """The same for memory, of which a file also gets at most 3/4 of what is free. A cluster reads one at a time."""
    page_limit_default: int = 100
    """Messages on a page without `limit`."""
    page_limit_max: int = 1000
    """Messages on a page."""
    read_marks_interval_ms: int = 1000
    """A node merges read marks into at most one entry in this time."""
    rooms_limit_default: int = 1000
    """Rooms in an answer without `limit`."""
    rooms_limit_max: int = 10_000
    """Rooms in an answer."""
    page_size_max_bytes: int = 8 * MIB
    """A page of messages ends early once it is this large, with a `Link` to the rest."""

    # Accounts
    auth: str = "optional"
    """`open`: anybody may use any name. `optional`: an account's name needs its login. `required`: reading and writing
    need a token."""
    auth_is_given: bool = False
    """`auth` was set by the operator, and is not just the default."""
    local_setup: bool = False
    """`local_admin`, but only until there is an administrator."""
    local_admin: bool = False
    """Root and the node's user may administer without a token over HTTP too, not only by the admin socket."""
    password_memory_kib: int = 19 * KIB
    """Memory of one argon2id hash. At least 8. Memory and passes are OWASP's minimum (Password Storage Cheat Sheet)."""
    password_passes: int = 2
    """Passes of argon2id over the memory."""
    password_threads: int = 2
    """Passwords that one worker hashes at once."""
    password_queue_max: int = 64
    """Passwords that wait in one worker. More are refused with `passwords_busy`."""
    password_size_min_characters: int = 8
    """Shortest password."""
    password_size_max_bytes: int = 1 * KIB
    """Longest password, in UTF-8."""
    login_attempts_max: int = 10
    """Wrong passwords for one name from one address within `login_window_ms`, on all nodes together; 0: no limit. Ten
    times as many from one address, and for one name (chat/accounts/attempts.py)."""
    login_window_ms: int = 60_000
    """Time in which wrong passwords are counted."""
    attempt_timeout_ms: int = 1_000
    """A node waits this long for the leader to allow a password attempt. Then it decides alone."""
    registrations_per_hour: int = 20
    """New accounts that one worker takes from one address; 0: no limit. Its own machine, and accounts that
    administrators create, do not count."""
    session_age_ms: int = 30 * 86_400_000
    """A login ends after this time, by log time. In the web client, the time counts from its last use."""
    page_token_age_ms: int = 8 * 3_600_000
    """Lifetime of the token that the web client sends to other nodes."""
    token_age_ms: int = 90 * 86_400_000
    """An API token without `ExpiresIn` ends after this time."""
    token_age_max_ms: int = 3650 * 86_400_000
    """Longest life of an API token."""
    oidc_timeout_ms: int = 8_000
    """One request to the provider of single sign-on may take this long."""
    oidc_login_age_ms: int = 86_400_000
    """A login through the provider ends after this time, unless it is renewed there."""
    oidc_token_age_ms: int = 7 * 86_400_000
    """API tokens, assistants and outgoing hooks are suspended this long after the provider last confirmed a person."""
    oidc_issuer: str = ""
    """The OpenID Connect provider. Empty: there is no single sign-on."""
    oidc_former_issuer: str = ""
    """The same provider's earlier URL."""
    oidc_client_id: str = ""
    """The chat's ID at the provider."""
    oidc_client_secret_file: str = ""
    """The file of the client's secret."""
    oidc_label: str = ""
    """The provider's name on the login page."""
    oidc_scopes: Sequence[str] = ("openid", "profile", "email")
    """The scopes that a sign-on asks for."""
    oidc_no_offline_access: bool = False
    """A sign-on does not add the scope `offline_access` by itself."""
    oidc_disable_leavers: bool = False
    """An account is disabled also when the provider keeps refusing its refresh token."""
    oidc_username_claim: str = "preferred_username"
    """The claim that names a new account."""
    oidc_name_claim: str = "name"
    """The claim that gives the display name."""
    oidc_groups_claim: str = "groups"
    """The claim that lists a person's groups."""
    oidc_allowed_groups: Sequence[str] = ()
    """Their people are admitted."""
    oidc_allowed_domains: Sequence[str] = ()
    """People with a verified address there are admitted."""
    oidc_allow_everybody: bool = False
    """Everybody whom the provider logs in gets an account, also in a closed team."""
    oidc_admin_group: str = ""
    """Its people are the administrators. Empty: the provider has no say in roles."""
    oidc_only: bool = False
    """Only administrators and external people may log in with a password."""
    users_limit_default: int = 100
    """Accounts or audit entries in an answer without `limit`."""
    users_limit_max: int = 1000
    """Accounts or audit entries in an answer."""

    # HTTP and WebSocket
    request_timeout_ms: int = 0
    """A post or linearizable read that is not decided after this time is answered 503. 0: 10 s, or six election
    timeouts if that is longer: one election to find a leader, one more if that leader fails, and as much again."""
    view_timeout_ms: int = 500
    """A node that is asked `GET /raft` waits this long for what the others know. Less than `status_timeout_ms`."""
    status_timeout_ms: int = 2_000
    """A Raft process that does not answer `GET /raft` within this time counts as hung."""
    request_header_timeout_ms: int = 20_000
    """A request, body included, must arrive within this time; else 408."""
    tls_handshake_timeout_ms: int = 10_000
    """Time for a TLS handshake."""
    request_head_max_bytes: int = 64 * KIB
    """Head of a request. A larger one is refused with 431."""
    known_heads_max: int = 4096
    """Parsed request heads that a worker caches; 0: none."""
    known_head_max_bytes: int = 2 * KIB
    """Size of a cached request head."""
    brotli_delay_ms: int = 60_000
    """Time after a worker's start, while clients reconnect, before it may compress the web client with Brotli."""
    known_pages_max_bytes: int = 4 * MIB
    """Rendered pages that a worker keeps while nothing in their room changes; 0: none."""
    request_discard_max_bytes: int = 8 * MIB
    """This much of a refused body is read and dropped, so that the client sees the answer. Of an upload: all that
    arrives within `request_header_timeout_ms`."""
    keep_alive_timeout_ms: int = 65_000
    """A connection without a request is closed after this time."""
    unread_timeout_ms: int = 60_000
    """A client that reads nothing of its answer for this long is cut off."""
    unread_max_bytes: int = 256 * MIB
    """Answers that wait in one worker for clients to read them. Beyond it, some of the clients are cut off."""
    connections_per_address_max: int = 1000
    """Connections that one worker accepts from one address; 0: no limit. Its own machine is exempt."""
    post_rate_per_s: float = 0.0
    """Average rate of posts that one worker accepts from one account, and from one address; 0: no limit."""
    post_burst_ms: int = 5_000
    """A burst may have as many posts as the rate allows in this time."""
    shutdown_timeout_ms: int = 5_000
    """Requests that are not answered this long after SIGTERM are dropped."""
    socket_frame_max_bytes: int = 64 * KIB
    """Frame or message from a client. A larger one closes the socket with 1009."""
    socket_queue_max_bytes: int = 1 * MIB
    """Bytes that wait for one WebSocket. Beyond it, the socket is closed with 1013."""
    socket_unsent_max_bytes: int = 128 * KIB
    """Unsent bytes of one WebSocket that may wait in the kernel, beyond what the peer's window allows."""
    socket_ping_interval_ms: int = 20_000
    """Time between two pings."""
    socket_ping_timeout_ms: int = 20_000
    """A client that does not answer a ping within this time is dropped."""
    socket_heartbeat_ms: int = 25_000
    """Time between two `Heartbeat` frames."""
    socket_close_timeout_ms: int = 5_000
    """A client that does not take part in closing is cut off after this time."""
    socket_rooms_max: int = 100
    """`room` parameters of one WebSocket, and rooms of one API token."""
    socket_chunk_bytes: int = 64 * KIB
    """History is sent in pieces of about this size, each once the last has left."""
    socket_posts_max: int = 64
    """Posts of one WebSocket that are not answered yet. Beyond it, the node stops reading the socket."""
    socket_login_timeout_ms: int = 5_000
    """With `--auth required`, a WebSocket that began without a token must send it within this time."""
    sockets_max: int = 10_000
    """WebSockets of one worker. More are refused with `too_many_sockets`."""
    allow_origins: Sequence[str] = ()
    """Origins of other pages that may use the API once there are accounts."""
    public_urls: Sequence[str] = ()
    """`http://host:port` of each node's HTTP API as browsers reach it. The web client fails over to these."""
    domain: str = ""
    """The name under which the cluster serves HTTPS with certificates of its own. Empty: it does not."""
    acme_directory: str = "https://acme-v02.api.letsencrypt.org/directory"
    """The authority for these certificates."""
    acme_dns_command: str = ""
    """The program that adds and removes the TXT records of the challenge DNS-01. Empty: HTTP-01 is used."""
    acme_dns_env_file: str = ""
    """The file with that program's secret variables."""
    acme_dns_timeout_ms: int = 120_000
    """The longest run of that program, and the longest wait for its record."""
    trusted_proxies: Sequence[str] = ()
    """Addresses and networks of the proxies whose `X-Forwarded-For` names the client."""
    ping_url: str = field(default="", repr=False)
    """The secret URL that tells a monitor that this node takes posts. Empty: there is none."""
    ca_file: str = ""
    """The file of further authorities that calls to other servers trust."""
    outgoing_proxy: str = ""
    """The URL of the HTTP proxy for calls to public addresses. Empty: there is none."""
    outgoing_proxy_login_file: str = ""
    """The file with `user:password` for that proxy."""
    outgoing_proxy_resolves: bool = False
    """For HTTPS, that proxy gets names instead of checked addresses."""

    def __post_init__(self) -> None:
        # Timeouts that are not set derive from the election timeout.
        if not self.request_timeout_ms:
            object.__setattr__(self, "request_timeout_ms", max(10_000, 6 * self.election_timeout_ms))
        if not self.leader_wait_max_ms:
            wait_ms = min(max(3_000, 3 * self.election_timeout_ms), self.request_timeout_ms // 2)
            object.__setattr__(self, "leader_wait_max_ms", wait_ms)
        self._check_timeouts()
        self._check_sizes()
        self._check_maintenance()
        self._check_client_limits()

    @property
    def wants_guests(self) -> bool:
        """Whether the operator has asked for an open team."""
        return self.auth == "open" or (self.auth == "optional" and self.auth_is_given)

    @property
    def file_reserve_bytes(self) -> int:
        return self.file_reserve_segments * self.segment_size_bytes

    def _check_timeouts(self) -> None:
        _require(
            self.heartbeat_interval_ms * 3 <= self.election_timeout_ms,
            f"election timeout ({self.election_timeout_ms} ms) must be at least three heartbeat intervals "
            f"({self.heartbeat_interval_ms} ms), or a single lost heartbeat starts an election",
        )
        _require(1 <= self.election_spread_percent <= 100, "election spread must be 1 to 100 % (dissertation 3.4)")
        _require(self.view_timeout_ms < self.status_timeout_ms, "view timeout must be less than status timeout")
        _require(self.heartbeat_interval_ms >= 1, "heartbeat interval must be at least 1 ms")
        _require(
            self.leader_wait_max_ms < self.request_timeout_ms,
            f"the wait for a leader ({self.leader_wait_max_ms} ms) must be shorter than the request timeout "
            f"({self.request_timeout_ms} ms), after which a post's outcome is unknown",
        )

    def _check_sizes(self) -> None:
        _require(
            self.segment_size_bytes >= 4 * KIB and self.segment_size_bytes % 8 == 0,
            f"segment size ({self.segment_size_bytes} bytes) must be a multiple of 8 and at least 4 KiB",
        )
        _require(
            self.record_size_max_bytes + SEGMENT_HEADER_BYTES <= self.segment_size_bytes,
            f"a record ({self.record_size_max_bytes} bytes) must fit into a segment ({self.segment_size_bytes} bytes)",
        )
        _require(
            self.record_size_max_bytes <= self.append_size_max_bytes <= self.inflight_max_bytes,
            "record size ≤ append size ≤ in-flight bytes",
        )
        _require(
            self.append_size_max_bytes + 4 * KIB <= self.peer_frame_max_bytes
            and self.proposal_batch_max_bytes + 4 * KIB <= min(self.peer_frame_max_bytes, self.ipc_frame_max_bytes),
            "one append and one batch of proposals must fit into a frame",
        )
        # A post's record: header, room name, and two JSON strings in which one byte may become six.
        post_max = 48 + self.name_size_max_bytes + 6 * (self.message_size_max_bytes + self.name_size_max_bytes) + 64
        _require(post_max <= self.record_size_max_bytes, "the largest post must fit into a record")

    def _check_maintenance(self) -> None:
        _require(
            1 <= self.store_interval_ms <= self.retention_interval_ms,
            f"retention interval ({self.retention_interval_ms} ms) must be at least the maintenance interval "
            f"({self.store_interval_ms} ms)",
        )
        _require(min(self.delete_grace_ms, self.roll_interval_ms, self.clock_settle_ms) >= 0, "times are not negative")
        _require(self.compaction_turn_ms >= 2, "a compaction turn has two halves, so it needs at least 2 ms")
        _require(1 <= self.compaction_live_max_percent < 100, "compaction threshold must be 1 to 99 %")
        _require(
            MIB <= self.compaction_rate_min_bytes_per_s <= self.compaction_rate_max_bytes_per_s,
            "compaction needs at least 1 MiB/s to come to an end",
        )
        _require(
            1 <= self.transfer_rate_min_bytes_per_s <= self.transfer_rate_max_bytes_per_s,
            "lowest rate of a transfer ≤ highest",
        )
        _require(min(self.scrub_period_ms, self.scrub_rate_max_bytes_per_s) >= 1, "the scrub needs a period and a rate")
        _require(self.unlink_rate_max_bytes_per_s >= 1, "unlink rate must be positive")

    def _check_client_limits(self) -> None:
        _require(self.auth in AUTH_MODES, f"authentication is one of {', '.join(AUTH_MODES)}")
        _require(self.password_threads >= 1 and self.password_passes >= 1, "a password needs a thread and a pass")
        _require(0 <= self.key_age_min_ms <= self.key_age_ms, "a key's shortest age ≤ its age")
        _require(self.password_memory_kib >= 8, "argon2 needs 8 KiB")
        _require(self.login_attempts_max >= 0 and self.login_window_ms >= 1, "limits for logins are not negative")
        limits = (self.initial_max_age_ms, self.initial_max_messages, self.initial_max_bytes, self.initial_max_rooms)
        _require(all(limit is None or limit >= 1 for limit in limits), "a limit of a policy is at least 1")
        _require(
            self.connections_per_address_max >= 0 and self.post_rate_per_s >= 0 and self.post_burst_ms >= 1,
            "limits for an address are not negative",
        )
        _require(
            self.name_size_max_bytes <= NAME_SIZE_MAX_BYTES,
            f"names of more than {NAME_SIZE_MAX_BYTES} bytes cannot be compared",
        )
        _require(self.page_limit_default <= self.page_limit_max, "default page ≤ largest page")


def _require(holds: bool, message: str) -> None:
    if not holds:
        raise ValueError(message)


class Flag(NamedTuple):
    """An option of `raft-chat serve` that sets a count or a rate, from 0 up."""

    name: str
    field: str
    """Of `Config`. It gives the option its default and type."""
    help: str


FLAGS = (
    Flag(
        "--connections-per-address",
        "connections_per_address_max",
        "Connections that one worker accepts from one address, WebSockets included. More get 429 and are closed. The "
        "node's own machine and --trusted-proxies are exempt, but the WebSockets and running requests of a trusted "
        "proxy count for the clients that it names. 0: no limit.",
    ),
    Flag(
        "--login-attempts",
        "login_attempts_max",
        "Wrong passwords allowed per minute for one name from one address, across all nodes. 0: no limit. Use the same"
        " value on all nodes.\n\n"
        "Further logins get 429, also with the right password or an unknown name. One address may try ten times as"
        " many over all names, unless it is the node's own machine. One name may get ten times as many from all the"
        " addresses that it has not logged in from. The counts are kept in memory: a restarted node forgets them, and"
        " a node without a leader decides alone.",
    ),
    Flag(
        "--registrations",
        "registrations_per_hour",
        "New accounts per hour that one worker accepts from one address. More get 429. Administrators are exempt. So "
        "is the node's own machine, with all clients of a proxy there that is not in --trusted-proxies. 0: no limit.",
    ),
    Flag(
        "--post-rate",
        "post_rate_per_s",
        "Posts per second that one worker accepts from each account and each address, with bursts of five seconds'"
        " worth. More get 429.\n\n"
        "Editing, deleting, creating accounts, making rooms private and changing their members count, too. A post with"
        " a login counts for both its account and its address, but only for the account if it comes from the node's"
        " own machine. All guests on that machine count as one address.  [default: no limit]",
    ),
)
