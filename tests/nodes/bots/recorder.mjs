// A program on Bolt for JavaScript that appends the ID and the text of each message event to a file.

import { appendFileSync } from "node:fs";

import { App } from "@slack/bolt";

const app = new App({ token: process.env.SLACK_BOT_TOKEN, appToken: process.env.SLACK_APP_TOKEN, socketMode: true });

app.message(async ({ body, message }) => appendFileSync(process.argv[2], `${body.event_id} ${message.text}\n`));

await app.start();
