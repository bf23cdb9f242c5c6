"""Previews of links: what a message stores of one, and the team's settings. `server/core/links/` fetches them."""
