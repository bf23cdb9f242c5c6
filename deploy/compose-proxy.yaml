# One node behind a proxy on the same machine, such as those of one-server/. Its log shows the setup link.
# It uses the volumes of compose.yaml, so it can take over from that.
#
#   docker compose --file deploy/compose-proxy.yaml up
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
      RAFTCHAT_PUBLIC_URLS: https://chat.example.org
      # The proxy's requests arrive from the network's gateway.
      RAFTCHAT_TRUSTED_PROXIES: 172.29.123.1
    # Only on loopback. Docker relays IPv6 visitors through the gateway too, so they could claim any address.
    ports: ["127.0.0.1:12380:12380"]
    volumes: ["data:/var/lib/raft-chat", "backups:/var/backups/raft-chat"]
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    restart: unless-stopped
    stop_grace_period: 30s

networks:
  default:
    ipam:
      config: [{subnet: 172.29.123.0/24, gateway: 172.29.123.1}]

volumes:
  data:
  backups:
