"""What the .deb and the .rpm do on a server. Their scripts call it, and docs/subsystems.md has the design."""
