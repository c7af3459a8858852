"""A TCP proxy in front of the node, which plays a faulty network."""

import contextlib
import socket
import threading


class Proxy:
    """Passes connections on. `mode` is `pass`, `refuse`, `freeze` (drop everything) or `mute` (drop the answers)."""

    def __init__(self, target: str) -> None:
        self.target, self._sockets = target, []
        """The node for new connections. A load balancer changes it, and leaves open connections alone."""
        self.connections = 0
        self.refuses_new = False
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.endpoint = f"127.0.0.1:{self._listener.getsockname()[1]}"
        self.mode = "pass"
        self.requests = bytearray()
        """All bytes that clients have sent."""
        threading.Thread(target=self._accept, daemon=True).start()

    def cut(self, mode: str) -> None:
        """Ends all connections, and continues in this mode."""
        self.mode = "refuse"
        sockets, self._sockets = self._sockets, []
        for end in sockets:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
        self.mode = mode

    def close(self) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        self.cut("refuse")

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                self.connections += 1
                if self.mode == "refuse" or self.refuses_new:
                    client.close()
                    continue
                host, port = self.target.rsplit(":", 1)
                node = socket.create_connection((host, int(port)))
                self._sockets += [client, node]
                threading.Thread(target=self._copy, args=(client, node, True), daemon=True).start()
                threading.Thread(target=self._copy, args=(node, client, False), daemon=True).start()

    def _copy(self, source: socket.socket, target: socket.socket, from_client: bool) -> None:
        with contextlib.suppress(OSError), source:
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65_536):
                if from_client:
                    self.requests += data
                if self.mode == "pass" or (self.mode == "mute" and from_client):
                    target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
