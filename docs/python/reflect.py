#!/usr/bin/env python3
"""Talks to any node of a Trivet cluster without generated code: the node itself describes its messages.

    pip install -r requirements.txt
    reflect.py 127.0.0.1:7401 put orders greeting hello
    reflect.py 127.0.0.1:7402 get orders greeting

Any node takes any key: one that does not hold it forwards the call. So a target may name several nodes, and a call goes to one
that can be reached:

    reflect.py ipv4:127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403 get orders greeting

For a secured cluster, set TRIVET_CA to the file ca.crt, and TRIVET_TOKEN to a token.
"""

import os
import pathlib
import secrets
import sys
import time

import grpc
from google.protobuf import descriptor_pool, message_factory
from google.rpc import error_details_pb2, status_pb2
from grpc_reflection.v1alpha.proto_reflection_descriptor_database import ProtoReflectionDescriptorDatabase

TIMEOUT_SECONDS = 5
ATTEMPTS = 3
UNDETERMINED = "RESULT_UNDETERMINED"


def connect(target: str, options: list) -> grpc.Channel:
    if "TRIVET_CA" not in os.environ:
        return grpc.insecure_channel(target, options)
    credentials = grpc.ssl_channel_credentials(pathlib.Path(os.environ["TRIVET_CA"]).read_bytes())
    if token := os.environ.get("TRIVET_TOKEN"):
        credentials = grpc.composite_channel_credentials(credentials, grpc.access_token_call_credentials(token))
    # Every node's certificate has this name, whatever its address is.
    return grpc.secure_channel(target, credentials, [*options, ("grpc.ssl_target_name_override", "node.trivet")])


class Kv:
    """The service trivet.v1.Kv, as the node reflects it."""

    def __init__(self, target: str, policy: str = "round_robin"):
        self.channel = connect(target, [("grpc.lb_policy_name", policy)])
        pool = descriptor_pool.DescriptorPool(ProtoReflectionDescriptorDatabase(self.channel))
        self.methods = pool.FindServiceByName("trivet.v1.Kv").methods_by_name

    def call(self, name: str, **fields):
        method = self.methods[name]
        request = message_factory.GetMessageClass(method.input_type)(**fields)
        answer_class = message_factory.GetMessageClass(method.output_type)
        invoke = self.channel.unary_unary(
            f"/trivet.v1.Kv/{name}",
            request_serializer=lambda message: message.SerializeToString(),
            response_deserializer=answer_class.FromString,
        )
        return invoke(request, timeout=TIMEOUT_SECONDS)


def put(kv: Kv, table: str, key: str, value: str) -> None:
    # The id names this write for ever: sending the same request again has no second effect.
    request_id = {"client": secrets.randbits(64), "sequence": 1, "issued_ms": int(time.time() * 1000)}
    undetermined = False
    for attempt in range(1, ATTEMPTS + 1):
        try:
            answer = kv.call("Put", table=table, key=key.encode(), value=value.encode(), request=request_id)
        except grpc.RpcError as error:
            why = reason(error, write=True)
            # Once an attempt may have taken effect, only an answer tells: the refusal of a repeat does not.
            undetermined = undetermined or why == UNDETERMINED
            if not undetermined or attempt == ATTEMPTS:
                raise Failed(UNDETERMINED if undetermined else why, error) from error
        else:
            print(answer.version)
            return


def get(kv: Kv, table: str, key: str) -> int:
    answer = kv.call("Get", table=table, key=key.encode())
    if not answer.HasField("found"):
        return 3
    sys.stdout.write(answer.found.value.decode() + "\n")
    return 0


class Failed(Exception):
    """A call that failed for this reason."""

    def __init__(self, why: str, error: grpc.RpcError):
        super().__init__(f"{why}: {error.details()}")


def reason(error: grpc.RpcError, write: bool) -> str:
    """Trivet's reason for a failure (docs/reference/errors.md).

    A status without one comes from the gRPC library or a proxy, for example when the connection breaks or the deadline passes.
    A write may then have taken effect, whatever the code is.
    """
    for name, value in error.trailing_metadata() or ():
        if name == "grpc-status-details-bin":
            for detail in status_pb2.Status.FromString(value).details:
                info = error_details_pb2.ErrorInfo()
                if detail.Unpack(info) and info.domain == "trivet":
                    return info.reason
    return UNDETERMINED if write else error.code().name


def main() -> int:
    if len(sys.argv) not in (5, 6) or sys.argv[2] not in ("put", "get"):
        print(__doc__, file=sys.stderr)
        return 2
    target, verb, table, key, *rest = sys.argv[1:]
    try:
        kv = Kv(target)
        if verb == "put":
            put(kv, table, key, rest[0])
            return 0
        return get(kv, table, key)
    except Failed as failed:
        print(failed, file=sys.stderr)
    except grpc.RpcError as error:
        print(f"{reason(error, write=False)}: {error.details()}", file=sys.stderr)
    return 1


if __name__ == "__main__":
    sys.exit(main())
