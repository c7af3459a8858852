"""I/O for synchronous programs: threads, and unary calls."""
