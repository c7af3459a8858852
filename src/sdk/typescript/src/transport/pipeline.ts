// The calls on the pipelined stream of one connection.
//
// Calls that start in the same turn of the event loop leave in one message. At most `window` calls are in progress; the
// others wait here, the most important class first.

import { failure, type TrivetError } from "../errors.js";
import { type Answer, encodeCall, type PipelineResponse } from "../generated/messages.js";
import { clearInterval, now, setImmediate, setInterval } from "../time.js";
import { encode, type Writer } from "../wire/codec.js";
import { errorOfFailure, unanswered } from "../wire/status.js";

/** The window until the node sends its own. */
const WINDOW_FIRST = 128;
/** Maximum number of calls that wait for the window. */
const WAITING_MAX = 65_536;
/** A message gets no further call once it has this size. */
const MESSAGE_BYTES = 256 << 10;
/** Interval of the search for overdue calls. */
const SWEEP_MS = 20;
/** The longest deadline that a node accepts. */
const DEADLINE_MS_MAX = 60_000;
/** Number of ranks in a class. */
export const RANKS = 128;
/** A larger request is a unary call. A node ends a stream, with all its calls, if one message is too long. */
export const PIPELINED_BYTES_MAX = 1 << 20;
/** The tag of `PipelineRequest.calls`. */
const CALLS_TAG = 10;

/** A call, as all its attempts send it. */
export interface Pipelined {
  /** An encoded `Call` without id and deadline. */
  readonly body: Buffer;
  readonly rank: number;
  readonly writes: boolean;
  readonly signal: AbortSignal | undefined;
  /** The call is not sent with less time than this. */
  readonly marginMs: number;
  /** Whether no caller waits for the answer, so that the process may end before it. */
  readonly isBackground?: boolean;
}

interface Attempt {
  readonly call: Pipelined;
  /** How long the attempt waits for its answer once it is sent. */
  readonly attemptMs: number;
  until: number;
  sentAt: number;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: TrivetError) => void;
}

export class Pipeline {
  private window = WINDOW_FIRST;
  private lastId = 0;
  private readonly sent = new Map<number, Attempt>();
  /** One queue for each class, the most important first. */
  private waiting: Attempt[][] = [[], [], []];
  private waitingCount = 0;
  private flushing = false;
  /** Keeps the process alive while callers wait for answers. */
  private sweeper: NodeJS.Timeout | undefined;

  constructor(
    private readonly address: string,
    private readonly write: (message: Buffer) => void,
    /** Called with the time at which an unanswered call was sent. */
    private readonly onTimeout: (sentAt: number) => void,
  ) {}

  /** Whether no call is in progress or waiting. */
  get isIdle(): boolean {
    return this.sent.size === 0 && this.waitingCount === 0;
  }

  send(call: Pipelined, attemptMs: number, deadline: number): Promise<Answer> {
    return new Promise((resolve, reject) => {
      if (this.waitingCount >= WAITING_MAX) {
        throw failure("OVERLOADED", `${WAITING_MAX} calls wait for ${this.address}: start fewer calls at a time`);
      }
      this.waiting[2 - Math.floor((call.rank - 1) / RANKS)]?.push({
        call,
        attemptMs,
        until: deadline,
        sentAt: 0,
        resolve,
        reject,
      });
      this.waitingCount++;
      // Answers that arrived while the event loop was blocked are read before the immediate runs.
      this.sweeper ??= setInterval(() => setImmediate(this.sweep), SWEEP_MS).unref();
      if (call.isBackground !== true) this.sweeper.ref();
      this.flushSoon();
    });
  }

  deliver({ answers, window }: PipelineResponse): void {
    if (window > 0) this.window = window;
    for (const answer of answers) {
      const attempt = this.sent.get(answer.id);
      this.sent.delete(answer.id);
      if (answer.failure) attempt?.reject(errorOfFailure(answer.failure, attempt.call.writes));
      else attempt?.resolve(answer);
    }
    this.flushSoon();
  }

  /** Fails the calls that were not sent, so that they can go to another node. */
  refuseWaiting(why: string): void {
    this.dropWaiting(() => true, "NOT_READY", why);
  }

  /** Fails all calls, because the stream has ended. */
  abandon(why: string): void {
    this.refuseWaiting(why);
    for (const { call, reject } of this.sent.values()) reject(unanswered("NOT_READY", why, call.writes));
    this.sent.clear();
  }

  private dropWaiting(isDropped: (attempt: Attempt) => boolean, reason: string, why: string): void {
    this.waiting = this.waiting.map((queue) =>
      queue.filter((attempt) => {
        if (!isDropped(attempt)) return true;
        this.waitingCount--;
        attempt.reject(failure(reason, why));
        return false;
      }),
    );
  }

  private flushSoon(): void {
    if (this.flushing || this.waitingCount === 0) return;
    this.flushing = true;
    setImmediate(this.flush);
  }

  private readonly flush = (): void => {
    this.flushing = false;
    while (this.waitingCount > 0 && this.sent.size < this.window) {
      const message = encode(this.fill, now());
      if (message.length > 0) this.write(message);
    }
  };

  /** Moves waiting calls into one message. */
  private readonly fill = (writer: Writer, time: number): void => {
    for (const queue of this.waiting) {
      let taken = 0;
      for (const attempt of queue) {
        if (this.sent.size >= this.window || writer.at >= MESSAGE_BYTES) break;
        taken++;
        if (attempt.until - attempt.call.marginMs <= time || attempt.call.signal?.aborted) {
          attempt.reject(failure("DEADLINE_EXCEEDED", `the call ended before it could be sent to ${this.address}`));
          continue;
        }
        attempt.sentAt = time;
        attempt.until = Math.min(attempt.until, time + attempt.attemptMs);
        this.sent.set(++this.lastId, attempt);
        // Two encoded messages in a row are one message with the fields of both.
        const start = writer.begin(CALLS_TAG);
        writer.raw(attempt.call.body);
        encodeCall(writer, { id: this.lastId, deadlineMs: Math.min(Math.ceil(attempt.until - time), DEADLINE_MS_MAX) });
        writer.end(start);
      }
      queue.splice(0, taken);
      this.waitingCount -= taken;
    }
  };

  private readonly sweep = (): void => {
    const time = now();
    let hasCallers = false;
    for (const [id, { call, until, sentAt, reject }] of this.sent) {
      hasCallers ||= call.isBackground !== true;
      if (until > time) continue;
      this.sent.delete(id);
      this.onTimeout(sentAt);
      reject(unanswered("DEADLINE_EXCEEDED", `${this.address} did not answer in time`, call.writes));
    }
    if (this.waitingCount > 0) {
      this.dropWaiting(
        ({ until, call }) => until - call.marginMs <= time,
        "OVERLOADED",
        `the call waited behind other calls to ${this.address} until its deadline`,
      );
      this.flushSoon();
    } else if (this.sent.size === 0) {
      clearInterval(this.sweeper);
      this.sweeper = undefined;
    } else if (!hasCallers) {
      this.sweeper?.unref();
    }
  };
}
