"""I/O for asyncio: tasks, and a pipelined stream to each node."""
