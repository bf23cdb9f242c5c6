# /etc/prometheus/prometheus.yml, with alerts.yml beside it. Change the three addresses.
# Nodes with --domain have port 9121, and first need a --host: see "Prometheus" in docs/admin/monitoring.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yml]

# To be notified, name your Alertmanager:
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ["127.0.0.1:9093"]

scrape_configs:
  # One job for each cluster. Its name must begin with raft-chat.
  - job_name: raft-chat
    scheme: http # https with --tls-cert
    static_configs:
      - targets: ["10.0.0.1:12380", "10.0.0.2:12380", "10.0.0.3:12380"]
