# One node, on port 12380. Its log shows the setup link. Behind a proxy, use compose-proxy.yaml instead.
#
#   docker compose --file deploy/compose.yaml up
name: raft-chat

services:
  node:
    # The image of a release, if you have loaded one. Otherwise, or with --build, it is built from this clone.
    image: raft-chat
    pull_policy: never
    build:
      context: ..
      dockerfile: Containerfile
    environment:
      RAFTCHAT_AUTH: required
      RAFTCHAT_BACKUP_DIR: /var/backups/raft-chat
      # The address that people use, for setup and invite links:
      # RAFTCHAT_PUBLIC_URLS: https://chat.example.org
    ports: ["12380:12380"]
    volumes: ["data:/var/lib/raft-chat", "backups:/var/backups/raft-chat"]
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    restart: unless-stopped
    stop_grace_period: 30s

volumes:
  data:
  backups:
