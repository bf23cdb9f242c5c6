// For members who may invite: their own invite links.

import { InviteList } from "../team/invite-list.js";
import { refusalView } from "../ui/controls.js";

export class OwnInvitesPage extends InviteList {
  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    super(app, draw, "my-invites");
  }

  view() {
    return this.refusal ? refusalView("my-invites", this.refusal) : super.view();
  }
}
