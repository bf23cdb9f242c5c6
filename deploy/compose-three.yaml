# Three nodes on one machine, to try failover: stop any one, and the chat goes on. Their logs show the setup link.
# To survive the loss of a machine, use three servers (docs/admin/cluster.md).
#
#   docker compose --file deploy/compose-three.yaml up
#   docker compose --file deploy/compose-three.yaml kill node1
name: raft-chat-three

x-image: &image
  # The image of a release, if you have loaded one. Otherwise, or with --build, `key` builds it from this clone.
  image: raft-chat
  pull_policy: never
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]

x-node: &node
  <<: *image
  environment:
    RAFTCHAT_AUTH: required
    RAFTCHAT_CLUSTER: http://node1:12379,http://node2:12379,http://node3:12379
    RAFTCHAT_CLUSTER_KEY_FILE: /etc/raft-chat/cluster.key
    # For browsers on other machines, write this machine's name here.
    RAFTCHAT_PUBLIC_URLS: http://127.0.0.1:12380,http://127.0.0.1:22380,http://127.0.0.1:32380
  depends_on:
    key:
      condition: service_completed_successfully
  restart: unless-stopped
  stop_grace_period: 30s

services:
  key:
    <<: *image
    build:
      context: ..
      dockerfile: Containerfile
    entrypoint: [sh, -c]
    command: ["test -e /etc/raft-chat/cluster.key || raft-chat key new /etc/raft-chat/cluster.key"]
    volumes: ["key:/etc/raft-chat"]
  node1:
    <<: *node
    command: [--id, "1"]
    ports: ["12380:12380"]
    volumes: ["data1:/var/lib/raft-chat", "key:/etc/raft-chat:ro"]
  node2:
    <<: *node
    command: [--id, "2"]
    ports: ["22380:12380"]
    volumes: ["data2:/var/lib/raft-chat", "key:/etc/raft-chat:ro"]
  node3:
    <<: *node
    command: [--id, "3"]
    ports: ["32380:12380"]
    volumes: ["data3:/var/lib/raft-chat", "key:/etc/raft-chat:ro"]

volumes:
  key:
  data1:
  data2:
  data3:
