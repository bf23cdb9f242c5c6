// A program on Bolt for JavaScript with a request URL. `http_bot.py` does the same.

import { App } from "@slack/bolt";

const app = new App({ token: process.env.SLACK_BOT_TOKEN, signingSecret: process.env.SLACK_SIGNING_SECRET });
const plain = (text) => ({ type: "plain_text", text });

app.message("hello", async ({ message, say }) => {
  const text = `Welcome, <@${message.user}>`;
  const accessory = { type: "button", text: plain("Wave"), action_id: "wave" };
  await say({ text, blocks: [{ type: "section", block_id: "row", text: { type: "mrkdwn", text }, accessory }] });
});

app.action("wave", async ({ ack, body, say }) => {
  await ack();
  await say(`<@${body.user.id}> waved`);
});

app.command("/order", async ({ ack, command, client, respond }) => {
  await ack("One moment");
  await respond({ text: "Taking orders", response_type: "in_channel" });
  const blocks = [{ type: "input", block_id: "dish", label: plain("Dish"), element: { type: "plain_text_input", action_id: "dish" } }];
  const view = { type: "modal", callback_id: "order", title: plain("Order"), submit: plain("Send"), blocks };
  await client.views.open({ trigger_id: command.trigger_id, view });
});

app.view("order", async ({ ack, view, client }) => {
  const dish = view.state.values.dish.dish.value;
  await ack(dish === "fish" ? { response_action: "errors", errors: { dish: "Sold out" } } : undefined);
  if (dish !== "fish") await client.chat.postMessage({ channel: "hall", text: `Ordered ${dish}` });
});

await app.start({ host: "127.0.0.1", port: Number(process.argv[2]) });
