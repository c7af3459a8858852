"""A node that plays a cut-off one: its health check fails, its streams are quiet, and it refuses calls."""

import threading
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import grpc

from trivet._core.routing import WAITED_MIN
from trivet._proto import admin, kv

NOT_SERVING = b"\x08\x02"
THREADS = 32
HEARTBEAT = 0.05


class MockNode(grpc.GenericRpcHandler):
    """Refuses calls with `reason`, or leaves them unanswered if that is `None`. It serves reads at the level `any`."""

    def __init__(self) -> None:
        self.reason: str | None = "NO_QUORUM"
        self.is_starting = False
        """Whether it also refuses `Topology`."""
        self.calls: list[str] = []
        """The name of each call, or its key if it is a read."""
        self.responses: dict[str, bytes] = {}
        """The encoded responses of the unary methods that it serves, also on the stream, by name."""
        self.level = 0
        """The feature level in its topology."""
        self.service_calls: list[kv.Call] = []
        """The calls of services that have arrived on a stream."""
        self.release = threading.Event()
        """Lets the node answer the reads of the key `held`."""
        # By default, the server would end a connection because of the client's pings.
        self.server = grpc.server(ThreadPoolExecutor(THREADS), [self], options=[("grpc.http2.max_ping_strikes", 0)])
        self.endpoint = f"127.0.0.1:{self.server.add_insecure_port('127.0.0.1:0')}"
        self.server.start()

    def close(self) -> None:
        self.release.set()
        self.server.stop(0).wait()

    def service(self, details):
        name = details.method.rsplit("/", 1)[1]
        if name == "Pipeline":
            return grpc.stream_stream_rpc_method_handler(self._pipeline)
        if name == "Receive":
            return grpc.stream_stream_rpc_method_handler(self._receive)
        return grpc.unary_unary_rpc_method_handler(partial(self._unary, name))

    def _get(self, request):
        self.calls.append(request.key.decode())
        if request.key == b"held":
            self.release.wait()
        elif request.level.or_older_ms:
            # A real node first waits for the leader.
            self.release.wait(2 * WAITED_MIN)
            return kv.GetResponse(header=kv.Header(degraded=True), found=kv.Versioned(version=1, value=b"old"))
        elif not request.level.any:
            return None
        return kv.GetResponse(header=kv.Header(), found=kv.Versioned(version=1, value=b"old"))

    def _unary(self, name, request, context):
        if name != "Get":
            self.calls.append(name)
        elif answer := self._get(kv.GetRequest.FromString(request)):
            return answer.SerializeToString()

        if name in self.responses:
            return self.responses[name]
        if name == "Check":
            return NOT_SERVING
        if name == "List":
            return b""
        if name == "Topology" and not self.is_starting:
            return admin.TopologyResponse(level=self.level).SerializeToString()
        ended = threading.Event()
        if name == "ChangesPage":
            ended.wait(HEARTBEAT)
            cursor = kv.ChangesRequest.FromString(request).cursor
            return kv.ChangesResponse(header=kv.Header(), cursor=cursor).SerializeToString()

        if self.reason is None and context.add_callback(ended.set):
            ended.wait()
        context.set_trailing_metadata([("trivet-reason", self.reason or "INTERNAL")])
        return context.abort(grpc.StatusCode.UNAVAILABLE, "the mock is cut off")

    def _pipeline(self, requests, _):
        self.calls.append("Pipeline")
        for request in requests:
            for call in kv.PipelineRequest.FromString(request).calls:
                if call.HasField("service"):
                    self.service_calls.append(call)
                elif not call.HasField("get"):
                    self.calls.append("Batch")

                if call.HasField("get") and (found := self._get(call.get)):
                    answer = kv.Answer(id=call.id, get=found)
                elif (name := call.service.method.rpartition("/")[2]) in self.responses:
                    answer = kv.Answer(id=call.id, service=self.responses[name])
                elif self.reason:
                    answer = kv.Answer(
                        id=call.id, failure=kv.Failure(code=14, reason=self.reason, message="the mock is cut off")
                    )
                else:
                    continue
                yield kv.PipelineResponse(answers=[answer]).SerializeToString()

    def _receive(self, requests, _):
        self.calls.append("Receive")
        for _request in requests:
            yield b""
