// The working days of a country. The time zone tells the country better than the browser's language does.

/** The days of the week, as the API names them. */
export const DAYS = /** @type {const} */ (["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"]);

// The zones whose weekend is not Saturday and Sunday, by their cities. Not all browsers have Intl's data about weeks.
// From weekData of CLDR 49 and zone.tab of tzdata 2025b; Dhaka, Djibouti and Maldives from the Python package holidays 0.111.
// Where the weekend is a single day, the week's first five days count.
const SUNDAY_TO_THURSDAY = /\/(?:Aden|Algiers|Amman|Baghdad|Bahrain|Cairo|Damascus|Dhaka|Djibouti|Jerusalem|Khartoum|Kuwait|Maldives|Muscat|Qatar|Riyadh|Tripoli)$/;
const SATURDAY_TO_WEDNESDAY = /\/(?:Kabul|Tehran)$/;

export const ownZone = () => new Intl.DateTimeFormat().resolvedOptions().timeZone;

/** The first working day of the week, from 0 for Sunday. */
export const firstWorkday = (zone = ownZone()) => (SUNDAY_TO_THURSDAY.test(zone) ? 0 : SATURDAY_TO_WEDNESDAY.test(zone) ? 6 : 1);

/** The five working days, in the order of DAYS. */
export const workdays = (zone = ownZone()) => DAYS.filter((_, n) => (n + 8 - firstWorkday(zone)) % 7 < 5);
