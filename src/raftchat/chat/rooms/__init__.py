"""What the state knows about rooms: their totals, privacy, direct rooms, topics, and each account's own list."""
