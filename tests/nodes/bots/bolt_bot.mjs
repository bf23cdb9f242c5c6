// An ordinary program on Bolt for JavaScript. `bolt_bot.py` does the same.

import { App } from "@slack/bolt";

const app = new App({ token: process.env.SLACK_BOT_TOKEN, appToken: process.env.SLACK_APP_TOKEN, socketMode: true });

app.event("app_mention", async ({ event, say, client }) => {
  await say({ text: "On it, *boss*", thread_ts: event.ts });
  await client.reactions.add({ channel: event.channel, timestamp: event.ts, name: "eyes" });
});

app.message(/count to (\d+)/, async ({ context, say, client }) => {
  const { channel, ts } = await say("0");
  for (let number = 1; number <= Number(context.matches[1]); number++) {
    await client.chat.update({ channel, ts, text: String(number) });
  }
  await say("counted");
});

app.message("report", async ({ message, client }) => {
  const file = { filename: "a.txt", content: "all is well", initial_comment: "here" };
  await client.files.uploadV2({ channel_id: message.channel, ...file });
});

app.command("/deploy", async ({ ack, command, respond }) => {
  await ack(`Deploying ${command.text}`);
  await respond({ text: "Deployed", response_type: "in_channel" });
});

await app.start();
