"""Lets gRPC cooperate with gevent, which turns threads into greenlets. A wait inside gRPC would stop all of them."""

import gc
import importlib
import os
import sys
from collections.abc import Callable
from typing import Any

# The default size of gevent's pool of threads, which also resolves host names, and one thread for gRPC's callbacks.
OTHER_THREADS = 11

_HUBS: dict[int, Any] = {}


def is_patched() -> bool:
    """Whether threads are greenlets. gunicorn with `--preload` patches them after it has imported the application."""
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and bool(monkey.is_module_patched("threading"))


def is_cooperative() -> bool:
    """Whether the caller is a greenlet of the main thread. A thread of a pool runs no greenlets between its tasks."""
    return is_patched() and bool(sys.modules["gevent"].get_hub().main_hub)


def is_native_thread() -> bool:
    """Whether the caller runs under gevent, but in another thread than its greenlets."""
    return is_patched() and not is_cooperative()


def spawn_in_main_thread(work: Callable[[], object]) -> None:
    """Starts a greenlet for a native thread. One in that thread would stop at the end of the thread's task."""
    gevent = sys.modules["gevent"]
    if hub := _main_hub():
        hub.loop.run_callback_threadsafe(gevent.spawn, work)
    else:
        gevent.monkey.get_original("_thread", "start_new_thread")(work, ())


def _main_hub() -> Any:
    """The event loop of the main thread, if it has one. gevent offers no way to ask for it from another thread."""
    if os.getpid() not in _HUBS:
        hub_type = type(sys.modules["gevent"].get_hub())
        _HUBS.update((os.getpid(), hub) for hub in gc.get_objects() if type(hub) is hub_type and hub.main_hub)
    return _HUBS.get(os.getpid())


def timeouts() -> tuple[type[BaseException], ...]:
    """`gevent.Timeout`, which is no `Exception`, if the program has imported it."""
    module = sys.modules.get("gevent.timeout")
    return (module.Timeout,) if module else ()


def prepare(channels: int) -> None:
    """Makes gRPC wait in gevent's pool of threads. Each channel with a call in progress occupies one thread."""
    importlib.import_module("grpc.experimental.gevent").init_gevent()
    hub = _HUBS[os.getpid()] = importlib.import_module("gevent").get_hub()
    pool = hub.threadpool
    pool.maxsize = max(pool.maxsize, OTHER_THREADS + channels)
