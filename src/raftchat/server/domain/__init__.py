"""`--domain`: HTTPS on port 443, with certificates by ACME. `chat/domain.py` keeps them in the log.

https_port  serves the certificates, and closes the port while this node cannot serve
http_port   port 80: challenges, probes and redirects
names       on the leader: which names need a certificate, and can get one now
ordering    on the leader: each attempt to get one
schedule    when an attempt is due
authority   the requests to the ACME server
survey      where the names lead, and what is wrong with that
"""
