// The line below the composer that tells who is typing. It is no live region: it would interrupt a screen reader.

import { shownName } from "../state/people.js";
import { t } from "../text/i18n.js";
import { element } from "../ui/element.js";

function typingText(names) {
  const [first, second] = names.map((name) => `\u2068${name}\u2069`); // isolates right-to-left names
  if (names.length > 2) return t("Several people are typing…");
  if (second) return t("{first} and {second} are typing…", { first, second });
  return first ? t("{name} is typing…", { name: first }) : "";
}

export function mountTyping({ store, find }) {
  const line = find("composer").appendChild(element("p", { id: "typing" }));
  const draw = () => {
    const here = [...store.typing].filter(([, { room }]) => room === store.room);
    line.textContent = typingText(here.map(([name]) => shownName(name)));
  };
  for (const topic of ["typing", "room", "people"]) store.on(topic, draw);
}
