// A program on Bolt for JavaScript with OAuth settings, whose store has no installation.

import { App } from "@slack/bolt";

const app = new App({ signingSecret: process.env.SLACK_SIGNING_SECRET, clientId: "id", clientSecret: "secret", stateSecret: "state" });
await app.start({ host: "127.0.0.1", port: Number(process.argv[2]) });
