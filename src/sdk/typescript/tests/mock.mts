// A node whose answers the test chooses. Its messages are encoded by protobufjs, independently of the library.

import type { TestContext } from "node:test";
import { promisify } from "node:util";

import * as grpc from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";

const SERVICES = loadSync(["trivet/v1/admin.proto", "trivet/queue/v1/queue.proto", "trivet/orders/v1/orders.proto"], {
  includeDirs: [process.env.TRIVET_PROTO ?? ""],
  longs: String,
});

/** The fields of a pipelined call that the tests look at. */
export interface Call {
  id: string;
  rank: number;
  user?: string;
  seen?: string;
  traceparent?: string;
  deadlineMs?: number;
  service?: { method: string; request: Buffer };
  get?: { key: Buffer; level?: { maxAgeMs?: string; any?: boolean; orOlderMs?: string } };
  write?: { request: object; operations: object[] };
}

export class Mock {
  address = "";
  readonly calls: Call[] = [];
  readonly streams: grpc.ServerDuplexStream<{ calls: Call[] }, object>[] = [];
  readonly server = new grpc.Server();

  /** `answer` returns the fields of the answer to a pipelined call. */
  static async start(
    t: TestContext,
    answer: (call: Call) => object | Promise<object>,
    credentials = grpc.ServerCredentials.createInsecure(),
  ): Promise<Mock> {
    const mock = new Mock();
    mock.serve("trivet.v1.Kv", "Pipeline", (stream: Mock["streams"][number]) => {
      mock.streams.push(stream);
      stream.sendMetadata(new grpc.Metadata());
      stream.on("data", ({ calls }: { calls: Call[] }) => {
        mock.calls.push(...calls);
        for (const call of calls)
          void Promise.resolve(answer(call)).then((fields) => stream.write({ answers: [{ id: call.id, ...fields }] }));
      });
    });
    mock.address = `127.0.0.1:${await promisify(mock.server.bindAsync.bind(mock.server))("127.0.0.1:0", credentials)}`;
    t.after(() => mock.server.forceShutdown());
    return mock;
  }

  serve(service: string, method: string, handler: grpc.UntypedHandleCall): void {
    const definition = (SERVICES[service] as grpc.ServiceDefinition)[method];
    if (definition === undefined) throw new Error(`there is no method ${method}`);
    this.server.addService({ [method]: definition }, { [method]: handler });
  }
}

/** The fields of the answer to a call of orders on the stream. */
export function orderAnswer({ service }: Call, response: object): object {
  const methods = Object.values(SERVICES["trivet.orders.v1.Orders"] as grpc.ServiceDefinition);
  return { service: methods.find(({ path }) => path === service?.method)?.responseSerialize(response) };
}

export function refusal(reason: string, code = grpc.status.UNAVAILABLE, retryAfterMs?: number): object {
  return { failure: { reason, code, message: `the mock says ${reason}`, retryAfterMs } };
}

export function value(text: string, header: object = { ageUs: 0 }): object {
  return { get: { header, found: { version: "7", value: Buffer.from(text) } } };
}

/** The status of a unary call with the trailer `trivet-reason`. */
export function status(reason: string, code: grpc.status): Partial<grpc.StatusObject> {
  const metadata = new grpc.Metadata();
  metadata.set("trivet-reason", reason);
  return { code, details: `the mock says ${reason}`, metadata };
}
