"""State that tells whom and what a room is for: direct rooms and topics."""
