"""The options of a client, and those of the calls of one handle."""

import math
import os
import re
import zlib
from collections.abc import Iterable
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property
from pathlib import Path
from typing import Literal
from urllib.parse import quote

import grpc

from trivet._core import clock, inputs
from trivet._core.version import VERSION
from trivet._proto import kv

Class = Literal["bulk", "normal", "critical"]
File = str | os.PathLike[str]

CLASSES: tuple[Class, ...] = ("bulk", "normal", "critical")
RANKS_PER_CLASS = 128
# A user keeps a rank for this many seconds, in all clients.
SAME_RANK = 600
TIMEOUT_MAX = 86_400
_ENDPOINT = re.compile(r"(?:\[[0-9A-Fa-f:.]+\]|[\w.-]+):(\d{1,5})", re.ASCII)
_CHANNEL = (
    # Without pings, a connection to a frozen node or through a dead NAT entry would stay open.
    ("grpc.keepalive_time_ms", 2_000),
    ("grpc.keepalive_timeout_ms", 3_000),
    ("grpc.http2.ping_timeout_ms", 3_000),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1_000),
    # A node may restart with a new address. By default, gRPC keeps the old one for 30 seconds.
    ("grpc.dns_min_time_between_resolutions_ms", 100),
    ("grpc.max_receive_message_length", inputs.MESSAGE_BYTES_MAX),
    # The global pool would share connections with other clients, and with the parent of a forked process.
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_retries", 0),
    ("grpc.enable_http_proxy", 0),
    ("grpc.service_config_disable_resolution", 1),
)


@dataclass(frozen=True)
class Settings:
    """How a client connects."""

    endpoints: tuple[str, ...]
    near_cache_bytes: int
    server_name: str
    ca: bytes | None
    identity: tuple[bytes, bytes] | None = field(repr=False)
    token: str | None = field(repr=False)

    def credentials(self) -> grpc.ChannelCredentials | None:
        """The credentials of a channel. `None` without TLS."""
        return None if self.ca is None else grpc.ssl_channel_credentials(self.ca, *(self.identity or ()))

    def channel_options(self) -> list[tuple[str, int | str]]:
        """The options of a channel."""
        return [*_CHANNEL, *([("grpc.ssl_target_name_override", self.server_name)] if self.ca else [])]

    def metadata(self) -> tuple[tuple[str, str], ...]:
        """The metadata of every call."""
        identity = (("authorization", f"Bearer {self.token}"),) if self.token else ()
        return (("trivet-version", VERSION), *identity)


def settings(
    endpoints: str | Iterable[str] | None,
    ca: File | None,
    cert: File | None,
    token: str | None,
    server_name: str,
    near_cache_bytes: int,
) -> Settings:
    """Checks the arguments of `connect`. The environment's identity belongs to the environment's endpoints."""
    if endpoints is None:
        endpoints = os.environ.get("TRIVET_ENDPOINTS")
        if not endpoints:
            raise ValueError('name the nodes, as in connect("127.0.0.1:7401"), or set TRIVET_ENDPOINTS')
        if ca is None and cert is None:
            ca, cert = os.environ.get("TRIVET_CA") or None, os.environ.get("TRIVET_CERT") or None
        if token is None and (ca or cert):
            token = os.environ.get("TRIVET_TOKEN") or None
    listed = endpoints.split(",") if isinstance(endpoints, str) else inputs.many("endpoints", endpoints)
    names = tuple(dict.fromkeys(map(_endpoint, listed)))
    if not names:
        raise ValueError("endpoints is empty: name at least one node as host:port")
    identity = None
    if cert is not None:
        identity = (_pem(Path(cert, "tls.key"), "PRIVATE KEY"), _pem(Path(cert, "tls.crt"), "CERTIFICATE"))
        ca = cert if ca is None else ca
    authority = None if ca is None else _pem(Path(ca, "ca.crt") if Path(ca).is_dir() else Path(ca), "CERTIFICATE")
    if token is not None:
        token = inputs.text("the token", token).strip()
        if not re.fullmatch(r"[!-~]+", token):
            raise ValueError("the token has characters that no token has: pass it as `trivet token create` printed it")
        if authority is None:
            raise ValueError("a token needs TLS, or others could read it: also pass ca")
    cache = inputs.integer("near_cache_bytes", near_cache_bytes)
    return Settings(names, cache, inputs.text("server_name", server_name), authority, identity, token)


def check_row_json(argument: object) -> None:
    """Refuses a program that expects a new document from each use of `row.json`. It could skip its writes."""
    name = "TRIVET_ROW_JSON" if argument is None else "row_json"
    given = (os.environ.get(name) or "shared") if argument is None else argument
    if given != "shared":
        raise ValueError(
            f"{name} is {given!r}, but each use of row.json returns the same document: where the program needs the "
            f"stored value too, change a copy.deepcopy(row.json); then remove {name}"
        )


def _endpoint(given: object) -> str:
    endpoint = inputs.text("an endpoint", given).strip()
    found = _ENDPOINT.fullmatch(endpoint)
    if not found or not 0 < int(found[1]) < 65_536:
        raise ValueError(f"the endpoint {endpoint!r} is not host:port, such as 127.0.0.1:7401")
    return endpoint


def _pem(path: Path, label: str) -> bytes:
    content = path.read_bytes()
    if f"{label}-----".encode() not in content:
        raise ValueError(f"{path} contains no {label.lower()} in PEM form")
    return content


@dataclass(frozen=True)
class Origin:
    """The timeout, the class, the end user and the trace of a handle's calls."""

    timeout: float
    call_class: Class | None = None
    user: str | None = None
    traceparent: str | None = None

    @cached_property
    def metadata(self) -> tuple[tuple[str, str], ...]:
        """The metadata of a unary call."""
        user = self.user and quote(self.user, safe="")
        pairs = (("trivet-class", self.call_class), ("trivet-user", user), ("traceparent", self.traceparent))
        return tuple((name, value) for name, value in pairs if value)

    def rank(self, default: Class, drawn: int) -> int:
        """The rank of a pipelined call. `drawn` differs between calls, and spreads those without a user evenly."""
        if self.user is None:
            lot = drawn * 79
        else:
            lot = zlib.crc32((clock.now_ms() // 1000 // SAME_RANK).to_bytes(8, "little") + self.user.encode()) >> 16
        return 1 + RANKS_PER_CLASS * CLASSES.index(self.call_class or default) + lot % RANKS_PER_CLASS


@dataclass(frozen=True)
class Level:
    """How fresh a read must be. At most one field is set; without any, the read is linearizable."""

    max_age: float | None = None
    at_least: int | None = None
    as_of: int | None = None

    def replaced(self, max_age: object, at_least: object = None, as_of: int | datetime | None = None) -> "Level":
        """The level that these arguments name, or this one if they name none."""
        if max_age is None and at_least is None and as_of is None:
            return self
        if (max_age is not None) + (at_least is not None) + (as_of is not None) > 1:
            raise ValueError("give only one of max_age, at_least and as_of")
        if max_age is not None:
            return Level(max_age=inputs.age("max_age", max_age))
        if at_least is not None:
            return Level(at_least=inputs.integer("at_least", at_least))
        return Level(as_of=inputs.version("as_of", as_of))

    @cached_property
    def message(self) -> kv.ReadLevel | None:
        """The level on the wire."""
        if self.max_age == math.inf:
            return kv.ReadLevel(any=True)
        if self.max_age is not None:
            return kv.ReadLevel(max_age_ms=int(self.max_age * 1000))
        if self.at_least is None and self.as_of is None:
            return None
        return kv.ReadLevel(at_least=self.at_least, as_of=self.as_of)


LINEARIZABLE = Level()
