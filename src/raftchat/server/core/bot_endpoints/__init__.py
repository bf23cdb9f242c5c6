"""What routes, actions and health need to know of bots with request URLs. `server/drivers/slack/http_mode/` calls
them."""
