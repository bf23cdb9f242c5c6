// Warns of options that a call does not know. If one restricts, such as `dryRun` or `reply_to`, the call is refused.

// `post` and `send` copy all members of a message, so reading one does not show that it is known.
const OF_A_MESSAGE = new Set(
  "room text user key create replyTo threadOnly requireThread keepUnread keepUnreadAfter files layout linkPreview urgent confirm waiting at".split(" "),
);
// By their spelling without case and separators: the options that restrict, and the only calls by hand that take them.
const ONLY_OF = new Map([
  ["dryrun", ["dryRun", "setRetention", "deleteRetention"]],
  ["role", ["role", "createUser"]],
  ["private", []],
  ["isprivate", []],
]);
const MISSPELT = /^(reply[_-]?to|thread[_-]?only|read[_-]?only|invited[_-]?only|expires[_-]?in)$/;
const warned = new Set();

const isOptions = (value) => Boolean(value) && Object.getPrototypeOf(value) === Object.prototype;

// The name of an option that restricts, and that this call would ignore. Others are known only after the call.
function droppedRestriction(call, options, known = []) {
  return Object.keys(options).find((name) => {
    if (known.includes(name)) return false;
    if (!options[name] || name === "Role") return false; // an answer that is passed on may have `Role`
    const [spelling, ...calls] = ONLY_OF.get(name.replace(/[_-]/g, "").toLowerCase()) ?? [name, call];
    return name !== spelling || !calls.includes(call) || MISSPELT.test(name);
  });
}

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
    const dropped = given.filter(isOptions).map((options) => droppedRestriction(name, options, call.argumentNames)).find(Boolean);
    if (dropped) return Promise.reject(new TypeError(`raft-chat-client: ${name}() has no option "${dropped}". Nothing was done.`));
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
