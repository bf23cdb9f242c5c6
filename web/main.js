// Composes the page: makes the parts and starts them.

import { Bots } from "./bots/index.js";
import { mountDialogs } from "./dialogs/index.js";
import { mountFiles } from "./files/index.js";
import { mountFrame } from "./frame/index.js";
import { keepPageFiles } from "./offline/index.js";
import { mountPages } from "./pages/index.js";
import { mountRoom } from "./room/index.js";
import { followAddress } from "./route.js";
import { followTheme } from "./settings/theme.js";
import { SignOn } from "./sign-on/provider.js";
import { attention } from "./state/attention.js";
import { Engine } from "./state/engine.js";
import { mountBrand } from "./team/brand.js";

const base = new URL("./", document.baseURI);
const settings = JSON.parse(document.querySelector('meta[name="settings"]')?.content || "{}");
followTheme();
attention.watch(window);
const engine = new Engine(base, window);
const { store, session, chat, saved } = engine;
const app = {
  store,
  session,
  chat,
  saved,
  threads: engine.threads,
  inbox: engine.inbox,
  linked: engine.linked,
  commands: engine.commands,
  peopleFeed: engine.peopleFeed,
  find: (id) => document.getElementById(id),
};

app.signOn = new SignOn(app, base, settings.SignOn);
Object.assign(app, mountDialogs(app));
app.bots = new Bots(app);
mountBrand(app);
mountFiles(app);
mountPages(app);
mountRoom(app);
mountFrame(app);
keepPageFiles(app);
followAddress(app);
engine.start(settings);
