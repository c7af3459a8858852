"""Explains why an endpoint accepts connections but answers no call."""

import http.client
import json
import re
import socket
import ssl
from typing import Any

from trivet._core.failures import NoAnswer
from trivet._core.options import Settings

TIMEOUT = 2.0
# Maximum length of a page of the HTTP port that is read.
PAGE_BYTES_MAX = 4 << 20


def may_be_http_port(silence: NoAnswer) -> bool:
    """Whether gRPC has reached a server, and complains about its protocol or an HTTP status."""
    return (
        not silence.timed_out
        and re.search("http|alpn|no_application_protocol", str(silence), re.IGNORECASE) is not None
    )


def explain_http_port(endpoint: str, settings: Settings) -> str | None:
    """If the endpoint is the HTTP port of a node, returns a sentence that names its gRPC port. This blocks."""
    if "enforced" not in _fetch(endpoint, settings, "/api/v1/session"):
        return None
    # A secured node shows this page only to callers that may monitor it.
    cluster = _fetch(endpoint, settings, "/api/v1/cluster")
    try:
        address = next(node["address"] for node in cluster["nodes"] if node["id"] == cluster["node"])
    except (KeyError, TypeError, StopIteration):
        address = "7401 by default"
    return f"{endpoint} is the HTTP port of a node: connect to its gRPC port, {address}"


def _fetch(endpoint: str, settings: Settings, path: str) -> dict[str, Any]:
    """The JSON object at a path. It is empty after any failure."""
    connection = http.client.HTTPConnection(endpoint)
    try:
        connection.sock = socket.create_connection((connection.host, connection.port), TIMEOUT)
        if settings.ca is not None:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.load_verify_locations(cadata=settings.ca.decode())
            connection.sock = context.wrap_socket(connection.sock, server_hostname=settings.server_name)
        connection.request("GET", path, headers=dict(settings.metadata()))
        page = json.loads(connection.getresponse().read(PAGE_BYTES_MAX))
    except (OSError, ValueError, http.client.HTTPException):
        return {}
    finally:
        connection.close()
    return page if isinstance(page, dict) else {}
