// Requests to the node that served the page.

// Longer than the node waits for the reports of other nodes.
const TIMEOUT_MS = 10000;
// How long the node may work on a call.
const CALL_DEADLINE_MS = 5000;

// Sends a GET, or a POST if there is a body. Returns the JSON of the response. The error of a refusal has a `status`
// and a `body`.
export async function request(name, body) {
  const post = body && { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const response = await fetch(`../api/v1/${name}`, { ...post, cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS) });
  return answer(response);
}

// Calls a gRPC method, such as `v1.Kv/Get`, with the rights of the user. Messages are ProtoJSON: bytes are base64, and
// 64-bit numbers are strings. The error of a refusal also has a `reason`.
export async function call(method, message) {
  const headers = { 'content-type': 'application/json', 'grpc-timeout': `${CALL_DEADLINE_MS}m` };
  const options = { method: 'POST', headers, body: JSON.stringify(message), signal: AbortSignal.timeout(CALL_DEADLINE_MS + TIMEOUT_MS) };
  return answer(await fetch(`../api/v1/call/trivet.${method}`, options));
}

async function answer(response) {
  if (response.ok) return response.json();
  const refusal = await response.json().catch(() => null);
  const message = refusal?.message ?? `the response has the status ${response.status}`;
  throw Object.assign(new Error(message), { status: response.status, reason: refusal?.reason, body: refusal });
}
