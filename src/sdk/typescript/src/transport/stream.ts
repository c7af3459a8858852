// Reads the responses of a gRPC stream.

import { type ClientReadableStream, status as Code, type StatusObject } from "@grpc/grpc-js";

import { failure } from "../errors.js";
import { Notifier, now } from "../time.js";
import { errorOfStatus } from "../wire/status.js";
import type { Link } from "./link.js";

/**
 * Yields the responses until the stream ends, and then throws its error, if any. Fails if the node sends nothing for
 * `silenceMs`. A slow reader slows the node down, and only a waiting reader keeps the process alive.
 */
export async function* responsesOf<Response>(
  stream: Omit<ClientReadableStream<Response>, "deserialize">,
  { endpoint }: Link,
  silenceMs: number,
  signal: AbortSignal,
): AsyncGenerator<Response, void, undefined> {
  const events = new Notifier();
  let ended: StatusObject | undefined;
  stream.on("readable", () => {
    events.notify();
  });
  stream.on("status", (status: StatusObject) => {
    ended = status;
    events.notify();
  });
  try {
    for (let waitingSince = now(); ;) {
      signal.throwIfAborted();
      const response = stream.read() as Response | null;
      if (response !== null) {
        yield response;
        waitingSince = now();
      } else if (ended) {
        if (ended.code === Code.OK) return;
        throw errorOfStatus(ended, endpoint.address, false);
      } else if (now() - waitingSince >= silenceMs) {
        throw failure("DEADLINE_EXCEEDED", `${endpoint.address} has sent nothing for ${silenceMs} ms`);
      } else {
        await events.wait(waitingSince + silenceMs - now(), signal);
      }
    }
  } finally {
    stream.cancel();
  }
}
