"""What the log says about the cluster itself: its level, domain, health, restarts, takeovers and restores."""
