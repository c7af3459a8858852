"""Three nodes with TLS, each behind a proxy, on a loopback address of their own."""

import asyncio
import json
import os
import random
import signal
import socket
import subprocess
from pathlib import Path
from typing import Any

from expectation import Mismatch
from proxy import Proxy

NETWORK = "127.45"
NODES = (1, 2, 3)
# Holding this port reserves the address, also while a node is down.
RESERVED_PORT = 7400
NODE_PORTS, HTTP_PORTS = 7410, 7500
ADDRESS_ATTEMPTS_MAX = 100
WAIT_SECONDS = 60


def reserve_address() -> socket.socket:
    """A socket on an address that no other run uses."""
    for _ in range(ADDRESS_ATTEMPTS_MAX):
        reservation = socket.socket()
        try:
            reservation.bind((f"{NETWORK}.{random.randrange(1, 255)}.{random.randrange(1, 255)}", RESERVED_PORT))
            return reservation
        except OSError:
            reservation.close()
    raise OSError(f"no address in {NETWORK}.0.0/16 has a free port {RESERVED_PORT}")


class Cluster:
    """The nodes, the faults that they can have, and the command line with all rights."""

    def __init__(self, binary: Path, directory: Path) -> None:
        self.binary, self.directory = binary, directory
        self.ca = directory / "tls/ca.crt"
        self._reservation = reserve_address()
        self.host: str = self._reservation.getsockname()[0]
        self.proxies = {node: Proxy(self.host, RESERVED_PORT + node, NODE_PORTS + node) for node in NODES}
        self.addresses = {node: f"{self.host}:{proxy.port}" for node, proxy in self.proxies.items()}
        self.endpoints = ",".join(self.addresses.values())
        self._processes: dict[int, subprocess.Popen[bytes]] = {}
        self._frozen: set[int] = set()
        self._environment = {"PATH": os.environ["PATH"], "HOME": str(directory)}

    async def start(self) -> None:
        """Creates the certificates and the cluster."""
        await self._run("cert", "ca", "--out", "ca")
        await self._run("cert", "node", "--ca", "ca", "--host", self.host, "--out", "tls")
        await self.heal()

    async def command(self, *words: str) -> str:
        """Runs `trivet WORDS`, and returns its output."""
        return await self._run("--endpoints", self.endpoints, "--cert", "tls", "--deadline", f"{WAIT_SECONDS}s", *words)

    async def shards(self, table: str) -> list[Any]:
        """The shards of a table, as the command line describes them."""
        return [json.loads(line) for line in (await self.command("-o", "jsonl", "shard", "list", table)).splitlines()]

    async def split(self, table: str, key: str) -> None:
        """Splits the last shard of a range table."""
        await self.command("shard", "split", str((await self.shards(table))[-1]["id"]), "--at", key)

    async def leader(self, table: str) -> int:
        """The node that leads the first shard of a table."""
        async with asyncio.timeout(WAIT_SECONDS):
            while (leader := (await self.shards(table))[0].get("leader")) is None:
                await asyncio.sleep(0.1)
        return int(leader)

    def kill(self, node: int) -> None:
        """Ends a node with SIGKILL."""
        process = self._processes.pop(node)
        process.kill()
        process.wait()
        self.proxies[node].close()

    def kill_all(self) -> None:
        """Ends the nodes that run."""
        for node in list(self._processes):
            self.kill(node)

    def freeze(self, node: int) -> None:
        """Stops a node with SIGSTOP. Its connections stay open, and new ones are accepted."""
        self._processes[node].send_signal(signal.SIGSTOP)
        self._frozen.add(node)

    def spare(self) -> None:
        """Exempts the open connections, such as those between the nodes, from `mute` and `cut`."""
        for proxy in self.proxies.values():
            proxy.spare()

    def mute(self) -> None:
        """Loses all answers on the connections of the scenario."""
        for proxy in self.proxies.values():
            proxy.mute()

    def cut(self) -> None:
        """Cuts the connections of the scenario."""
        for proxy in self.proxies.values():
            proxy.cut()

    async def heal(self) -> None:
        """Resumes frozen nodes, starts missing ones, and waits until the cluster is healthy."""
        missing = [node for node in NODES if node not in self._processes]
        if not missing and not self._frozen:
            return
        while self._frozen:
            self._processes[self._frozen.pop()].send_signal(signal.SIGCONT)
        for node in missing:
            await self.proxies[node].open()
            self._start(node)
        await self.command("cluster", "status", "--wait", f"{WAIT_SECONDS}s")

    def check(self) -> None:
        """Fails if a node has panicked or ended by itself."""
        for node, process in self._processes.items():
            log = (self.directory / f"node{node}.log").read_text("utf-8", "replace")
            if "panicked at" in log or process.poll() is not None:
                raise Mismatch(f"node {node} has failed: {log[-2_000:]}")

    def close(self) -> None:
        """Ends all nodes, and frees the address."""
        self.kill_all()
        self._reservation.close()

    def _start(self, node: int) -> None:
        words = ["serve", "--id", str(node), "--data", f"node{node}", "--tls", "tls"]
        words += ["--listen", f"{self.host}:{NODE_PORTS + node}", "--advertise", self.addresses[node]]
        words += ["--http", f"{self.host}:{HTTP_PORTS + node}"]
        words += ["--found", ",".join(f"{member}={address}" for member, address in self.addresses.items())]
        with (self.directory / f"node{node}.log").open("ab") as log:
            self._processes[node] = subprocess.Popen(
                [self.binary, *words], cwd=self.directory, env=self._environment, stdout=log, stderr=log
            )

    async def _run(self, *words: str) -> str:
        pipe = asyncio.subprocess.PIPE
        process = await asyncio.create_subprocess_exec(
            self.binary, *words, cwd=self.directory, env=self._environment, stdout=pipe, stderr=pipe
        )
        try:
            output, errors = await process.communicate()
        finally:
            if process.returncode is None:
                process.kill()
        if process.returncode != 0:
            raise Mismatch(f"`trivet {' '.join(words)}` has failed: {(errors + output).decode()[:2_000]}")
        return output.decode()
