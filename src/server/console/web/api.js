// Requests to the node that served the page.

// Longer than the node waits for the reports of other nodes.
const TIMEOUT_MS = 10000;

// Sends a GET, or a POST if there is a body. Returns the JSON of the response. The error of a refusal has a `status`.
export async function request(name, body) {
  const post = body && { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const response = await fetch(`../api/v1/${name}`, { ...post, cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS) });
  if (response.ok) return post ? null : response.json();
  const refusal = await response.json().catch(() => null);
  throw Object.assign(new Error(refusal?.message ?? `the response has the status ${response.status}`), { status: response.status });
}
