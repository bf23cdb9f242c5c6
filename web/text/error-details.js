// Words the values of a server's error, which name its cause or its limit.
// tests/unit/web/test_error_texts.py checks that none which a person can meet is lost.

import { t } from "./i18n.js";
import { durationText, numberText, sizeText } from "./units.js";

/** @param {string} limit */
const atMost = (limit) => t("The limit is {limit}.", { limit });
/** @param {string} limit */
const atLeast = (limit) => t("The minimum is {limit}.", { limit });

/** @type {Record<string, (values: any) => string>} By the value `cause`. */
const CAUSES = {
  option_repeated: ({ option }) => t("The option “{option}” is there twice.", { option }),
  option_length: ({ number, max_characters }) =>
    t("Maximum number of characters in option {option}: {limit}.", { option: number, limit: numberText(max_characters) }),
  option_count: ({ min, max }) => t("Number of options: {min} to {max}.", { min, max }),
  keyword_star: ({ keyword }) => t("In “{keyword}”, put * at the start or the end, beside at least three letters.", { keyword }),
  keyword_too_long: ({ keyword }) => t("The keyword “{keyword}” is too long.", { keyword }),
  keyword_without_letter: ({ keyword }) => t("The keyword “{keyword}” has no letter, digit or emoji.", { keyword }),
  not_one_word: () => t("Enter one short word, without spaces."),
  hidden_character: () => t("Remove line breaks and invisible characters."),

  room_mention: ({ name }) => t("{mention} mentions everybody in a room.", { mention: `@${name}` }),
  account_name: ({ name }) => /* Translators: "it" is a name that is taken. */ t("It belongs to the account {name}.", { name }),
  group_name: () => t("It belongs to another group."),
  standard_emoji: ({ emoji }) => t("It belongs to the standard emoji {emoji}.", { emoji }),
  account_in_use: () => /* Translators: "it" is a name that is taken. */ t("If it is yours, log in, or ask an administrator for a reset link."),
  account_waiting: () => t("If it is yours, your account is waiting: open your personal link, or ask an administrator for one."),
  address_in_use: ({ name }) => t("The address belongs to the account {name}.", { name }),
  address_of_another: ({ name }) => t("The address belongs to the account {name}.", { name }),
  address_disabled: ({ name }) =>
    t("The address belongs to the disabled account {name}. Enable that, or pass on an invite link if this is somebody else.", { name }),
  address_waiting: ({ name }) =>
    t("The address belongs to the account {name}, which cannot log in yet. Send it a personal link.", { name }),

  wrong_app_code: () => t("If that repeats, check the clock of your phone."),
  wrong_recovery_code: () => t("A recovery code works only once."),
  no_app: () => t("This account has no authenticator app. Use a passkey or a recovery code."),
  foreign_passkey: () => /* Translators: "it" is a passkey. */ t("It belongs to another account, or was removed."),
  only_sign_on: () => t("Ask an administrator for a link."),

  negated_operator: ({ operator }) => t("{operator} cannot have a minus before it.", { operator }),
  login_required: () => t("You need to log in to do this."),
  ambiguous_name: ({ name }) => t("Too many people are called {name}. Enter the whole name, in quotation marks.", { name }),
  unknown_filter: ({ filter, known }) => t("There is no filter {filter}. Use one of {known}, or put the text in quotation marks.", { filter, known }),
  unknown_emoji: ({ name }) => t("There is no emoji {name}.", { name }),
  unknown_room: ({ name }) => t("No room is called {name}.", { name }),
  unknown_assignee: ({ name }) => t("Nobody is called {name}.", { name }),
  no_word: () => t("Enter a word to search for."),

  wrong_scheme: ({ prefix }) => /* Translators: "it" is a URL. */ t("It must begin with {start}.", { start: prefix }),
  needs_tls: () => t("Only a relay with a private address and no login can be used without encryption."),
  no_placeholder: ({ placeholder }) => t("It needs {placeholder} where each call gets its own name.", { placeholder }),
  secret_without_turn: () => t("A secret needs a TURN server."),
  site_refused: ({ status }) => t("The site answered with status {status}.", { status }),
  too_many_redirects: () => t("The site redirects too often."),
  own_chat: () => t("Links to this chat have no preview."),
  nothing_to_show: () => /* Translators: "it" is a link. */ t("It has no title or picture that can be shown."),
  not_public: () => t("It is not a public website. An administrator can allow sites of the intranet."),
  login_wall: () => t("The site shows the page only after a login or a check."),

  bot_deleted: () => /* Translators: "it" is a bot. */ t("It was deleted."),
  bot_not_in_room: () => t("It cannot read this room. An owner of the room can add it."),
  bot_unreachable: () => t("Try again later, or tell an administrator."),
  scheduled_files: () => t("Send or delete some of your scheduled messages first."),
  not_repeatable: () => t("Only the reminder of a note, or one for a room, can repeat."),
};

/** @type {Record<string, (value: any, values: any) => string>} For an error without a cause. The first that it has counts. */
const VALUES = {
  example: (example) => t("Write it like {example}.", { example }),
  character: (code) => t("The character {code} is invisible, or changes how other text is shown.", { code }),
  origin: (address) => t("The address is {address}.", { address }),
  // Translators: {duration} is such as "30 seconds".
  wait_seconds: (seconds) => t("Time to wait: {duration}.", { duration: durationText(seconds, "second") }),
  max_characters: (limit) => t("Maximum number of characters: {limit}.", { limit: numberText(limit) }),
  min_characters: (limit) => t("Minimum number of characters: {limit}.", { limit: numberText(limit) }),
  max_bytes: (bytes) => t("The maximum size is {size}.", { size: sizeText(bytes) }),
  min_bytes: (bytes) => atLeast(sizeText(bytes)),
  max_seconds: (seconds) => atMost(durationText(seconds, "second")),
  min_seconds: (seconds) => atLeast(durationText(seconds, "second")),
  max_days: (days) => atMost(durationText(days, "day")),
  max_years: (years) => atMost(durationText(years, "year")),
  max: (max, { min }) =>
    min === undefined ? atMost(numberText(max)) : t("It must be between {min} and {max}.", { min: numberText(min), max: numberText(max) }),
  min: (min) => atLeast(numberText(min)),
};

/** Returns a sentence for an error's values, or undefined if none is known. @param {Record<string, string | number>} values */
export function valuesText(values) {
  if ("cause" in values) return CAUSES[values.cause]?.(values);
  const name = Object.keys(VALUES).find((each) => each in values);
  return name && VALUES[name](values[name], values);
}
