"""The logic of the client that needs no I/O. Synchronous and asyncio clients share it."""
