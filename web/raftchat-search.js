// What raftchat.js needs for searching: the query of a page, its answer, and the marked parts of a result.

export const pageQuery = ({ limit, before, after = 0, order = "" }) =>
  ({ ...(limit && { limit }), ...(before && { before }), ...(after && { after }), ...(order && { order }) });

// In a browser, dates in a search mean days of the local time zone. Today's offset is for nodes that do not know the
// zone. A program's machine says nothing about its account, so there the node goes by the account's zone.
export const searchQuery = (q, page) => ({
  q,
  ...(globalThis.document && {
    time_zone: new Intl.DateTimeFormat().resolvedOptions().timeZone ?? "",
    utc_offset: -new Date().getTimezoneOffset(),
  }),
  ...(page.match && { match: page.match }),
  ...(page.notes && { notes: true }),
  ...(page.cursor && { cursor: page.cursor }),
  ...pageQuery(page),
});

export async function resultPage(response, order = "") {
  const [link, results] = [response.headers.get("Link") ?? "", await response.json()];
  const next = (order === "oldest" ? /[?&]after=(\d+)/ : /[?&]before=(\d+)/).exec(link);
  return { results, next: next && Number(next[1]) };
}

export async function rankedPage(response) {
  return { results: await response.json(), next: /[?&]cursor=([\w-]+)/.exec(response.headers.get("Link") ?? "")?.[1] ?? null };
}

// A result's text as [{ text, marked }]. Marks count code points, which JavaScript's strings do not.
export function markedParts({ Post, Marks }) {
  const characters = [...Post.Message];
  const starts = [0, ...Marks.flat()];
  return starts
    .map((start, at) => ({ text: characters.slice(start, starts[at + 1]).join(""), marked: at % 2 === 1 }))
    .filter(({ text }) => text);
}
