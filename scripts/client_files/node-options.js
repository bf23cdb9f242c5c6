// Warns of options that a call does not know, such as `reply_to` for `replyTo`. It does not throw, because programs
// that were written for earlier releases may pass such options.

// `post` and `send` copy all members of a message, so reading one does not show that it is known.
const OF_A_MESSAGE = new Set(
  "room text user key create replyTo threadOnly requireThread keepUnread keepUnreadAfter files layout linkPreview waiting at".split(" "),
);
const warned = new Set();

const isOptions = (value) => Boolean(value) && Object.getPrototypeOf(value) === Object.prototype;

function warnOfOthers(call, options, known) {
  for (const name of Object.keys(options)) {
    const text = `raft-chat-client: ${call}() does not know the option "${name}", and ignores it.`;
    if (known.has(name) || options[name] === undefined || warned.has(text)) continue;
    warned.add(text);
    process.emitWarning(text);
  }
}

// `watched` stands in for the options. `warn` names those that nobody has read from it.
export function watchingReads(call, options) {
  const read = new Set();
  const get = (target, name) => (read.add(name), target[name]);
  return { watched: new Proxy(options, { get }), warn: () => warnOfOthers(call, options, read) };
}

function checking(name, call) {
  return function (...given) {
    if (name === "post" || name === "send") {
      if (isOptions(given[0])) warnOfOthers(name, given[0], OF_A_MESSAGE);
      return call.apply(this, given);
    }
    const watches = given.map((value) => (isOptions(value) ? watchingReads(name, value) : { watched: value }));
    const result = call.apply(this, watches.map(({ watched }) => watched));
    if (!(result instanceof Promise) || !watches.some(({ warn }) => warn)) return result;
    // A call that fails may not have come to its options.
    return result.then((answer) => (watches.forEach(({ warn }) => warn?.()), answer));
  };
}

// Wraps all methods of the class, also those that it inherits.
export function warnOfUnknownOptions({ prototype }) {
  const seen = new Set(["constructor", "request", "amend", "sendFrame"]); // their objects are no options
  for (let owner = prototype; owner !== Object.prototype; owner = Object.getPrototypeOf(owner)) {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
      if (typeof value === "function" && !seen.has(name)) {
        Object.defineProperty(prototype, name, { value: checking(name, value), writable: true, configurable: true });
      }
      seen.add(name);
    }
  }
}
