"""The only code that differs between the clients. `aio` and `sync` have the same names in `link` and `runtime`."""
