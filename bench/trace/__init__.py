"""One batch of posts, followed through all processes of three nodes: `make trace`."""
