"""Reads, writes and checks the files of a data directory.

| file | content | if it is lost or damaged |
|---|---|---|
| `log/` | segments and their indexes: docs/dev/log-format.md | a segment is refused by name; an index is made again |
| `snapshots/` | the chat's state after an entry: snapshot.py | the older one is used |
| `files/` | uploaded files by their SHA-256: file_store.py | fetched from the others |
| `hard-state` | term, vote and commit hint, twice: hard_state.py | repaired from the other; without both, no start |
| `identity` | which node of which cluster, and the epoch: identity.py | no start; a backup of this node has it |
| `life` | the incarnation and copy fingerprints: incarnation.py | the node recovers from the others |
| `last-run` | shows a copy that was written over the files: run_mark.py | made again |
| `ballast`, `ballast.parts/` | space reserved for a full disk: ballast.py | made again when there is space |
| `incoming/` | a snapshot that is being received: incoming.py | received again |
| `removed` | this node was removed, or left behind by `recover`: removed.py | the node finds out again |
| `other-histories`, `former-members` | what a node has met since a `recover`: histories.py | running ones call again |
| `member-addresses` | where the members serve people: histories.py | written at the next start |
| `options.toml`, `former-options.toml` | now, and before a restore: saved_options.py | written again |
| `restoring` | a restore is unfinished, and no node starts here: identity.py | give the restore command again |
| `cluster.key` | made by a first node, or received with a token: cli/join_options.py | copy it from another node |
| `joined.json` | the options that came with a token, beside their files: joined.py | join with a new token |
| `signing-secrets/` | of bots and of mail: signing_secrets.py | fetched from another node, if there is one |
| `reachability` | public addresses that have worked: server/jobs/reachability/ | a later failure there may be missed |
| `dns-command-output.*` | what `--acme-dns-command` printed: net/dns_command.py | its next failure writes them |
| `crashes` | the node's recent crashes: crashes.py | they are forgotten |
| `last-backup` | how the last backup went: last_backup.py | the next backup writes it |
| `last-offsite`, `offsite.lock` | how `--after-backup` went: last_offsite.py | its next run writes them |
| `found-damage` | what a backup or `verify` found damaged: found_damage.py | the scrub finds it |
| `failing-disk` | the last read that the disk has failed: failing_disk.py | the next failed read writes it |
| `scrub`, `damaged`, `disk-trend` | notes on the scrub, on files to repair, and on free space | begun again |
| `upgrade` | the upgrade that waits for its turn: upgrade_note.py | nobody is told that it waits |
| `outage` | the devices that were told of an outage: outage_note.py | they may be told again |
| `ping-error`, `pings-paused` | why pings fail, and their pause after a restore: pings.py | the node pings |
| `trusted-copy` | this copy has yet to give up its bucket: trusted_copy.py | it may write there as its original |
| `LOCK` | locked by the supervisor while the node runs: lock.py | made again |

Does not know Raft's rules, processes or peers. `segment_files.py`, `segment_records.py` and `index_file.py` read a log
without opening it, so `backup/` can use them while a node runs.
"""
