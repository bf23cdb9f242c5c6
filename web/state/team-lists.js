// The team's groups and its own emoji. The stream tells their versions, and a list is read when its version changes.
// The store's topic "people" tells of a change, because everything that shows a message follows that.

import { coalesced } from "./coalesce.js";

const RETRY_MS = 5000;

export const teamLists = {
  /** @type {Map<string, string[]>} The accounts of each group. */
  groups: new Map(),
  /** @type {Map<string, string[]>} The owners of each group. */
  groupOwners: new Map(),
  /** @type {Map<string, string>} The hash of each emoji's picture, by its name. */
  emoji: new Map(),
  pictureBase: "",
  revision: 0,
};

/** The names of the groups that the account owns. @param {import("./store.js").Store} store */
export const ownGroups = ({ account }) =>
  [...teamLists.groups.keys()].filter((name) => account && teamLists.groupOwners.get(name)?.includes(account.User));

/** @param {import("./store.js").Store} store @param {import("../app.js").Chat} chat */
export function followTeamLists(store, chat) {
  const tell = () => {
    teamLists.revision += 1;
    store.changed("people");
  };
  /** Returns the function that takes a version. @param {"groups" | "emoji"} name @param {() => Promise<[string, any][]>} read */
  const follower = (name, read) => {
    let [wanted, known] = ["", ""];
    const load = coalesced(async () => {
      const version = wanted;
      if (version === known) return;
      try {
        teamLists[name] = new Map(version ? await read() : []);
        known = version;
        tell();
      } catch (problem) {
        if (/** @type {any} */ (problem).passing) setTimeout(load, RETRY_MS);
      }
    });
    return (/** @type {string} */ version) => {
      wanted = version;
      load();
    };
  };
  const takeGroups = follower("groups", async () => {
    const groups = await chat.groups();
    teamLists.groupOwners = new Map(groups.map(({ Name, Owners = [] }) => [Name, Owners]));
    return groups.map(({ Name, Users }) => [Name, Users]);
  });
  const takeEmoji = follower("emoji", async () => (await chat.emoji()).map(({ Name, Hash }) => [Name, Hash]));
  let groupsVersion = "";
  const followGroups = () => takeGroups(store.account ? groupsVersion : "");
  chat.onFrame("groups", "Groups", ({ Groups }) => {
    groupsVersion = Groups.Version;
    followGroups();
  });
  store.on("account", followGroups);
  chat.onFrame("emoji", "TeamEmoji", ({ TeamEmoji }) => {
    const hasMoved = teamLists.pictureBase !== chat.pictureBase;
    teamLists.pictureBase = chat.pictureBase;
    if (hasMoved && teamLists.emoji.size) tell();
    takeEmoji(TeamEmoji.Version);
  });
}
