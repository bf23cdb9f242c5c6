// Everything around the room or page that is shown: sidebar, header, their dialogs, notifications and focus.

import { mountCalls } from "../calls/index.js";
import { followOwnRole } from "../people/own-role.js";
import { mountProfileForm } from "../people/profile-form.js";
import { mountWelcome } from "../people/welcome.js";
import { mountZoneOffer } from "../people/zone-offer.js";
import { mountPush } from "../push/index.js";
import { MENTIONS } from "../state/finder.js";
import { errorText } from "../text/words.js";
import { mountBrowse } from "./browse.js";
import { mountCreate } from "./create.js";
import { DirectDialog, openDirect } from "./direct.js";
import { mountDrafts } from "./drafts.js";
import { mountFocus } from "./focus.js";
import { mountHeader } from "./header.js";
import { mountInvite } from "./invite.js";
import { mountNotify } from "./notify.js";
import { mountJump, mountTitle, mountTopic } from "./room-forms.js";
import { SavedDialog } from "./saved.js";
import { mountNotice, mountShell } from "./shell.js";
import { mountSidebar } from "./sidebar.js";
import { Switcher } from "./switcher.js";
import { mountTyping } from "./typing.js";

export function mountFrame(app) {
  app.notice = mountNotice(app);
  app.push = mountPush(app);
  app.notifier = app.push.switchWith(mountNotify(app));
  app.calls = mountCalls(app);
  app.createRoom = mountCreate(app);
  app.browseRooms = mountBrowse(app);
  app.invite = mountInvite(app);
  app.editProfile = mountProfileForm(app);
  app.editTopic = mountTopic(app);
  app.editTitle = mountTitle(app);
  app.jumpToDate = mountJump(app);
  const [switcher, direct, saved] = [new Switcher(app), new DirectDialog(app), new SavedDialog(app)];
  app.showSwitcher = (query) => switcher.show(query);
  app.showMentions = () => switcher.show(`${MENTIONS} `);
  app.showSaved = () => saved.show();
  app.showDrafts = mountDrafts(app);
  app.welcome = mountWelcome(app);
  app.zoneOffer = mountZoneOffer(app);
  app.newDirect = () => direct.show();
  app.openDirect = (users) => openDirect(app, users).catch((problem) => app.notice(errorText(problem)));
  followOwnRole(app);
  mountTyping(app);
  mountShell(app);
  mountHeader(app);
  mountSidebar(app);
  mountFocus(app);
}
