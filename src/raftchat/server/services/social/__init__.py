"""What a worker tells beside messages: who is online, who types, topics, and which device notifies."""
