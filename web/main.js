// Composes the page: makes the parts and starts them.

import { mountAssistants } from "./assistants/index.js";
import { mountBots } from "./bots/index.js";
import { mountCalls } from "./calls/index.js";
import { mountCluster } from "./cluster/index.js";
import { mountConfirm } from "./confirm/index.js";
import { closeDialogsWithLogin } from "./dialogs/closing.js";
import { mountDialogs } from "./dialogs/index.js";
import { mountFactors } from "./factors/index.js";
import { mountFiles } from "./files/index.js";
import { mountFrame } from "./frame/index.js";
import { mountNotify } from "./frame/notify.js";
import { titleOf } from "./frame/rooms.js";
import { mountNotice } from "./frame/shell.js";
import { mountHelp } from "./help/index.js";
import { mountInbox } from "./inbox/index.js";
import { mountLanguage } from "./language/index.js";
import { mountLater } from "./later/index.js";
import { mountLines } from "./lines/index.js";
import { mountLinks } from "./links/index.js";
import { mountMail } from "./mail/index.js";
import { mountMarks } from "./marks/index.js";
import { mountMembers } from "./members/index.js";
import { startUnlessLeft } from "./offline/borrowed.js";
import { mountOffline } from "./offline/index.js";
import { mountPages } from "./pages/index.js";
import { mountPeople } from "./people/index.js";
import { mountNote } from "./note/index.js";
import { mountPolls } from "./polls/index.js";
import { mountPush } from "./push/index.js";
import { mountReader } from "./reader/index.js";
import { mountEmojiLabels } from "./room/emoji-labels.js";
import { mountRoom } from "./room/index.js";
import { followAddress } from "./route.js";
import { mountSearch } from "./search/index.js";
import { mountSections } from "./sections/index.js";
import { mountSettings } from "./settings/index.js";
import { mountSignOn } from "./sign-on/index.js";
import { attention } from "./state/attention.js";
import { Engine } from "./state/engine.js";
import { keepLoginAlive } from "./state/keep-alive.js";
import { migrateStorage } from "./state/migration.js";
import { mountTasks } from "./tasks/index.js";
import { mountBrand } from "./team/brand.js";
import { closeOverlaysOnBack } from "./ui/back.js";
import { dropStrayClicks } from "./ui/single-click.js";
import { mountUrgent } from "./urgent/index.js";
import { mountVoice } from "./voice/index.js";

const base = new URL("./", document.baseURI);
const settings = JSON.parse(document.querySelector('meta[name="settings"]')?.content || "{}");
migrateStorage();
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
  titleOf: (room) => titleOf(store, room),
};

closeOverlaysOnBack();
dropStrayClicks();
closeDialogsWithLogin(store);
Object.assign(app, mountDialogs());
app.notice = mountNotice(app);
app.notifier = mountNotify(app);
keepLoginAlive(app, base);
mountBrand(app);
mountEmojiLabels(app);
mountFiles(app);
mountPeople(app);

// The features. The page works without any of these lines.
mountAssistants(app);
mountBots(app);
mountCalls(app);
mountCluster(app);
mountConfirm(app);
mountFactors(app);
mountHelp(app);
mountInbox(app);
mountLanguage(app);
mountLater(app);
mountLines(app);
mountLinks(app);
mountMail(app);
mountMarks(app);
mountMembers(app);
mountNote(app);
mountPolls(app);
mountPush(app);
mountReader(app);
mountSearch(app);
mountSections(app);
mountSettings(app);
mountSignOn(app, base, settings.SignOn);
mountTasks(app);
mountUrgent(app);
mountVoice(app);

mountPages(app);
mountRoom(app);
mountFrame(app);
mountOffline(app);
startUnlessLeft(app, () => {
  followAddress(app);
  engine.start(settings);
});
