// Keeps `store.team` current, and shows the team's name and logo in the sidebar.

import { read, write } from "../state/storage.js";
import { html, render } from "../ui/render.js";

export const teamName = (store) => store.team.Name || "raft-chat";

export const logo = ({ team, pictureBase }) =>
  html`<img class="logo" src=${team.Logo ? `${pictureBase}team/logo?v=${team.Logo}` : "web/icon.svg"} alt="" />`;

export function mountBrand({ store, chat, find }) {
  const brand = find("side").querySelector(".brand");
  brand.replaceChildren();
  store.on("team", () => {
    write("team", store.team);
    render(html`${logo(store)}<bdi id="team-name">${teamName(store)}</bdi>`, brand);
  });
  // What was stored is shown until the stream tells, so the name does not flash at each load.
  store.setTeam(read("team", {}));
  // The stream leaves out what is false.
  const allOff = () => Object.fromEntries(Object.entries(store.team).filter(([, value]) => value === true).map(([name]) => [name, false]));
  const follow = (team) => store.setTeam({ ...allOff(), ...team });
  chat.on("team", follow);
  // There is no stream without a login.
  chat.on("login", () => chat.teamProfile().then(follow, () => {}));
}
