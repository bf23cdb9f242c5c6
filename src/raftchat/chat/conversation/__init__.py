"""What happens around messages: mentions, threads, reactions and pins."""
