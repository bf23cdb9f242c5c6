"""What the .deb and the .rpm do on a server. Their scripts call it, and docs/dev/subsystems.md has the design."""
