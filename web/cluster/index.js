// The feature "cluster": the administrators' page with the cluster's health and its servers.

import { slots } from "../slots.js";

/** @param {import("../app.js").App} app */
export function mountCluster(app) {
  slots.pages.add({
    name: "cluster", title: "Cluster", icon: "server", place: "team", preloads: true,
    load: async (draw) => new (await import("./page.js")).ClusterPage(app, draw),
  }, 110);
}
