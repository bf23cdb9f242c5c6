"""What matters only now and is never in the log: who is online, who types, and which device notifies."""
