// A poll in a message: its options as buttons, their counts, and who voted.

import { shownName } from "../state/people.js";
import { directionOf } from "../text/direction.js";
import { isolated, t, tn } from "../text/i18n.js";
import { html } from "../ui/render.js";

/**
 * Draws a poll. Without `actions`, as in the list of pins, it takes no votes.
 * @param {Partial<import("../protocol.js").Message>} message @param {number} tabIndex
 * @param {import("../room/actions.js").MessageActions} [actions]
 * @param {import("./votes.js").Votes} [votes] @param {string} [me] The reader's account.
 */
export function pollView(message, tabIndex, actions, votes, me = "") {
  const { Poll, Reactions = [] } = message;
  if (!Poll) return null;
  const options = Poll.Options.map((option) => ({ ...option, users: Reactions.find(({ Emoji }) => Emoji === option.Emoji)?.Users ?? [] }));
  const voters = new Set(options.flatMap(({ users }) => users)).size;
  const mayVote = actions?.mayReact && !Poll.Closed;
  const rule = Poll.Multiple ? t("Choose one or more") : t("Choose one");
  const state = mayVote ? rule : actions?.hasAccount || Poll.Closed ? t("Voting has ended") : actions && t("Log in to vote");
  return html`
    <div class="poll ${Poll.Multiple && "multiple"}" role="group" aria-label=${t("Poll: {question}", { question: Poll.Question })}>
      <strong dir=${directionOf(Poll.Question)}>${Poll.Question}</strong>
      <small>${t("Poll")}${state && ` · ${state}`}</small>
      ${options.map(({ Emoji, Text, users }) => html`
        <button type="button" tabindex=${tabIndex} aria-label=${tn("{option}, {count} vote", "{option}, {count} votes", users.length, { option: Text })} ?disabled=${!mayVote}
          aria-pressed=${users.includes(me)} @click=${() => actions && votes?.cast(actions.room, message, Emoji, !users.includes(me))}>
          <bdi>${Text}</bdi> <b>${users.length}</b><i .style=${`width:${100 * users.length / (voters || 1)}%`}></i>
        </button>`)}
      ${votes?.isWaiting(message) && html`<small role="status">${t("Your vote is sent as soon as the chat can be reached.")}</small>`}
      <details>
        <summary tabindex=${tabIndex}>${tn("{count} person voted", "{count} people voted", voters)}</summary>
        <div class="voters" role="group" aria-label=${t("Who voted")} tabindex="0">
          ${options.map(({ Text, users }) => html`<p><b dir="auto">${Text}</b>: ${users.map(shownName).map(isolated).join(", ") || "–"}</p>`)}
        </div>
      </details>
    </div>`;
}
