// The dialog that posts a poll. It is loaded on demand.

import { FormDialog } from "../dialogs/form-dialog.js";
import { titleOf } from "../frame/rooms.js";
import { randomKey } from "../raftchat-request.js";
import { sentences, t } from "../text/i18n.js";
import { errorText, notSentText } from "../text/words.js";
import { html } from "../ui/render.js";

/** @typedef {import("../slot-items.js").Destination} Place */
/** @typedef {{ id: string, invalid: boolean, noteID: string }} Field What a form gives to the control of a field. */

const QUOTED = /["“„]([^"“”]*)["“”]/g;
const QUESTION = { name: "question", label: t("Question"), hint: "", codes: /^question_/ };
const OPTIONS = { name: "options", label: t("Options, one per line"), hint: "", codes: /^options_/ };

const linesOf = (/** @type {string} */ text) => text.split("\n").map((line) => line.trim()).filter(Boolean);

/** Splits what follows /poll into the question and the options: each is a line, or all are in quotation marks. @param {string} typed */
const partsOf = (typed) => (typed.replace(QUOTED, "").trim() ? linesOf(typed) : [...typed.matchAll(QUOTED)].map(([, part]) => part));

/**
 * Posts the poll. If the reply that it answers was deleted meanwhile, it answers the thread's first message.
 * @param {import("../app.js").App["chat"]} chat @param {Place & { question: string, options: string[] }} poll
 */
function postInThread(chat, poll) {
  return chat.postPoll(poll).catch((problem) => {
    if (problem.code !== "message_not_found" || !poll.thread || poll.replyTo === poll.thread) throw problem;
    return chat.postPoll({ ...poll, replyTo: poll.thread });
  });
}

export class NewPoll {
  #app;
  #dialog;
  /** What the dialog was opened with. All its attempts share the idempotency `key`, so that it posts at most one poll. */
  #asked = { place: /** @type {Place} */ ({ room: "" }), typed: "", key: "", done() {} };
  /** @type {Record<string, any> | null} What was entered and not posted. It returns when the dialog opens again. */
  #entered = null;

  /** @param {import("../app.js").App} app */
  constructor(app) {
    this.#app = app;
    this.#dialog = new FormDialog({
      name: "poll", title: t("Create a poll"), yes: t("Post poll"),
      fields: (/** @type {import("../ui/form.js").Form} */ form) => this.#fields(form),
      send: (/** @type {Record<string, string>} */ values) => this.#send(values),
      done: () => app.store.room === this.#asked.place.room && !this.#asked.place.threadOnly && app.store.timeline.toEnd(),
      failed: (/** @type {Error} */ problem) => app.notice(sentences(t("Your poll may not have been posted."), errorText(problem))),
    });
    // The next person at this browser must not see it.
    app.store.on("owner", () => {
      this.#entered = null;
      this.#dialog.discard();
    });
    app.find("poll-dialog").addEventListener("input", (/** @type {any} */ { target }) => (this.#entered = Object.fromEntries(new FormData(target.form))));
  }

  /** @param {Place} place @param {string} typed What follows /poll. @param {() => void} done Called once the poll is posted. */
  show(place, typed = "", done = () => {}) {
    if (this.#dialog.form.busy) return this.#app.notice(t("Your last poll is still being posted."));
    if (place.room !== this.#asked.place.room || (typed && typed !== this.#asked.typed)) this.#entered = null;
    this.#asked = { place, typed, done, key: randomKey() };
    this.#dialog.show();
  }

  /** @param {import("../ui/form.js").Form} form */
  #fields(form) {
    const { place, typed } = this.#asked;
    const room = titleOf(this.#app.store, place.room);
    const [first = "", ...others] = partsOf(typed);
    const { question = first, options = others.join("\n"), multiple } = this.#entered ?? {};
    return html`
      ${form.labelled(QUESTION, (/** @type {Field} */ { id, invalid, noteID }) => html`
        <input id=${id} name="question" required autocomplete="off" dir="auto" .defaultValue=${question}
          aria-invalid=${invalid} aria-describedby=${noteID} />`)}
      ${form.labelled(OPTIONS, (/** @type {Field} */ { id, invalid, noteID }) => html`
        <textarea id=${id} name="options" rows="5" dir="auto" .defaultValue=${options}
          aria-invalid=${invalid} aria-describedby=${noteID}></textarea>`)}
      <label class="form-check"><input name="multiple" type="checkbox" .defaultChecked=${Boolean(multiple)} />${t("People may choose several options")}</label>
      <p class="help">
        ${place.threadOnly
          ? t("The poll is posted to this thread in “{room}”, and cannot be edited.", { room })
          : t("The poll is posted to “{room}”, and cannot be edited.", { room })}${" "}
        ${t("Everybody there sees who voted for what.")}
      </p>`;
  }

  /** @param {Record<string, string>} values */
  async #send({ question, options, multiple }) {
    const { place, key, done } = this.#asked;
    const poll = { ...place, requireThread: place.threadOnly, question, options: linesOf(options), multiple: Boolean(multiple), key };
    await postInThread(this.#app.chat, poll).catch((problem) => {
      if (problem.code === "key_reused") throw new Error(t("An earlier attempt got through. Delete that poll if you want another."));
      if (problem.code === "message_not_found") throw new Error(notSentText(problem));
      throw problem;
    });
    this.#entered = null;
    done();
  }
}
