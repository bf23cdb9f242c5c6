// This tab's own call: joins and leaves it, draws it, and says why it has ended.

import { goTo, showPage } from "../frame/parts.js";
import { partnerOf, roomOf } from "../frame/rooms.js";
import { mayAdminister } from "../frame/settings-navigation.js";
import { shownName } from "../state/people.js";
import { t } from "../text/i18n.js";
import { iconButton } from "../ui/controls.js";
import { element, hasMouse, permalink } from "../ui/element.js";
import { html, render } from "../ui/render.js";
import { barView, isMuteKey } from "./bar.js";
import { changesBetween, seenOf } from "./changes.js";
import { Call } from "./engine/call.js";
import { Progress } from "./progress.js";
import { stageView } from "./stage.js";
import { JOINED, LEFT, playOnce, repeat, RINGBACK } from "./tones.js";
import { clockOf, endText, failureTexts, lostVoiceTexts, TROUBLES } from "./words.js";

const TICK_MS = 1000;
const PASSING_MS = 10_000;
const ORDINARY_END = /^(declined|no_answer|hung_up|over|moved)$/; // its note goes away by itself
const FINAL_END = /^(hung_up|over|moved|insecure|unsupported|logged_out)$/; // no second try is offered

export class Ongoing {
  #app;
  #lists;
  #mayJoin;
  #place;
  #aloud = element("div", { className: "hidden", id: "call-aloud", "aria-live": "polite" });
  /** @type {{ call: Call, progress: Progress, partner: string, seen: ReturnType<typeof seenOf>, timer: number } | null} */
  #own = null;
  /** @type {{ room: string, code: string, text: string } | null} */
  #ended = null;
  /** @type {AbortController | null} */
  #ringback = null;
  /** @type {Set<string>} The texts of the notes that were closed, while their causes last. */
  #dismissed = new Set();

  /**
   * @param {import("../app.js").App} app @param {import("./lists.js").CallLists} lists
   * @param {HTMLElement} place For the bar. @param {(room: string) => boolean} mayJoin
   */
  constructor(app, lists, place, mayJoin) {
    this.#app = app;
    this.#lists = lists;
    this.#place = place;
    this.#mayJoin = mayJoin;
    const { store } = app;
    place.append(this.#aloud);
    store.on("calls", () => this.#update());
    for (const topic of ["page", "people"]) store.on(topic, () => this.#draw());
    // "Try again" must go when the room or the team allows no call any more.
    for (const topic of ["calls", "rooms"]) store.on(topic, () => this.#ended && this.#draw());
    store.on("owner", () => {
      this.#finish({ code: "left" });
      this.#forgetEnd();
    });
    addEventListener("keydown", (event) => {
      if (!this.#own || !isMuteKey(event)) return;
      event.preventDefault();
      this.#toggleMute();
      this.#say([this.#own.call.self.isMuted ? t("Microphone off") : t("Microphone on")]);
    }, true);
    // Alone, nothing is lost by closing the tab. The page sends this event itself to ask whether it may reload.
    addEventListener("beforeunload", (event) => this.#own && (this.#own.call.peers.length || !event.isTrusted) && event.preventDefault());
    this.#draw();
  }

  /** The room of the call, or "". */
  get room() {
    return this.#own?.call.room ?? "";
  }

  /** Joins the room's call, or shows it if this tab is in it. Only a click may call this. @param {string} room */
  enter(room) {
    const { store, chat, find } = this.#app;
    if (room === this.room) return this.#enlarge();
    this.#finish({ code: "left" });
    const call = new Call({ chat, room, changed: () => call === this.#own?.call && this.#update() });
    const place = roomOf(store, room);
    const timer = setInterval(() => this.#update(), TICK_MS);
    this.#own = { call, progress: new Progress(store.name, place.direct ?? []), partner: partnerOf(store, place), seen: [], timer };
    this.#ended = null;
    call.join({ camera: false });
    store.changed("calls");
    this.#app.setDrawer(false);
    find("call-mute")?.focus();
  }

  stage() {
    const { store } = this.#app;
    return this.#own && store.shown === "call" ? stageView(this.#own.call, store.name) : null;
  }

  #update() {
    if (!this.#own) return;
    const { call, progress, seen } = this.#own;
    if (call.ended) return this.#finish(call.ended);
    if (call.state === "joined") progress.update(Date.now(), call, this.#lists.get(call.room));
    else progress.prepare(this.#lists.get(call.room), this.#lists.isCurrent);
    if (progress.end) return this.#finish({ code: progress.end });
    this.#setRingback(progress.phase === "ringing");
    const { texts, hasJoined, hasLeft } = changesBetween(seen, (this.#own.seen = seenOf(call.peers)));
    if (hasJoined || hasLeft) playOnce(hasJoined ? JOINED : LEFT);
    this.#say(texts);
    this.#draw();
  }

  /** @param {boolean} rings */
  #setRingback(rings) {
    if (rings === Boolean(this.#ringback)) return;
    this.#ringback?.abort();
    this.#ringback = rings ? new AbortController() : null;
    if (!this.#ringback) return;
    repeat(RINGBACK, this.#ringback.signal);
    this.#say([t("Ringing…")]);
  }

  /** @param {{ code: string, detail?: string }} reason */
  #finish(reason) {
    if (!this.#own) return;
    const [{ store }, { call, partner, timer, progress }] = [this.#app, this.#own];
    this.#own = null;
    clearInterval(timer);
    if (!call.ended) call.leave();
    if (progress.talkingSince !== null || this.#ringback) playOnce(LEFT);
    this.#setRingback(false);
    const text = endText(reason, shownName(partner));
    const ended = (this.#ended = text ? { room: call.room, code: reason.code, text } : null);
    if (ORDINARY_END.test(reason.code)) setTimeout(() => ended === this.#ended && this.#forgetEnd(), PASSING_MS);
    this.#say(text ? [] : [t("You have left the call.")]);
    if (store.shown === "call") location.replace(permalink(store.room || call.room));
    this.#draw();
    store.changed("calls");
  }

  #forgetEnd() {
    this.#ended = null;
    this.#draw();
  }

  /** @param {string[]} texts */
  #say(texts) {
    if (!texts.length) return;
    const said = this.#aloud.appendChild(element("p", { text: texts.join(" ") }));
    setTimeout(() => said.remove(), PASSING_MS);
  }

  #toggleMute() {
    this.#own?.call.setMuted(!this.#own.call.self.isMuted);
    this.#draw();
  }

  #enlarge() {
    showPage(this.#app.store, "call");
  }

  /** @param {Call} call @returns {import("./bar.js").Actions} */
  #actions(call) {
    const { store } = this.#app;
    // The same trouble is news again after another try.
    const retrying = (/** @type {() => unknown} */ run) => async () => {
      const running = run();
      this.#draw();
      await running;
      this.#dismissed.delete(TROUBLES[call.trouble ?? ""]);
      this.#draw();
    };
    return {
      mute: () => this.#toggleMute(),
      camera: retrying(async () => {
        const { shown, room } = store;
        await call.setCamera(!call.self.isCameraOn);
        // Whoever turns the camera on should see what it shows.
        if (call.self.camera && shown === "room" && store.shown === shown && store.room === room) this.#enlarge();
      }),
      screen: retrying(() => call.setScreen(!call.self.screen)),
      resize: () => (store.shown === "call" ? goTo(store, store.room || call.room) : this.#enlarge()),
      leave: () => this.#finish({ code: "left" }),
    };
  }

  #status() {
    if (!this.#own) return "";
    const { call, progress: { phase, talkingSince }, partner } = this.#own;
    if (call.state === "joining") return t("Joining…");
    if (phase === "ringing") return t("Ringing…");
    if (phase === "awaiting_return") return t("Waiting for {name}…", { name: shownName(partner) });
    if (phase === "alone") return t("Waiting for others…");
    const states = call.peers.map(({ connection }) => connection);
    if (states.includes("connected")) return clockOf(Date.now() - (talkingSince ?? 0));
    return states.includes("connecting") ? t("Connecting…") : states.includes("reconnecting") ? t("Reconnecting…") : t("No connection");
  }

  /** @param {Call} call */
  #notesView(call) {
    const failures = failureTexts(call.peers);
    const isCutOff = call.state === "joined" && !call.isSignalling;
    const texts = [TROUBLES[call.trouble ?? ""], ...lostVoiceTexts(call.peers), ...failures,
      isCutOff && t("No server answers. The call goes on, but whoever joins now cannot talk with you.")];
    for (const text of this.#dismissed) if (!texts.includes(text)) this.#dismissed.delete(text);
    return texts.map((text) => {
      if (!text || this.#dismissed.has(text)) return null;
      const link = failures.includes(text) && mayAdminister(this.#app.store) && html`<a class="button" href="#//calls">${t("Open the settings")}</a>`;
      const retry = text === TROUBLES.microphone_taken && html`<button type="button" @click=${() => call.setMuted(false)}>${t("Try again")}</button>`;
      return noteView(text, link || retry, () => {
        this.#dismissed.add(text);
        this.#draw();
      });
    });
  }

  #endView() {
    if (!this.#ended) return null;
    const { room, code, text } = this.#ended;
    const again = !FINAL_END.test(code) && this.#mayJoin(room) && html`<button id="call-again" type="button" @click=${() => this.enter(room)}>${t("Try again")}</button>`;
    return html`<div id="call-ended" data-code=${code} ?data-ordinary=${ORDINARY_END.test(code)}>${noteView(text, again, () => this.#forgetEnd())}</div>`;
  }

  #draw() {
    const [{ store, find }, call] = [this.#app, this.#own?.call];
    const hadFocus = this.#place.contains(document.activeElement);
    render(html`
      ${call && barView(store, call, this.#status(), this.#actions(call))}
      <div id="call-notes" aria-live="assertive">${call ? this.#notesView(call) : this.#endView()}</div>`, this.#place);
    find("main").classList.toggle("call-large", Boolean(call) && store.shown === "call");
    if (store.shown === "call") store.changed("call-stage");
    if (!hadFocus || this.#place.contains(document.activeElement)) return;
    // Not a button that calls: a key that was meant for this call would turn the microphone on. On a phone, the field opens a keyboard.
    const next = call ? "call-mute" : store.shown !== "room" ? `${store.shown}-page` : hasMouse() ? "message" : "scroll";
    find(next)?.focus();
  }
}

/** @param {string} text @param {unknown} action @param {() => void} dismiss */
const noteView = (text, action, dismiss) =>
  html`<div class="call-note"><p>${text}</p>${action}${iconButton({ id: null, sign: "close", label: t("Dismiss"), run: dismiss })}</div>`;
