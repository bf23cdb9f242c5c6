// What this feature loads on demand. One file for both parts keeps the first load smaller.

import { follow } from "./following.js";
import { LanguagePage } from "./page.js";

export { follow, LanguagePage };
