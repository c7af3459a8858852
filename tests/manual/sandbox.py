"""Separates the test from the developer's machine, with namespaces for the network, processes and mounts.

The pages can then use the default ports and kill nodes. All files are in a tmpfs. When the test ends, however it ends,
the kernel kills the remaining processes and frees the files.
"""

import fcntl
import os
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

SIOCSIFFLAGS = 0x8914
IFF_UP = 1
IFREQ = "16sH22x"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
PYTHON_CHECK = "import grpc, grpc_reflection, google.protobuf, google.rpc"


class Unavailable(Exception):
    """The machine lacks something that the test needs."""


def python_with_grpc(root: Path) -> Path:
    """Returns a directory with a `python3` that has Trivet's library and the packages of docs/python."""
    target = Path(os.environ.get("CARGO_TARGET_DIR") or CACHE / "trivet/target").absolute()
    venv = target / "tmp/python-manual"
    python = venv / "bin/python3"
    venv.parent.mkdir(parents=True, exist_ok=True)
    with venv.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        install = ["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "-r"]
        try:
            if not python.exists() or subprocess.run([python, "-c", PYTHON_CHECK], capture_output=True, check=False).returncode:
                subprocess.run([sys.executable, "-m", "venv", "--clear", venv], check=True)
                subprocess.run([python, *install, root / "docs/python/requirements.txt"], check=True)
            subprocess.run([root / "src/sdk/python/check", "package", venv], check=True)
        except subprocess.CalledProcessError as error:
            raise Unavailable("cannot install the Python packages: check python3-venv and pip's index") from error
    return python.parent


def run_inside(command: list[str]) -> int:
    """Runs the command in new namespaces, with an empty directory as its last argument. Returns its exit code."""
    # setpriv ends the namespaces also if this process is killed.
    unshare = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
    if os.geteuid() != 0:
        unshare.append("--map-root-user")
    if not shutil.which("setpriv") or subprocess.run([*unshare, "true"], check=False).returncode != 0:
        raise Unavailable("cannot create namespaces with setpriv and unshare: run as root, or allow user namespaces")
    with tempfile.TemporaryDirectory(prefix="trivet-manual-") as directory:
        # bash stays process 1, and reaps the nodes that have ended.
        return subprocess.run([*unshare, "bash", "-c", '"$@"; exit $?', "bash", *command, directory], check=False).returncode


def furnish(directory: Path, root: Path, manual: Path, binary: Path, path: str) -> dict[str, str]:
    """Inside the namespaces: fills the directory, and returns the environment for commands, which run in `checkout`."""
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack(IFREQ, b"lo", IFF_UP))
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", directory], check=True)
    for name in ("bin", "home", "tmp"):
        (directory / name).mkdir()
    (directory / "bin/trivet").symlink_to(binary)
    for tree, name in ((root, "cluster"), (root, "proto"), (manual, "docs/python")):
        shutil.copytree(tree / name, directory / "checkout" / name, ignore=shutil.ignore_patterns("data"))
    return {
        "PATH": f"{directory / 'bin'}:{path}",
        "HOME": str(directory / "home"),
        # cluster/databases.py finds its servers there.
        "XDG_CACHE_HOME": str(CACHE),
        "TMPDIR": str(directory / "tmp"),
        "LANG": "C.UTF-8",
        "TRIVET_BIN": str(directory / "bin/trivet"),
    }
