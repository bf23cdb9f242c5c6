// Translates the details of the server's errors, which name the cause or the limit. The API words them in English only.
// tests/unit/web/test_error_texts.py checks that none which a person can meet is missing.

import { t } from "./i18n.js";
import { durationText, numberText, sizeText } from "./units.js";

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

/** @param {string} digits With English separators. */
const number = (digits) => numberText(Number(digits.replaceAll(",", "")));
/** @param {string} count @param {string} [unit] */
const size = (count, unit = "B") => sizeText(Number(count) * 1024 ** UNITS.indexOf(unit));

/** @param {string} limit */
const atMost = (limit) => t("The limit is {limit}.", { limit: number(limit) });
/** @param {string} limit */
const longest = (limit) => t("Maximum number of characters: {limit}.", { limit: number(limit) });
/** @param {string} count @param {string} [unit] */
const largest = (count, unit) => t("The maximum size is {size}.", { size: size(count, unit) });
/** @param {string} which @param {string} count @param {string} [unit] */
function bound(which, count, unit) {
  const limit = unit === "second" ? durationText(Number(count), unit) : unit ? size(count) : number(count);
  return which === "small" ? t("The minimum is {limit}.", { limit }) : t("The limit is {limit}.", { limit });
}

/** @type {[RegExp, (...groups: string[]) => string][]} The first pattern that fits a detail counts. */
const DETAILS = [
  [/^The option “(.*)” is there twice/s, (option) => t("The option “{option}” is there twice.", { option })],
  [/^The keyword “(.*)” is longer than/s, (keyword) => t("The keyword “{keyword}” is too long.", { keyword })],
  [/^The keyword “(.*)” has no letter/s, (keyword) => t("The keyword “{keyword}” has no letter, digit or emoji.", { keyword })],
  [/^Option (\d+) must have 1 to (\d+)/, (option, limit) => t("Maximum number of characters in option {option}: {limit}.", { option, limit })],
  [/^A poll needs (\d+) to (\d+) options/, (min, max) => t("Number of options: {min} to {max}.", { min, max })],

  [/^(?:The team has|You have(?: added)?|You already have|This (?:account|room) has|The limit of) (\d[\d,]*) /, atMost],
  [/at most (\d[\d,]*) (?:keywords|default rooms|files|names|other people|strings|words, phrases)/, atMost],
  [/^Write the URL like (\S+): /, (example) => t("Write it like {example}.", { example })],
  [/^(?:Address|Contact) must be like (\S+?),? /, (example) => t("Write it like {example}.", { example })],
  [/^The body is the new member's peer URL, as (\S+\d)/, (example) => t("Write it like {example}.", { example })],
  [/^A command is a slash .* such as (\S+)\.$/, (example) => t("Write it like {example}.", { example })],
  [/is neither an origin without a path \((\S+)\)/, (example) => t("Write it like {example}.", { example })],
  [/^Give one word of at most/, () => t("Enter one short word, without spaces.")],
  [/characters; at most (\d+) are allowed/, longest],
  [/(?:at most|1 to|may have) (\d[\d,]*) characters/, longest],
  [/^A password has at least (\d+)/, (limit) => t("Minimum number of characters: {limit}.", { limit })],
  [/in UTF-8; at most (\d+) are allowed/, largest],
  [/^The body is larger than (\d+) bytes/, largest],
  [/^(?:This upload may have at most|Retention keeps only) ([\d.]+) (B|[KMGT]iB)/, largest],
  [/ is too (small|large): at \w+ ([\d.]+)(?: (second|byte))?/, bound],
  [/must be a (?:whole )?number \((\d+) to (\d+)\)/, (min, max) => t("It must be between {min} and {max}.", { min: number(min), max: number(max) })],
  [/it lasts at most (\d+) days/, (days) => t("The limit is {limit}.", { limit: durationText(Number(days), "day") })],
  [/is more than (\d+) years ahead/, (years) => t("The limit is {limit}.", { limit: durationText(Number(years), "year") })],
  // Translators: {duration} is such as "30 seconds".
  [/; try again in (\d+) s\.$/, (seconds) => t("Time to wait: {duration}.", { duration: durationText(Number(seconds), "second") })],

  [/contains (U\+\w+), which is invisible/, (code) => t("The character {code} is invisible, or changes how other text is shown.", { code })],
  [/contains (?:an invisible|a control|a line break or another control) character|contains NUL|lone surrogate/,
    () => t("Remove line breaks and invisible characters.")],
  [/^The name begins or ends with white space/, () => t("Spaces can stand only between words, and one at a time.")],
  [/^An emoji's name has/, () => t("Use lowercase letters of one alphabet, digits, _, + and -.")],
  [/^(@.+) mentions everybody in a room/, (mention) => t("{mention} mentions everybody in a room.", { mention })],
  [/^The account (.+) has this name/, (name) => /* Translators: "it" is a name that is taken. */ t("It belongs to the account {name}.", { name })],
  [/^Another group has a name/, () => t("It belongs to another group.")],
  [/is the standard emoji (\S+)\. /, (emoji) => t("It belongs to the standard emoji {emoji}.", { emoji })],
  [/If it is yours, log in/, () => /* Translators: "it" is a name that is taken. */ t("If it is yours, log in, or ask an administrator for a reset link.")],
  [/your account is waiting/, () => t("If it is yours, your account is waiting: open your personal link, or ask an administrator for one.")],

  [/check the clock of your phone/, () => t("If that repeats, check the clock of your phone.")],
  [/or is a recovery code that was used/, () => t("A recovery code works only once.")],
  [/^This account has no authenticator app/, () => t("This account has no authenticator app. Use a passkey or a recovery code.")],
  [/^This passkey belongs to (?:no account here|another account)/, () => /* Translators: "it" is a passkey. */ t("It belongs to another account, or was removed.")],
  [/^Sign-on is your only way in/, () => t("Ask an administrator for a link.")],

  [/^(\w+): takes a date such as ([\d-]+)/, (operator, date) => t("Write it like {example}.", { example: `${operator}:${date}` })],
  [/^has: takes file or link/, () => t("Write it like {example}.", { example: /* untranslated */ "has:file, has:link" })],
  [/^thread: takes the ID/, () => t("Write it like {example}.", { example: "thread:1234" })],
  [/^(\w+:) cannot be negated/, (operator) => t("{operator} cannot have a minus before it.", { operator })],
  [/^Log in to use from:me/, () => t("You need to log in to do this.")],
  [/^Too many people are called (.*)\. Give/s, (name) => t("Too many people are called {name}. Enter the whole name, in quotation marks.", { name })],
  [/^Give a word to search for/, () => t("Enter a word to search for.")],

  [/^An administrator has to allow (?:the push service )?(\S+?)(?: first: .*)?\.$/, (address) => t("The address is {address}.", { address })],
  [/^The URL must begin with https:/, () => /* Translators: "it" is a URL. */ t("It must begin with {start}.", { start: "https://" })],
  [/^The URL needs (\S+) where each call/, (placeholder) => t("It needs {placeholder} where each call gets its own name.", { placeholder })],
  [/^Name at most (\d+) servers/, atMost],
  [/^Write each server like (\S+)/, (example) => t("Write it like {example}.", { example })],
  [/^The secret needs a server/, () => t("A secret needs a TURN server.")],
  [/^A call's signal has at most ([\d,]+) bytes/, (bytes) => largest(bytes.replaceAll(",", ""))],
  [/^(?:The site answered with status) (\d+)/, (status) => t("The site answered with status {status}.", { status })],
  [/^The page has no title|neither a page nor a picture|^The picture is too large/, () => /* Translators: "it" is a link. */ t("It has no title or picture that can be shown.")],
  [/no public website/, () => t("It is not a public website. An administrator can allow sites of the intranet.")],
  [/only after a login or a check/, () => t("The site shows the page only after a login or a check.")],

  [/^The bot that posted this was deleted/, () => /* Translators: "it" is a bot. */ t("It was deleted.")],
  [/cannot read this room\. One of its owners/, () => t("It cannot read this room. An owner of the room can add it.")],
  [/ is not connected\. |, and did not get this\.$/, () => t("Try again later, or tell an administrator.")],
  [/^Your scheduled messages hold too many files/, () => t("Send or delete some of your scheduled messages first.")],
  [/^Only the reminder of a note/, () => t("Only the reminder of a note, or one for a room, can repeat.")],
];

/** The details that say no more than their translated summary does. */
const REPETITIONS = [
  / is empty\.$|^The name mixes letters|^Only administrators and external people have passwords|^The address to return to/,
  /has reached its limit of|^The account or the cluster has too many uploads|^The account has too many logins/,
  /^Pushes are off|^This hook is off|^The file is above|^The form or message is too large|^These members use `--peer-cert`|^The other voter does not answer/,
  /^An outgoing hook needs its receiver's URL|^There is nothing at this path|^There is no such file/,
  /^Calls are limited to a relay|^Relay only needs a server|^This account sends too many frames|^You have joined too many calls/,
  /^The site redirects more than|^Links to this chat are not fetched|^Only http and https links/,
];

/** Returns a detail's translation, "" if it adds nothing, or undefined if it is unknown. @param {string} detail */
export function translatedDetail(detail) {
  for (const [pattern, translate] of DETAILS) {
    const found = pattern.exec(detail);
    if (found) return translate(...found.slice(1));
  }
  return REPETITIONS.some((pattern) => pattern.test(detail)) ? "" : undefined;
}
