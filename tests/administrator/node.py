"""One node and its runner, and the commands that reach them."""

import json
import mmap
import os
import subprocess
from pathlib import Path
from typing import Any

import databases
from fault import Fault, wait_until

COMMAND_SECONDS_MAX = 300
LOG_CHARACTERS_SHOWN = 300

Answer = subprocess.CompletedProcess[str]


class Node:
    """The processes, with their files in a directory of their own."""

    def __init__(self, binary: Path, directory: Path) -> None:
        self.binary, self.directory = binary, directory
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        directory.mkdir()

        address, http = (f"127.0.0.1:{databases.free_port()}" for _ in range(2))
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(directory), "TRIVET_ENDPOINTS": address}
        self.start("node", f"serve --id 1 --data data --listen {address} --http {http} --found 1={address}")

    def start(self, name: str, line: str) -> None:
        """Starts a command that runs until the day ends."""
        command = ["setpriv", "--pdeathsig", "KILL", str(self.binary), *line.split()]
        with (self.directory / f"{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(
                command, cwd=self.directory, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def start_runner(self) -> None:
        """Starts the runner, and waits until the cluster knows it."""
        self.demand("cluster status --wait 100s")
        self.start("runner", "link run --connections connections.toml --name runner")
        wait_until("the runner has started", lambda: self.run("get trivet.links {runners}/runner").returncode == 0)

    def kill(self, name: str) -> None:
        """Ends a process at once."""
        process = self.processes.pop(name)
        process.kill()
        process.wait()

    def close(self) -> None:
        """Ends all processes."""
        for name in list(self.processes):
            self.kill(name)

    def write(self, name: str, text: str) -> None:
        """Replaces a file atomically, because the runner may be reading it."""
        (self.directory / "draft").write_text(text, "utf-8")
        (self.directory / "draft").replace(self.directory / name)

    def run(self, line: str) -> Answer:
        """Runs a command. Spaces separate its arguments."""
        command = [str(self.binary), *line.split(), "--deadline", "60s"]
        try:
            return subprocess.run(
                command,
                cwd=self.directory,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                encoding="utf-8",
                timeout=COMMAND_SECONDS_MAX,
                check=False,
            )
        except subprocess.TimeoutExpired:
            raise Fault("a command does not end", line) from None

    def demand(self, line: str) -> str:
        """Runs a command that must succeed, and returns its output."""
        answer = self.run(line)
        if answer.returncode != 0:
            raise Fault("a command fails", f"trivet {line}: {answer.stderr.strip()}")
        return answer.stdout

    def documents(self, line: str) -> list[Any]:
        """The JSON documents that a command prints."""
        return [json.loads(text) for text in self.demand(f"{line} -o jsonl").split("\n") if text]

    def log(self, name: str) -> str:
        """All that the processes with this name have printed."""
        return (self.directory / f"{name}.log").read_text("utf-8", "replace")

    def check_processes(self) -> None:
        """Fails if a process has ended or panicked."""
        for name, process in self.processes.items():
            log = self.log(name)
            if "panicked at" in log:
                raise Fault(f"the {name} panics", log[log.index("panicked at") :][:LOG_CHARACTERS_SHOWN])
            if process.poll() is not None:
                raise Fault(f"the {name} ends by itself", log[-LOG_CHARACTERS_SHOWN:])

    def files_with(self, text: str) -> list[str]:
        """The data files and logs that contain a text. The processes must have ended."""
        found = []
        for path in self.directory.rglob("*"):
            if path.is_file() and path.stat().st_size:
                with path.open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as content:
                    found += [path.name] if content.find(text.encode()) >= 0 else []
        return found
