"""Tasks: first messages that are open or done, each with at most one assignee."""
