# /etc/traefik/traefik.yml, for Traefik 3.7. Change the name, the certificate, and the three addresses in both services.
# Start the nodes with this machine's address in --trusted-proxies.
# Traefik reads this file twice: at its start for the first part, and as a provider for `tls` and `http`.

global:
  checkNewVersion: false
  sendAnonymousUsage: false

# No `accessLog`: the URLs of incoming hooks are secrets.

entryPoints:
  web:
    address: ":80"
    http:
      redirections:
        entryPoint: {to: websecure, scheme: https}
  websecure:
    address: ":443"
    transport:
      respondingTimeouts:
        # For a whole request, so the default of 60 s cuts slow uploads. The nodes end one that stalls, and wait seven
        # hours at most for 100 MiB.
        readTimeout: 8h
    http:
      tls: {}  # If you have a certificate resolver: {certResolver: NAME}, and remove the section `tls` below.
      # Names of rooms and files may have these characters. Some releases of Traefik refuse them by default.
      encodedCharacters:
        allowEncodedSlash: true
        allowEncodedBackSlash: true
        allowEncodedSemicolon: true
        allowEncodedPercent: true
        allowEncodedQuestionMark: true
        allowEncodedHash: true

providers:
  file:
    filename: /etc/traefik/traefik.yml

tls:
  certificates:
    - certFile: /etc/ssl/chat/fullchain.pem
      keyFile: /etc/ssl/chat/privkey.pem

http:
  # Of the rules that match, the longest wins.
  routers:
    raft-chat:
      entryPoints: [websecure]
      rule: Host(`chat.example.org`)
      middlewares: [raft-chat-retry]
      service: raft-chat
    # Floods of logins and new accounts end here, before they cost a node anything.
    raft-chat-logins:
      entryPoints: [websecure]
      rule: Host(`chat.example.org`) && Method(`POST`) && PathRegexp(`^/(login|users)/?$`)
      middlewares: [raft-chat-logins, raft-chat-retry]
      service: raft-chat
    # Prometheus asks the nodes themselves.
    raft-chat-metrics:
      entryPoints: [websecure]
      rule: Host(`chat.example.org`) && PathRegexp(`^/metrics/?$`)
      middlewares: [raft-chat-nobody]
      service: raft-chat

  middlewares:
    # Only a request that has not reached a node goes to the next one.
    raft-chat-retry:
      retry: {attempts: 3}
    raft-chat-logins:
      rateLimit: {average: 30, period: 1m, burst: 60}
    raft-chat-nobody:
      ipAllowList: {sourceRange: [255.255.255.255/32]}

  services:
    # During an election no node is ready. Requests then wait in a node instead of failing here.
    raft-chat:
      failover: {service: raft-chat-ready, fallback: raft-chat-alive}
    raft-chat-ready:
      loadBalancer:
        serversTransport: raft-chat
        healthCheck: {path: /readyz, interval: 1s, timeout: 3s}
        servers:
          - url: http://10.0.0.1:12380
          - url: http://10.0.0.2:12380
          - url: http://10.0.0.3:12380
    raft-chat-alive:
      loadBalancer:
        serversTransport: raft-chat
        healthCheck: {path: /livez, interval: 1s, timeout: 3s}
        servers:
          - url: http://10.0.0.1:12380
          - url: http://10.0.0.2:12380
          - url: http://10.0.0.3:12380

  serversTransports:
    raft-chat:
      # A node closes idle connections after 65 s.
      forwardingTimeouts: {dialTimeout: 2s, idleConnTimeout: 60s}
