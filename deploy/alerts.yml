# Alert rules for Prometheus. "critical": people cannot post, or soon cannot. "warning" can wait until morning.
# docs/admin/troubleshooting.md has the remedies. Test changes with: promtool test rules alerts.test.yml
groups:
  - name: raft-chat
    rules:
      - alert: RaftChatNodeDown
        expr: max by (job, instance) (up{job=~"raft-chat.*"} == 0 or raftchat_raft_up == 0)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down, hangs, or is out of reach. See `journalctl -u raft-chat` there."

      # Based on `up`, so that it also fires when no node answers at all.
      - alert: RaftChatNoQuorum
        expr: count by (job) (up{job=~"raft-chat.*"}) unless on (job) raftchat_raft_leader_id > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no leader, or Prometheus reaches no node. See `raft-chat status`."

      # Every problem of `raft-chat status` that has no rule of its own here, also those of later versions.
      - alert: RaftChatProblem
        expr: |
          max by (job, code) (
            raftchat_health_problems{
              code!~"no_leader|member_(down|behind)|disk_(low|full)|certificate_ending|pushes_failing"
            }
          ) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has the problem {{ $labels.code }}. `raft-chat status` has the remedy."

      - alert: RaftChatDiskFilling
        expr: |
          raftchat_disk_free_bytes / raftchat_disk_size_bytes < 0.1
          or (
            raftchat_disk_free_bytes / raftchat_disk_size_bytes < 0.4
            and predict_linear(raftchat_disk_free_bytes[6h], 24 * 3600) < 0
          )
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is over 90% full, or will be full within a day."

      - alert: RaftChatDiskFull
        expr: raftchat_disk_full == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no space for posts. Delete old backups, or lower the retention."

      # Measured in time: a number of entries that is much for one team is a moment's posts for another.
      - alert: RaftChatMemberLagging
        expr: |
          max by (job, member) (raftchat_raft_member_match_index)
          < on (job) group_left max by (job) (raftchat_raft_commit_index offset 1m)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Member {{ $labels.member }} is more than a minute behind. `raft-chat status` says why."

      - alert: RaftChatCertificateEnding
        expr: raftchat_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "--{{ $labels.option }} of {{ $labels.instance }} has less than 14 days left. Replace it, and reload."

      - alert: RaftChatStoreFailing
        expr: increase(raftchat_store_failures_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot read or write some files. Its log names them."

      # Most damage is repaired from the other members within seconds.
      - alert: RaftChatFilesDamaged
        expr: raftchat_store_damaged_files > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not been able to repair {{ $value }} damaged files. Its log names them."

      # A new member lacks files for a while, until it has fetched them.
      - alert: RaftChatFilesMissing
        expr: raftchat_files_missing > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} still lacks {{ $value }} uploaded files. Check its disk and its log."

      - alert: RaftChatPasswordGuessing
        expr: |
          sum by (job) (increase(raftchat_passwords_wrong_total[10m]) + increase(raftchat_logins_refused_total[10m]))
          > 100
        labels: {severity: warning}
        annotations:
          summary: "More than 100 logins failed within ten minutes. Somebody may be guessing passwords."

      # A few phones always fail. When a service is down or refuses the cluster, most pushes do.
      - alert: RaftChatPushesFailing
        expr: |
          sum by (job) (increase(raftchat_pushes_failed_total[15m]))
          > 10 + sum by (job) (increase(raftchat_pushes_sent_total[15m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Most pushes fail. The page's team settings, or GET /team/push, name the service and its reason."
