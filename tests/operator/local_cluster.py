"""Starts, restarts and stops the nodes of one cluster on a loopback address of its own."""

import random
import signal
import socket
import subprocess
from pathlib import Path

from shell import Fault, Shell

NETWORK = "127.43"
# Holding this port reserves the address, also while a node is down.
RESERVED_PORT = 7400
HTTP_PORT = 7500
ADDRESS_ATTEMPTS_MAX = 100


def reserve_address() -> socket.socket:
    """A socket on an address that no other day uses."""
    for _ in range(ADDRESS_ATTEMPTS_MAX):
        reservation = socket.socket()
        try:
            reservation.bind((f"{NETWORK}.{random.randrange(1, 255)}.{random.randrange(1, 255)}", RESERVED_PORT))
            return reservation
        except OSError:
            reservation.close()
    raise OSError(f"no address in {NETWORK}.0.0/16 has a free port {RESERVED_PORT}")


class Cluster:
    """The nodes that the shell's commands reach."""

    def __init__(self, shell: Shell, size: int) -> None:
        self.shell, self.size = shell, size
        self.reservation = reserve_address()
        self.host: str = self.reservation.getsockname()[0]
        self.nodes: dict[int, subprocess.Popen[bytes]] = {}
        # Other processes that live as long as the cluster, by name.
        self.companions: dict[str, subprocess.Popen[bytes]] = {}
        self.generation = 0
        self.addresses = {node: f"{self.host}:{RESERVED_PORT + node}" for node in range(1, size + 1)}
        shell.environment["TRIVET_ENDPOINTS"] = ",".join(self.addresses.values())

    def found(self) -> None:
        """Replaces the cluster, if there is one, by an empty one."""
        self.kill_all()
        self.generation += 1
        self.shell.transcript.append(f"# start a new cluster of {self.size} node{'s' * (self.size > 1)}")
        for node in self.addresses:
            self._start(node)
        self._wait_until_healthy()

    def restart(self, node: int, signal_name: str) -> None:
        """Ends a node with a signal, and starts it again."""
        self.shell.transcript.append(f"# end node {node} with SIG{signal_name}, and start it again")
        self.nodes[node].send_signal(signal.Signals[f"SIG{signal_name}"])
        try:
            exit_code = self.nodes[node].wait(self.shell.seconds_max)
        except subprocess.TimeoutExpired:
            raise Fault("a node does not stop", f"node {node}") from None
        if signal_name == "TERM" and exit_code != 0:
            raise Fault("a node fails while it stops", f"node {node}, exit code {exit_code}")
        self._start(node)
        self._wait_until_healthy()

    def accompany(self, name: str, words: list[str]) -> None:
        """Starts a command that must run until the cluster ends."""
        self.shell.transcript.append(f"trivet {' '.join(words)} &")
        with (self.shell.directory / f"{name}.log").open("ab") as log:
            self.companions[name] = self.shell.start(words, log, log)

    def check(self) -> None:
        """Fails if a process has ended or panicked."""
        for node, process in self.nodes.items():
            log = self._log(node).read_text("utf-8", "replace")
            if "panicked at" in log:
                raise Fault("a node panics", log[log.index("panicked at") :][:300])
            if process.poll() is not None:
                raise Fault("a node ends by itself", f"node {node}, exit code {process.returncode}: {log[-300:]}")
        for name, process in self.companions.items():
            if process.poll() is not None:
                log = (self.shell.directory / f"{name}.log").read_text("utf-8", "replace")
                raise Fault(f"a {name} ends by itself", f"exit code {process.returncode}: {log[-300:]}")

    def logged_bytes(self) -> int:
        """The size of the logs. It grows when the cluster creates a table."""
        return sum(self._log(node).stat().st_size for node in self.nodes)

    def kill_all(self) -> None:
        """Ends all processes at once."""
        for process in [*self.companions.values(), *self.nodes.values()]:
            process.kill()
            process.wait()
        self.nodes.clear()
        self.companions.clear()

    def close(self) -> None:
        """Ends all nodes, and frees the address."""
        self.kill_all()
        self.reservation.close()

    def _log(self, node: int) -> Path:
        return self.shell.directory / f"cluster{self.generation}-node{node}.log"

    def _start(self, node: int) -> None:
        words = ["serve", "--id", str(node), "--data", self._log(node).stem, "--listen", self.addresses[node]]
        words += ["--http", f"{self.host}:{HTTP_PORT + node}"]
        words += ["--found", ",".join(f"{member}={address}" for member, address in self.addresses.items())]
        with self._log(node).open("ab") as log:
            self.nodes[node] = self.shell.start(words, log, log)

    def _wait_until_healthy(self) -> None:
        with self.shell.quietly():
            answer = self.shell.run(
                "cluster", "status", "--wait", f"{self.shell.seconds_max * 3 // 4}s", "--deadline", "5s"
            )
        self.check()
        if answer.exit_code != 0:
            raise Fault("the cluster does not become healthy", f"{answer.message()} {answer.output[:300]}")
