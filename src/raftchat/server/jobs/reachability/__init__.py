"""Checks that the chat is publicly reachable: at port 443 of the names of `--domain`, and at `--public-urls`.

probing  every node requests each of them
routes   decides from the nodes' answers, from earlier ones and from real visitors which are blocked
watch    runs the checks on the leader, and gives the result to all workers
summary  says in words what was checked, and what was not

What has worked before is in each node's file `reachability`, and not in the log, so a restored copy expects nothing of
its original's addresses. Only a WebSocket and `/team/check` count as visits, because other requests may use a
connection that is older than the firewall's rule.
"""
