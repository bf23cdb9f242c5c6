"""`--domain`: HTTPS on port 443, with certificates by ACME. `chat/cluster/domain.py` keeps them in the log.

https_port    serves the certificates, and closes the port while this node cannot serve
http_port     port 80: challenges, probes and redirects
names         on the leader: which names need a certificate, and can get one now
ordering      on the leader: each attempt to get one
schedule      when an attempt is due
dns_challenge on the leader: the TXT records of `--acme-dns-command`
authority     the requests to the ACME server
calls         runs them in threads, and repeats them after a passing error
failures      why they fail, in plain words and with remedies
renewal_info  on the leader: asks the authority when to renew
revoking      on the leader: revokes what belongs to stolen keys
survey        where the names lead, with the help of `name_servers` and of all nodes' `probes`
records       what is wrong with that
corrections   which records to add, change or delete, for `raft-chat dns`

`access/former_requests.py` serves the domains that the chat had before, and `former_users` lists who still needs them.
"""
