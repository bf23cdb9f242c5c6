// The feature "cluster": the administrators' page with the cluster's health and its servers, and their warning of an outage.

import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { loader } from "../ui/on-demand.js";

const WATCH_MS = 5000;

/** @param {import("../app.js").App} app */
export function mountCluster(app) {
  slots.pages.add({
    name: "cluster", title: t("Cluster"), icon: "server", place: "team", preloads: true,
    load: async (draw) => new (await import("./page.js")).ClusterPage(app, draw),
  }, 110);
  const loadWatch = loader(async () => (await import("./outage.js")).outageWatch(app));
  setInterval(async () => app.store.account?.Role === "admin" && (await loadWatch())?.(), WATCH_MS);
}
