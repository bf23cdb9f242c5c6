// Where the page gets a posted file. Elements load it from a node that gets the cookie. If that fails, the client
// fetches it from the node that it is connected to.

import { filePath } from "../raftchat-files.js";
import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { element } from "../ui/element.js";

const ABSENT = { 404: "file_not_found", 410: "file_gone" };

export class Source {
  url;
  failure = ""; // why it cannot be shown
  #chat;
  #file;
  #rendition;
  #changed;
  #fetching = false;
  #closed = false;

  // preview, thumbnail: prefer that smaller picture. changed(): `url` or `failure` has changed.
  constructor(chat, file, { preview = false, thumbnail = false, changed }) {
    [this.#chat, this.#file, this.#changed] = [chat, file, changed];
    this.#rendition = { preview, thumbnail };
    this.size = (thumbnail && file.ThumbnailSize) || ((thumbnail || preview) && file.PreviewSize) || file.Size;
    this.url = this.#address;
  }

  get #address() {
    return this.#chat.pictureBase + filePath(this.#file, this.#rendition);
  }

  get #isFetched() {
    return this.url.startsWith("blob:");
  }

  // Returns `url`, at the node that the page uses now.
  followNode() {
    return this.#isFetched ? this.url : (this.url = this.#address);
  }

  // An element does not tell why it failed. Call this to find out, and to try the other way.
  async recover(signal) {
    if (!this.#isFetched && this.url !== this.#address) {
      this.url = this.#address;
      return this.#changed();
    }
    const status = await this.#status();
    if (status in ABSENT) this.#fail(errorText({ code: ABSENT[status] }));
    // A picture is small enough for a second try.
    else if (status !== 200 || (!this.#isFetched && this.#file.Type.startsWith("image/"))) await this.#fetch(signal);
    else this.#fail(t("This browser cannot show the file. Download it instead."));
  }

  // Handles a click on a download link. isAway: the page has left its own node.
  async download(event, isAway) {
    if (!isAway) {
      const status = await this.#status();
      if (status in ABSENT) this.#fail(errorText({ code: ABSENT[status] }));
      return;
    }
    event.preventDefault();
    if (!this.#isFetched) await this.#fetch();
    if (this.#isFetched) element("a", { href: this.url, download: this.#file.Name }).click();
  }

  close() {
    this.#closed = true;
    URL.revokeObjectURL(this.url);
  }

  #status() {
    const options = { method: "HEAD", cache: "no-store", signal: AbortSignal.timeout(5000) };
    return this.#isFetched ? 200 : fetch(this.url, options).then(({ status }) => status, () => 0);
  }

  async #fetch(signal) {
    if (this.#fetching) return;
    this.#fetching = true;
    try {
      const blob = await this.#chat.download(this.#file, { ...this.#rendition, signal });
      // An object URL has the page's origin and none of the server's headers, so it must never be HTML or SVG.
      if (!this.#closed) this.url = URL.createObjectURL(new Blob([blob], { type: "application/octet-stream" }));
      this.failure = "";
      this.#changed();
    } catch (problem) {
      if (!signal?.aborted) this.#fail(errorText(problem));
    } finally {
      this.#fetching = false;
    }
  }

  #fail(failure) {
    this.failure = failure;
    this.#changed();
  }
}

export { filePath };
