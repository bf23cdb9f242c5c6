// Tells an administrator on every page why the chat takes no posts. No message can bring that news, so the page asks.

import { sentences, t, tx } from "../text/i18n.js";
import { element } from "../ui/element.js";
import { html, render } from "../ui/render.js";
import { headlineOf } from "./headlines.js";
import { withServers } from "./health.js";

/** @typedef {import("../app.js").App} App */

const STOPS_POSTS = ["no_leader", "disk_full", "disk_hanging"];
const CALM_TICKS = 4; // while all is well, only every fourth tick asks
const FAILURES_MIN = 3; // fewer in a row may be an election or a restart

/** Asks the server what keeps it from taking posts. Returns the text to show, or null. @param {App} app */
async function obstacleView({ chat }) {
  try {
    const problems = (await chat.health()).Problems.filter(({ Code }) => STOPS_POSTS.includes(Code));
    if (!problems.length) return null;
    return html`<strong>${sentences(...new Set(problems.map(({ Code }) => headlineOf(Code))))}</strong>
      <span lang="en" dir="ltr">${problems.map(({ Detail }) => withServers(Detail)).join(" ")}</span> <a href="#//cluster">${t("See what to do")}</a>`;
  } catch (error) {
    const { code, status } = /** @type {{ code?: string, status?: number }} */ (error);
    const b = (/** @type {unknown} */ content) => html`<strong>${content}</strong>`;
    if (code === "raft_process_silent") {
      return tx("<b>This server is not responding.</b> Run {command} on it.", { b, command: html`<code>systemctl restart raft-chat</code>` });
    }
    if (!navigator.onLine || (status && status < 502)) return null;
    const advice = tx("<b>No server answers.</b> If your network works, too few servers are up, or they cannot reach each other. Run {command} on one of them.",
      { b, command: html`<code>raft-chat status</code>` });
    if (status) return advice;
    // Silence is mostly this device's network. But with --domain, a server without a majority closes its HTTPS port too.
    return html`<details><summary>${t("This device cannot reach the chat. Do other sites work?")}</summary>${advice}</details>`;
  }
}

/** Returns the function that the page calls every few seconds to update the warning. @param {App} app */
export function outageWatch(app) {
  const { store } = app;
  const banner = element("div", { id: "outage", class: "verdict critical", role: "alert" });
  const isAdmin = () => store.account?.Role === "admin";
  let [ticks, failures, isAsking] = [0, 0, false];
  store.on("account", () => isAdmin() || banner.remove());
  return async () => {
    const isCalm = !failures && store.state === "live";
    if (isAsking || document.hidden || (isCalm && ticks++ % CALM_TICKS)) return;
    isAsking = true;
    const view = await obstacleView(app);
    isAsking = false;
    failures = view && isAdmin() ? failures + 1 : 0;
    if (failures < FAILURES_MIN) return banner.remove();
    render(view, banner);
    if (!banner.isConnected) app.find("main").append(banner);
  };
}
