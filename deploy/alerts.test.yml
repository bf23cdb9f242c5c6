# promtool test rules alerts.test.yml
rule_files: [alerts.yml]

tests:
  - name: a dead and a hanging node alert, a restart does not
    interval: 1m
    input_series:
      - series: up{job="raft-chat", instance="a"}
        values: 1 0x9
      - series: up{job="raft-chat", instance="b"}
        values: 1x10
      - series: raftchat_raft_up{job="raft-chat", instance="b"}
        values: 1 0x9
      - series: up{job="raft-chat", instance="c"}
        values: 1 0 1x8
    promql_expr_test:
      - eval_time: 2m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatNodeDown", alertstate="firing"})
        exp_samples: []
      - eval_time: 4m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatNodeDown", alertstate="firing"})
        exp_samples: [{labels: '{instance="a"}', value: 1}, {labels: '{instance="b"}', value: 1}]

  - name: an election and one cut-off node do not alert, a lost majority does
    interval: 1m
    input_series:
      - series: up{job="raft-chat", instance="a"}
        values: 1x10
      - series: raftchat_raft_leader_id{job="raft-chat", instance="a"}
        values: 1 0 2 2 2 0x5
      - series: raftchat_raft_leader_id{job="raft-chat", instance="b"}
        values: 0x10
    promql_expr_test:
      - eval_time: 1m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatNoQuorum", alertstate="firing"})
        exp_samples: []
      - eval_time: 4m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatNoQuorum", alertstate="firing"})
        exp_samples: []
      - eval_time: 7m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatNoQuorum", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]

  - name: no node answers
    interval: 1m
    input_series:
      - series: up{job="raft-chat", instance="a"}
        values: 0x5
      - series: up{job="raft-chat", instance="b"}
        values: 0x5
    promql_expr_test:
      - eval_time: 2m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatNoQuorum", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]

  - name: a nearly full and a quickly filling disk alert, a steady one does not
    interval: 1m
    input_series:
      - series: raftchat_disk_free_bytes{job="raft-chat", instance="a"}
        values: 90x30
      - series: raftchat_disk_free_bytes{job="raft-chat", instance="b"}
        values: 350-1x30
      - series: raftchat_disk_free_bytes{job="raft-chat", instance="c"}
        values: 200x30
      - series: raftchat_disk_size_bytes{job="raft-chat", instance="a"}
        values: 1000x30
      - series: raftchat_disk_size_bytes{job="raft-chat", instance="b"}
        values: 1000x30
      - series: raftchat_disk_size_bytes{job="raft-chat", instance="c"}
        values: 1000x30
    promql_expr_test:
      - eval_time: 10m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatDiskFilling", alertstate="firing"})
        exp_samples: []
      - eval_time: 20m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatDiskFilling", alertstate="firing"})
        exp_samples: [{labels: '{instance="a"}', value: 1}, {labels: '{instance="b"}', value: 1}]

  - name: a full disk alerts until there is space
    interval: 1m
    input_series:
      - series: raftchat_disk_full{job="raft-chat", instance="a"}
        values: 0 1 1 1 0
    promql_expr_test:
      - eval_time: 3m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatDiskFull", alertstate="firing"})
        exp_samples: [{labels: '{instance="a"}', value: 1}]
      - eval_time: 4m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatDiskFull", alertstate="firing"})
        exp_samples: []

  - name: a stuck member alerts, one that is seconds behind a busy leader does not
    interval: 1m
    input_series:
      - series: raftchat_raft_commit_index{job="raft-chat", instance="a"}
        values: 50000+600000x10
      - series: raftchat_raft_member_match_index{job="raft-chat", instance="a", member="2"}
        values: 0+600000x10
      - series: raftchat_raft_member_match_index{job="raft-chat", instance="a", member="3"}
        values: 50000x10
    promql_expr_test:
      - eval_time: 4m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatMemberLagging", alertstate="firing"})
        exp_samples: []
      - eval_time: 9m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatMemberLagging", alertstate="firing"})
        exp_samples: [{labels: '{member="3"}', value: 1}]

  - name: a certificate alerts until it is renewed
    interval: 1m
    input_series:
      - series: raftchat_certificate_expiry_timestamp_seconds{job="raft-chat", instance="a"}
        values: 1000000x7 7776000x2
      - series: raftchat_certificate_expiry_timestamp_seconds{job="raft-chat", instance="b"}
        values: 1300000x10
    promql_expr_test:
      - eval_time: 6m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatCertificateEnding", alertstate="firing"})
        exp_samples: [{labels: '{instance="a"}', value: 1}]
      - eval_time: 9m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatCertificateEnding", alertstate="firing"})
        exp_samples: []

  - name: new failures alert, old ones do not
    interval: 1m
    input_series:
      - series: raftchat_store_failures_total{job="raft-chat", instance="a"}
        values: 0 0 1x3
      - series: raftchat_store_failures_total{job="raft-chat", instance="b"}
        values: 5x5
    promql_expr_test:
      - eval_time: 4m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatStoreFailing", alertstate="firing"})
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: typing errors do not alert, guessing does
    interval: 1m
    input_series:
      - series: raftchat_passwords_wrong_total{job="raft-chat", instance="a"}
        values: 0+2x10 30+10x9
      - series: raftchat_logins_refused_total{job="raft-chat", instance="a"}
        values: 0x10 50+50x9
    promql_expr_test:
      - eval_time: 10m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatPasswordGuessing", alertstate="firing"})
        exp_samples: []
      - eval_time: 15m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatPasswordGuessing", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]

  - name: files that stay missing alert, files that are fetched do not
    interval: 1m
    input_series:
      - series: raftchat_files_missing{job="raft-chat", instance="a"}
        values: 2x35
      - series: raftchat_files_missing{job="raft-chat", instance="b"}
        values: 200-10x20 0x14
    promql_expr_test:
      - eval_time: 15m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatFilesMissing", alertstate="firing"})
        exp_samples: []
      - eval_time: 31m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatFilesMissing", alertstate="firing"})
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: damage that stays alerts, damage that is repaired does not
    interval: 1m
    input_series:
      - series: raftchat_store_damaged_files{job="raft-chat", instance="a"}
        values: 1x20
      - series: raftchat_store_damaged_files{job="raft-chat", instance="b"}
        values: 1x5 0x15
    promql_expr_test:
      - eval_time: 16m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatFilesDamaged", alertstate="firing"})
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: pushes that mostly fail alert, a few that fail do not
    interval: 1m
    input_series:
      - series: raftchat_pushes_sent_total{job="raft-chat", instance="a"}
        values: 0+20x30 600x40
      - series: raftchat_pushes_failed_total{job="raft-chat", instance="a"}
        values: 0+2x30 60+20x40
    promql_expr_test:
      - eval_time: 30m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatPushesFailing", alertstate="firing"})
        exp_samples: []
      - eval_time: 65m
        expr: count by (instance, member) (ALERTS{alertname="RaftChatPushesFailing", alertstate="firing"})
        exp_samples: [{labels: '{}', value: 1}]

  - name: a failed backup alerts, a short upgrade and a problem with its own rule do not
    interval: 1m
    input_series:
      - series: raftchat_health_problems{job="raft-chat", instance="a", code="backup_failed"}
        values: 1x45
      - series: raftchat_health_problems{job="raft-chat", instance="a", code="versions_differ"}
        values: 1x20 0x25
      - series: raftchat_health_problems{job="raft-chat", instance="a", code="member_down"}
        values: 1x45
    promql_expr_test:
      - eval_time: 40m
        expr: count by (code) (ALERTS{alertname="RaftChatProblem", alertstate="firing"})
        exp_samples: [{labels: '{code="backup_failed"}', value: 1}]
