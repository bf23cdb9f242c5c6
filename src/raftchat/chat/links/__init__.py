"""Previews of links: what a message stores of one, and the team's settings. `server/links/` fetches them."""
