"""Runs the shop of the tutorial while its leading node is killed, and counts orders, stock and mails."""

import asyncio
import json
import os
import re
import socket
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

from driver import HERE, together
from expectation import Mismatch
from secured_cluster import WAIT_SECONDS, Cluster

PROGRAM = HERE.parent.parent / "docs/python/shop.py"
USERS, PIECES, AT_ONCE = 60, 40, 2
# The node dies when this user has filled the cart.
KILLED_AT_USER = 10


def free_port() -> int:
    """A port of 127.0.0.1 on which nothing listens."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        return int(server.getsockname()[1])


def expect(what: str, found: object, wanted: object) -> None:
    """Fails if the two differ."""
    if found != wanted:
        raise Mismatch(f"{what}: expected {wanted}, found {found}")


class Run:
    """One run of the shop."""

    def __init__(self, cluster: Cluster, python: str, token: str) -> None:
        self.cluster, self.python, self.token = cluster, python, token
        self.port = free_port()
        self.leader = 0
        self.places = asyncio.Semaphore(AT_ONCE)

    async def run(self) -> None:
        """Fills the shop, lets all users buy, and checks the result."""
        await self.cluster.command("order", "setup", "--checkout")
        await together(self.cluster.command("table", "create", name, "--hash") for name in ("catalog", "shop_carts"))
        await self.cluster.command("put", "catalog", "lamp", '{"name": "Desk lamp", "price": "24.90"}')
        await self.cluster.command("incr", "product_stock", "lamp", str(PIECES))
        self.leader = await self.cluster.leader("product_stock")
        async with self._started(str(self.port)), self._started("mails") as worker:
            bought = await together(self._buy(user) for user in range(USERS))
            orders = {(f"u{user}", order) for user, order in enumerate(bought) if order}
            expect("orders", len(orders), PIECES)
            expect("stock", (await self.cluster.command("get", "product_stock", "lamp")).strip(), "0")
            mails: set[tuple[str, ...]] = set()
            try:
                async with asyncio.timeout(WAIT_SECONDS):
                    while len(mails) < len(orders):
                        line = (await worker.readline()).decode()
                        if not (mail := re.fullmatch(r"to (\w+): thank you for order (\S+)\n", line)):
                            raise Mismatch(f"the mail worker has printed {line!r}")
                        mails.add(mail.groups())
            except TimeoutError:
                pass
            expect("mails", mails, orders)

    async def _buy(self, user: int) -> str | None:
        async with self.places:
            expect("price", (await self._request("GET /products/lamp"))["price"], "24.90")
            cart = await self._request(f"PUT /users/u{user}/cart/lamp/1")
            checkouts = asyncio.gather(*(self._request(f"POST /users/u{user}/checkout/{cart['version']}") for _ in "12"))
            if user == KILLED_AT_USER:
                self.cluster.kill(self.leader)
            first, second = await checkouts
            expect(f"the repeated checkout of user {user}", second, first)
            order: str | None = first.get("order")
            if order is None:
                expect(f"the refusal of user {user}", first, {"error": "only 0 of lamp left"})
            listed = [entry["order"] for entry in await self._request(f"GET /users/u{user}/orders")]
            expect(f"the orders of user {user}", listed, [order] if order else [])
            return order

    async def _request(self, line: str) -> Any:
        """Sends a request until the shop listens and gives another status than 503, as a browser would."""
        answer, loop = b"no connection", asyncio.get_running_loop()
        deadline = loop.time() + WAIT_SECONDS
        while loop.time() < deadline:
            try:
                reader, writer = await asyncio.open_connection("127.0.0.1", self.port)
            except ConnectionRefusedError:
                await asyncio.sleep(0.1)
                continue
            writer.write(f"{line} HTTP/1.0\r\n\r\n".encode())
            answer = await reader.read()
            writer.close()
            if answer.startswith((b"HTTP/1.0 200", b"HTTP/1.0 409")):
                return json.loads(answer.partition(b"\r\n\r\n")[2])
            if not answer.startswith(b"HTTP/1.0 503"):
                break
        raise Mismatch(f"{line}: {answer!r}\n{(self.cluster.directory / 'shop.log').read_text()[-2_000:]}")

    @asynccontextmanager
    async def _started(self, argument: str) -> AsyncIterator[asyncio.StreamReader]:
        access = {"TRIVET_ENDPOINTS": self.cluster.endpoints, "TRIVET_CA": str(self.cluster.ca), "TRIVET_TOKEN": self.token}
        with (self.cluster.directory / "shop.log").open("ab") as log:
            process = await asyncio.create_subprocess_exec(
                self.python, "-B", PROGRAM, argument, env=os.environ | access, stdout=asyncio.subprocess.PIPE, stderr=log
            )
        assert process.stdout
        try:
            yield process.stdout
        finally:
            if process.returncode is None:
                process.kill()
            await process.wait()
