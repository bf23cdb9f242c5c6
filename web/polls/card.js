// A poll in a message: its options as buttons, their counts, and who voted.

import { shownName } from "../state/people.js";
import { html } from "../ui/render.js";

/**
 * Draws a poll. Without `actions`, as in the list of pins, the message shows its text instead.
 * @param {Partial<import("../protocol.js").Message>} message @param {number} tabIndex
 * @param {import("../room/actions.js").MessageActions} [actions]
 */
export function pollView(message, tabIndex, actions) {
  const { Poll, Reactions = [] } = message;
  if (!Poll || !actions) return null;
  const options = Poll.Options.map((option) => ({ ...option, users: Reactions.find(({ Emoji }) => Emoji === option.Emoji)?.Users ?? [] }));
  const voters = new Set(options.flatMap(({ users }) => users)).size;
  return html`
    <div class="poll ${Poll.Multiple && "multiple"}" role="group" aria-label="Poll: ${Poll.Question}">
      <strong dir="auto">${Poll.Question}</strong>
      <small>Poll · ${actions.mayReact ? `Choose one${Poll.Multiple ? " or more" : ""}` : actions.hasAccount ? "Voting has ended" : "Log in to vote"}</small>
      ${options.map(({ Emoji, Text, users }) => html`
        <button type="button" tabindex=${tabIndex} aria-label="${Text}, votes: ${users.length}" ?disabled=${!actions.mayReact}
          aria-pressed=${actions.hasReacted(/** @type {object} */ (message), Emoji)} @click=${() => actions.toggleReaction(message, Emoji)}>
          <bdi>${Text}</bdi> <b>${users.length}</b><i .style=${`width:${100 * users.length / (voters || 1)}%`}></i>
        </button>`)}
      <details>
        <summary tabindex=${tabIndex}>${voters} ${voters === 1 ? "person" : "people"} voted</summary>
        <div class="voters" role="group" aria-label="Who voted" tabindex="0">
          ${options.map(({ Text, users }) => html`<p><b dir="auto">${Text}</b>: ${users.map(shownName).join(", ") || "–"}</p>`)}
        </div>
      </details>
    </div>`;
}
