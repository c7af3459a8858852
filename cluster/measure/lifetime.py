"""Ends the servers of a run and removes their files, however the run ends.

A run has three processes. The *front* is the one that the user has started, and only waits. Its child, the
*supervisor*, has a session of its own, so it survives a SIGKILL of the front or of its process group. The supervisor's
child, the *worker*, measures. Servers that detach themselves become children of the supervisor, which therefore never
has to search for a process by its name.
"""

import contextlib
import ctypes
import os
import pathlib
import shutil
import signal
import tempfile
import threading
from typing import NoReturn

STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
GRACE_SECONDS = 30  # for the worker to save its results, and to remove cgroups and network namespaces
PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36

# Set in the worker. An error during the clean-up can replace the KeyboardInterrupt.
stopping = threading.Event()


def supervise() -> None:
    """Returns in the worker, where a stop raises KeyboardInterrupt once. Call it before any thread starts."""
    # Each process accepts the signals only when it has its handlers.
    signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
    front = os.getpid()
    if supervisor := os.fork():
        run_front(supervisor)

    os.setsid()
    set_process_option(PR_SET_CHILD_SUBREAPER, 1)
    set_process_option(PR_SET_PDEATHSIG, signal.SIGTERM)
    if os.getppid() != front:
        os._exit(1)

    directory = tempfile.mkdtemp(prefix="trivet-run-")
    os.chmod(directory, 0o711)  # PostgreSQL may run as another user
    if worker := os.fork():
        run_supervisor(worker, directory)

    os.environ["TMPDIR"] = tempfile.tempdir = directory
    for number in STOP_SIGNALS:
        signal.signal(number, interrupt)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)


def interrupt(*_: object) -> None:
    if not stopping.is_set():
        stopping.set()
        raise KeyboardInterrupt


def set_process_option(option: int, value: int) -> None:
    if ctypes.CDLL(None, use_errno=True).prctl(option, ctypes.c_ulong(value), 0, 0, 0):
        raise OSError(ctypes.get_errno(), f"prctl has refused the option {option}")


def send(pid: int, number: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)


def exit_like(status: int) -> NoReturn:
    code = os.waitstatus_to_exitcode(status)
    os._exit(code if code >= 0 else 128 - code)


def run_front(supervisor: int) -> NoReturn:
    for number in STOP_SIGNALS:
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:  # as under nohup
            signal.signal(number, lambda *_: send(supervisor, signal.SIGTERM))
    signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)
    exit_like(os.waitpid(supervisor, 0)[1])


def run_supervisor(worker: int, directory: str) -> NoReturn:
    def ignore_stops() -> None:
        for number in STOP_SIGNALS:
            signal.signal(number, lambda *_: None)

    def stop(*_: object) -> None:
        ignore_stops()
        # Like Ctrl-C, this also ends the commands for which the worker waits.
        os.killpg(os.getpid(), signal.SIGINT)
        signal.alarm(GRACE_SECONDS)

    signal.signal(signal.SIGALRM, lambda *_: send(worker, signal.SIGKILL))
    for number in STOP_SIGNALS:
        signal.signal(number, stop)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)

    ended, status = os.wait()
    while ended != worker:
        ended, status = os.wait()
    ignore_stops()
    signal.alarm(0)

    # The children of a killed process become children of this one.
    while remaining := children():
        for pid in remaining:
            send(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
    shutil.rmtree(directory, ignore_errors=True)
    exit_like(status)


def children() -> list[int]:
    found = []
    for pid in filter(str.isdecimal, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            parent = pathlib.Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()[1]
            if int(parent) == os.getpid():
                found.append(int(pid))
    return found
