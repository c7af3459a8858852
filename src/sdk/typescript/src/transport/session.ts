// One connection with its pipelined stream. After its replacement, it stays open until its calls have ended.

import type { EventEmitter } from "node:events";

import type { Metadata, StatusObject } from "@grpc/grpc-js";

import { KvService, type PipelineResponse } from "../generated/messages.js";
import { clearInterval, ignore, now, setInterval } from "../time.js";
import { decode } from "../wire/codec.js";
import { asIs, type Connection } from "./connection.js";
import { Pipeline } from "./pipeline.js";

/** Interval at which a replaced session looks for calls in progress. */
const DRAIN_EVERY_MS = 100;

/** What a session reports to its link. */
export interface SessionEvents {
  received(message: PipelineResponse): void;
  /** A call that was sent at this time has got no answer. */
  timedOut(sentAt: number): void;
  /** The pipelined stream has ended. */
  ended(session: Session): void;
}

export class Session {
  readonly pipeline: Pipeline;
  /** Resolves when the node has accepted the pipelined stream, or with the status if the stream ends before. */
  readonly opened: Promise<StatusObject | undefined>;
  readonly startedAt = now();
  /** Whether the node has sent GOAWAY. The pipelined stream then serves until there is a new session. */
  isGoing = false;
  /** The number of unary calls and other streams in progress. */
  uses = 0;
  /** Whether the pipelined stream has ended. */
  hasEnded = false;
  /** The feature level that the node has reported, or 0. Another connection may reach another cluster. */
  level = 0;
  /** The time of the latest request for the topology, which has the level. */
  askedAt = -Infinity;
  private drainer: NodeJS.Timeout | undefined;

  constructor(
    readonly connection: Connection,
    private readonly address: string,
    events: SessionEvents,
  ) {
    const read = (bytes: Buffer): PipelineResponse => decode(KvService.Pipeline.decode, bytes);
    const stream = connection.client.makeBidiStreamRequest(KvService.Pipeline.path, asIs, read, connection.metadata());
    this.pipeline = new Pipeline(
      address,
      (message) => stream.write(message),
      (sentAt) => {
        events.timedOut(sentAt);
      },
    );

    this.opened = new Promise((resolve) => {
      stream.on("error", ignore);
      stream.on("metadata", (metadata: Metadata) => {
        if (metadata.get("content-type")[0]?.toString().startsWith("application/grpc")) resolve(undefined);
      });
      stream.on("data", (message: PipelineResponse) => {
        events.received(message);
        this.pipeline.deliver(message);
      });
      stream.on("status", (status: StatusObject) => {
        resolve(status);
        this.hasEnded = true;
        this.pipeline.abandon(`${address} is no longer connected (${status.details})`);
        events.ended(this);
      });
    });
  }

  /** Counts a stream as a use until it ends. */
  hold<Stream extends EventEmitter>(stream: Stream): Stream {
    this.uses++;
    return stream.on("error", ignore).once("status", () => this.uses--);
  }

  /** Refuses the calls that were not sent, and closes the connection after the others. Then calls `onClosed`. */
  drain(onClosed: () => void): void {
    this.pipeline.refuseWaiting(`${this.address} has a new connection`);
    this.drainer ??= setInterval(() => {
      if (this.uses > 0 || !this.pipeline.isIdle) return;
      this.close(`${this.address} has a new connection`);
      onClosed();
    }, DRAIN_EVERY_MS).unref();
  }

  /** Ends all calls. */
  close(why: string): void {
    clearInterval(this.drainer);
    this.pipeline.abandon(why);
    this.connection.close();
  }
}
