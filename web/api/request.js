// JSON requests for everything but the chat itself.

const TIMEOUT_MS = 20_000;

// Resolves to the Response, or throws a Problem. A string `body` is sent as it is.
export function request(chat, method, path, { query = {}, body } = {}) {
  const text = typeof body === "string" ? body : JSON.stringify(body);
  return chat.request(path, query, { method, ...(body !== undefined && { body: text }) }, TIMEOUT_MS);
}

// Resolves to the parsed answer, or null if it has no body.
export async function requestJSON(...given) {
  const response = await request(...given);
  return response.status === 204 ? null : response.json();
}
