"""Checks that the chat is publicly reachable: at port 443 of the names of `--domain`, and at `--public-urls`.

probing  every node requests each of them
routes   decides from the nodes' answers, from earlier ones and from real visitors which are blocked
watch    runs the checks on the leader, and gives the result to all workers
summary  says in words what was checked, and what was not
"""
