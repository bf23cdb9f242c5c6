// Tells an administrator on every page why the chat takes no posts. No message can bring that news, so the page asks.

import { element } from "../ui/element.js";
import { html, render } from "../ui/render.js";

/** @typedef {import("../app.js").App} App */

const STOPS_POSTS = ["no_leader", "disk_full", "disk_hanging"];
const CALM_TICKS = 4; // while all is well, only every fourth tick asks
const FAILURES_MIN = 3; // fewer in a row may be an election or a restart

/** Asks the server what keeps it from taking posts. Returns the text to show, or null. @param {App} app */
async function obstacleView({ chat }) {
  try {
    const problems = (await chat.health()).Problems.filter(({ Code }) => STOPS_POSTS.includes(Code));
    const text = problems.map(({ Detail }) => Detail).join(" ").replaceAll("Node", "Server").replaceAll("node", "server");
    return text ? html`<strong>${text}</strong> <a href="#//cluster">See what to do</a>` : null;
  } catch (error) {
    const { code, status } = /** @type {{ code?: string, status?: number }} */ (error);
    if (code === "raft_process_silent") return html`<strong>This server hangs.</strong> Run <code>systemctl restart raft-chat</code> there.`;
    if (!navigator.onLine || (status && status < 502)) return null;
    // With --domain, a server without a majority closes its HTTPS port, so it cannot say that itself.
    return html`<strong>No server answers.</strong> If your network works, too few servers are up, or they cannot reach each
      other. Run <code>raft-chat status</code> on one of them.`;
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
